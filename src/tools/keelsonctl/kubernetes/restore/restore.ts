/** Implements `restore`. Until the request is written, the only change is a copy of the backup on one volume. */

import { randomBytes } from 'node:crypto'
import { assert } from '../../../../base/assert.ts'
import { formatTime } from '../../../../base/human-time.ts'
import type { BootstrapRecord, RestoreRequest } from '../../../../kubernetes/controller/model/observed.ts'
import { badArguments, ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { showProgress } from '../../../../platform/command-line/progress.ts'
import { relistAdvice } from '../../shared/relist-advice.ts'
import { checkMembers, chooseRevision, chooseVolume, confirmationCode, describeRestore } from './checks.ts'
import { chooseAction, type LatestRestore } from './choice.ts'
import { beforeAnyChange, type ConfirmationFlags, confirm } from './confirmation.ts'
import { followRestore, readControllerState, writeRequest } from './request.ts'
import { stagedSnapshot } from './results.ts'
import { inspectVolumes, type MemberVolume, type Site } from './site.ts'
import { type Selection, type Source, SourceOpener } from './source.ts'

interface RestoreFlags extends ConfirmationFlags {
  readonly identity: readonly string[]
}

const requestLifetimeMs = 5 * 60_000

/** @param selection undefined to wait for the latest restore */
export async function restoreInPlace(site: Site, selection: Selection | undefined, flags: RestoreFlags): Promise<void> {
  const { session, signal, plugin } = site
  checkMembers(site.members)
  const state = await readControllerState(site)
  const choice = chooseAction(state, selection && identifyCommand(flags.confirm, selection), Date.now())
  if (choice.action === 'follow') return followEarlier(site, choice)
  if (selection === undefined) throw badArguments(`give a name from '${plugin} backups', a local file, or --to-time`)
  if (choice.supersedes !== undefined)
    session.printStderr(
      `Warning: a new restore supersedes the unfinished restore of ${choice.supersedes.backup}. To wait for that one, give no backup.`,
    )
  const request = await beforeAnyChange(signal, prepare(site, selection, flags, state.record))
  if (request === undefined) return
  assert(!flags['dry-run'], 'a dry run requests no restore')
  if (!(await writeRequest(site, request, ({ record }) => record?.nonce === state.record?.nonce)))
    throw new Failure(ExitCode.Error, 'the cluster was replaced while this command ran, so the backup was not restored')
  session.printStderr('Restoring')
  await finish(site, request)
}

async function followEarlier(site: Site, { request, isFinished }: LatestRestore): Promise<void> {
  if (!isFinished) {
    site.session.printStderr(`Following the restore of ${request.backup}, which was confirmed earlier`)
    return finish(site, request)
  }
  await site.session.out(
    `Nothing was changed: an earlier command has restored ${request.backup}, and the cluster keeps all changes since then.\n` +
      'To restore again, name the backup without --confirm.\n',
  )
  // The other members may still be joining.
  await followRestore(site, request.id)
  await site.session.printResult({ changed: false, backup: request.backup, min_revision: request.minRevision })
}

async function finish(site: Site, { id, backup, minRevision }: RestoreRequest): Promise<void> {
  await followRestore(site, id)
  await site.session.printResult(
    { changed: true, backup, min_revision: minRevision },
    `Restored ${backup}. Revisions continue above ${minRevision}. ${relistAdvice}.\n` +
      `To go back, restore the kept data that '${site.plugin} backups' lists. To remove it, run '${site.plugin} cleanup --keep-backups'.\n`,
  )
}

/** Verifies the backup, asks for the confirmation, and copies the backup to a volume. Returns undefined in a dry run. */
async function prepare(
  site: Site,
  selection: Selection,
  flags: RestoreFlags,
  record: BootstrapRecord | undefined,
): Promise<RestoreRequest | undefined> {
  const { session, statefulSet } = site
  await using opener = await SourceOpener.create(site, flags.identity)
  session.printStderr('Verifying the backup')
  const volumes = await inspectVolumes(site)
  if (volumes.length === 0)
    throw new Error(
      `no pod can take the backup. If none starts, add an empty one: ${site.kubectl} scale statefulset ${statefulSet} --replicas=${site.members.length + 1}`,
    )
  const progress = showProgress({ label: 'reading', unit: 'seconds' })
  const source = await opener.open(selection, volumes).finally(() => progress[Symbol.dispose]())
  const volume = chooseVolume(volumes, source.bytes)
  const code = confirmationCode(source, record)
  await session.out(describeRestore(site, source, volumes))
  // A relative time would select another revision in the next run.
  const pointMs = 'point' in selection ? selection.point.timeMs : undefined
  const exactTime = pointMs === undefined ? [] : [`--to-time=${formatTime(pointMs)}`]
  const question = { verb: 'restore', code, otherSubject: 'another backup or cluster', flags: exactTime }
  if (!(await confirm(site, flags, question))) {
    const { description: backup, revision } = source
    const time = pointMs === undefined ? undefined : formatTime(pointMs)
    await session.printResult({ changed: false, backup, revision, to_time: time, confirm: code })
    return undefined
  }
  const id = randomBytes(8).toString('hex')
  session.printStderr(`Copying the backup to ${volume.name}`)
  // Another restore may have been requested or committed while the prompt was waiting.
  const now = await readControllerState(site)
  const inProgress = [now.record?.nonce, now.request?.id].flatMap((other) => other || [])
  const { timeMs } = await stage(source, volume, id, inProgress)
  return {
    id,
    code: identifyCommand(code, selection),
    expiresMs: timeMs + requestLifetimeMs,
    backup: source.description,
    minRevision: chooseRevision(source, volumes, record),
  }
}

function identifyCommand(code: string, selection: Selection): string {
  return `${code} ${JSON.stringify(selection)}`
}

async function stage(
  source: Source,
  { runner, dataDir }: MemberVolume,
  id: string,
  inProgress: readonly string[],
): Promise<{ readonly timeMs: number }> {
  using progress = showProgress({ label: 'copying', total: source.bytes })
  async function* input(): AsyncGenerator<Buffer> {
    for await (const chunk of source.read()) {
      progress.add(chunk.length)
      yield chunk
    }
  }
  return await runner.json(stagedSnapshot, ['k8s', 'agent', 'stage', dataDir, id, source.sha256, ...inProgress], {
    input: input(),
  })
}
