/** Implements `restore`. Until the request is written, the only change is a copy of the backup on one volume. */
import { randomBytes } from 'node:crypto'
import { errorMessage } from '../../../base/error-message.ts'
import { formatTime } from '../../../base/human-time.ts'
import type { BootstrapRecord, RestoreRequest } from '../../../kubernetes/controller/observed.ts'
import { readIdentityKeys } from '../../../operations/backup/age-keys.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { memberPod } from '../../../platform/kubernetes/member-pod.ts'
import { readSecret } from '../kubernetes/release.ts'
import { Interrupt } from '../shared/interrupt.ts'
import type { Session } from '../shared/session.ts'
import { checkMembers, chooseRevision, chooseVolume, confirmationCode, describeRestore } from './checks.ts'
import { followRestore, readControllerState, writeRequest } from './request.ts'
import { findSite, inspectVolumes, type MemberVolume, type Site } from './site.ts'
import { type Selection, type Source, SourceOpener } from './source.ts'

interface RestoreFlags {
  readonly identity: readonly string[]
  readonly confirm: string
}

const requestLifetimeMs = 5 * 60_000

/** @param selection undefined to wait for the latest restore */
export async function restoreInPlace(
  session: Session,
  selection: Selection | undefined,
  flags: RestoreFlags,
): Promise<void> {
  if (session.globals.pod !== '') throw badArguments('a restore replaces all members: remove --pod')
  using interrupt = new Interrupt({ once: true })
  const site = await findSite(session, interrupt.signal)
  checkMembers(site.members)
  const { record, request: requested, status } = await readControllerState(site)
  const pending = requested !== undefined && Date.now() < requested.expiresMs ? requested : undefined
  const latest = pending ?? (record?.restore && { ...record.restore, id: record.nonce })
  const isStuck = status?.conditions.some(({ reason }) => /^Restore(Failed|Held|Requested)$/.test(reason)) === true
  let request: RestoreRequest
  if (selection === undefined || (latest?.code === identifyCommand(flags.confirm, selection) && !isStuck)) {
    if (latest === undefined)
      throw badArguments("give a name from 'kubectl keelson backups', a local file, or --to-time")
    request = latest
    session.printStderr(`Following the restore of ${request.backup}, which was confirmed earlier`)
  } else {
    if (latest !== undefined && (pending !== undefined || record?.phase === 'restore'))
      session.printStderr(
        `Warning: this supersedes the unfinished restore of ${latest.backup}. To wait for that one, give no backup.`,
      )
    request = await prepare(site, selection, flags, record).catch((cause: unknown) => {
      const problem = interrupt.signal.aborted ? 'interrupted' : errorMessage(cause)
      throw new Failure(cause instanceof Failure ? cause.code : ExitCode.Error, `${problem}\nNothing was changed.`, {
        cause,
      })
    })
    if (!(await writeRequest(site, request, (state) => state.record?.nonce === record?.nonce)))
      throw new Failure(
        ExitCode.Error,
        'the cluster was replaced while this command ran, so the backup was not restored',
      )
    session.printStderr('Restoring')
  }
  await followRestore(site, request.id)
  await session.out(
    `Restored ${request.backup}. Revisions continue from ${request.minRevision}.\n` +
      "Any old data is kept until you remove it. To go back, restore the kept data that 'kubectl keelson backups' lists.\n",
  )
}

async function prepare(
  site: Site,
  selection: Selection,
  flags: RestoreFlags,
  record: BootstrapRecord | undefined,
): Promise<RestoreRequest> {
  const { session, signal, namespace, statefulSet } = site
  await using opener = new SourceOpener(site, await readPrivateKeys(site, flags.identity))
  session.printStderr('Verifying the backup')
  const volumes = await inspectVolumes(site)
  if (volumes.length === 0)
    throw new Error(
      `no pod can take the backup. If none starts, add an empty one: kubectl scale statefulset ${statefulSet} --replicas=${site.members.length + 1}`,
    )
  const progress = showProgress({ label: 'reading', unit: 'seconds' })
  const source = await opener.open(selection, volumes).finally(() => progress[Symbol.dispose]())
  const volume = chooseVolume(volumes, source.bytes)
  const code = confirmationCode(source, record)
  await session.out(describeRestore(`${namespace.name}/${statefulSet}`, source, volumes))
  const answer = flags.confirm || (await session.prompt(`To restore, type ${code}: `, signal))
  if (answer.trim() !== code) {
    // A relative time would select another revision in the next run.
    const timeMs = 'point' in selection ? selection.point.timeMs : undefined
    const time = timeMs === undefined ? '' : `--to-time=${formatTime(timeMs)} `
    const problem =
      flags.confirm === ''
        ? 'the restore was not confirmed'
        : `the code ${flags.confirm} is for another backup or cluster`
    throw new Error(`${problem}. To confirm, repeat the command with ${time}--confirm=${code}`)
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
  return await runner.json(['k8s', 'agent', 'stage', dataDir, id, source.sha256, ...inProgress], { input: input() })
}

/** Returns the content of an identity file with the keys of `--identity`, or else of the chart's `restore.identitySecret`. */
async function readPrivateKeys({ namespace, members }: Site, files: readonly string[]): Promise<Buffer | undefined> {
  if (files.length > 0) return Buffer.from((await readIdentityKeys(files)).join('\n'))
  const { volume, file } = memberPod.restoreIdentity
  const name = members.flatMap(({ pod }) => pod.spec?.volumes ?? []).find((each) => each.name === volume)
    ?.secret?.secretName
  return name === undefined ? undefined : (await readSecret(namespace, name, 'pass --identity'))?.get(file)
}
