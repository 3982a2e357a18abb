/** Implements `cleanup`. `cleanup-plan.ts` decides, and `cleanup-steps.ts` runs in the pods. */
import { assert, defined } from '../../../../base/assert.ts'
import { formatByteSize } from '../../../../base/format-size.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { escapeForTerminal } from '../../../../platform/command-line/go-text.ts'
import { runBackupJob } from './backup-job.ts'
import { findLatestRestore } from './choice.ts'
import {
  type BackupItem,
  type CleanupFacts,
  type CleanupPlan,
  hasOwnBackup,
  nameItem,
  planCleanup,
} from './cleanup-plan.ts'
import { beforeAnyChange, type ConfirmationFlags, confirm, deriveCode } from './confirmation.ts'
import { inspectLeftoverVolumes } from './leftover-volumes.ts'
import { startReaderPod } from './reader-pod.ts'
import { type ControllerState, readControllerState } from './request.ts'
import { type BackupDeletion, type TargetKind, targetKinds, targetSurvey } from './results.ts'
import { inspectVolumes, type Site } from './site.ts'
import { readPrivateKeys } from './source.ts'
import { type BackupTarget, findArchiveTarget, findSnapshotTarget } from './targets.ts'

interface CleanupFlags extends ConfirmationFlags {
  readonly identity: readonly string[]
  readonly 'source-is-gone': boolean
  readonly 'keep-backups': boolean
}

interface Observation extends CleanupFacts {
  readonly clusterId: bigint | undefined
  readonly targets: Readonly<Record<TargetKind, BackupTarget | undefined>>
}

export async function cleanUp(site: Site, flags: CleanupFlags): Promise<void> {
  const { session, signal } = site
  const observed = await beforeAnyChange(signal, observe(site, flags))
  const leftovers = await beforeAnyChange(signal, inspectLeftoverVolumes(site))
  const plan = planCleanup(flags['keep-backups'] ? { ...observed, backups: [] } : observed, leftovers)
  const names = [...plan.kept, ...plan.backups].map(nameItem)
  await session.out(describePlan(plan))
  const result = { changed: false, delete: names, keep: plan.staying }
  if (names.length === 0) return session.printResult(result, 'Nothing was changed: there is nothing to delete.\n')
  await session.out('This may be the only copy of the writes that the cluster lacks. A deletion cannot be undone.\n')
  if (plan.backups.length > 0)
    await session.out(
      'The backups are the only recovery points before the restore. To leave them, add --keep-backups.\n',
    )
  const question = {
    verb: 'delete this data of',
    code: deriveCode([observed.clusterId, ...names]),
    otherSubject: 'another list',
  }
  if (!(await beforeAnyChange(signal, confirm(site, flags, question))))
    return session.printResult({ ...result, confirm: question.code })

  if (observed.targets.snapshots !== undefined && !hasOwnBackup(observed, 'snapshots')) {
    session.printStderr('Backing up first, because this cluster has no snapshot yet')
    await runBackupJob(site)
  }
  // The prompt may have waited for hours.
  if ((await readSettledState(site)).record?.clusterId !== observed.clusterId)
    throw new Failure(ExitCode.Error, 'the cluster was replaced while this command ran, so nothing was deleted')
  assert(!flags['dry-run'], 'a dry run deletes nothing')
  for (const kind of targetKinds) await removeBackups(site, observed, plan.backups, kind, 'delete')
  await deleteKept(site, plan)
  await session.printResult({ ...result, changed: true })
  if (!plan.backups.some(({ kind }) => kind === 'snapshots')) return
  session.printStderr('Backing up, because the alert KeelsonBackupsNotContinued follows the latest backup')
  await runBackupJob(site)
}

export async function observe(
  site: Site,
  flags: Pick<CleanupFlags, 'identity' | 'source-is-gone'>,
): Promise<Observation> {
  const { record, replacedIds } = await readSettledState(site)
  const targets = { snapshots: await findSnapshotTarget(site), archive: await findArchiveTarget(site) }
  const surveys = []
  for (const kind of targetKinds) {
    const target = targets[kind]
    if (target === undefined) continue
    // Only the stored generations of releases before 0.6 need a key.
    const input = kind === 'archive' ? await readPrivateKeys(site, flags.identity) : undefined
    await using reader = await startReaderPod(site, target.template)
    const step = ['k8s', 'agent', 'survey', target.location, kind, ...(input === undefined ? [] : ['--identity=-'])]
    surveys.push({ ...(await reader.runner.json(targetSurvey, step, { input })), kind })
  }
  const volumes = await inspectVolumes(site)
  return {
    clusterId: record?.clusterId,
    targets,
    replacedIds,
    origin: surveys[0]?.origin,
    kept: volumes.flatMap(({ name: pod, kept }) => kept.map((each) => ({ ...each, pod }))),
    backups: surveys.flatMap(({ kind, backups }) => backups.map((each) => ({ ...each, kind }))),
    isSourceGone: flags['source-is-gone'],
  }
}

/** @throws Failure unless every member serves the restored data */
async function readSettledState(site: Site): Promise<ControllerState> {
  const state = await readControllerState(site)
  const holds = (wanted: string) =>
    state.status?.conditions.some(({ type, status }) => type === wanted && status === 'True')
  if (findLatestRestore(state, Date.now())?.isFinished === false)
    throw new Failure(ExitCode.Error, `a restore is in progress: wait for it with '${site.plugin} restore'`)
  if (!holds('Available') || !holds('MembershipSynced') || holds('Degraded'))
    throw new Failure(
      ExitCode.Error,
      `the cluster is not healthy, and may need its old data: see '${site.plugin} k8s status'`,
    )
  return state
}

function describePlan({ kept, backups, staying }: CleanupPlan): string {
  const section = (title: string, lines: readonly string[]): string =>
    lines.length === 0 ? '' : `${title}:\n${lines.map((line) => `  ${escapeForTerminal(line)}\n`).join('')}`
  const left = staying.map(({ name, reason }) => `${name}, because ${reason}`)
  const deleted = [
    ...kept.map((each) => `${nameItem(each)} (${formatByteSize(each.bytes)})`),
    ...backups.map(({ name, revision }) => `${name} (revision ${revision})`),
  ]
  return section('To keep', left) + section('To delete', deleted)
}

/** Runs the step for those of the backups that are in one target. */
export async function removeBackups(
  site: Site,
  observed: Observation,
  all: readonly BackupItem[],
  kind: TargetKind,
  action: 'delete' | 'move',
): Promise<void> {
  const backups = all.filter((each) => each.kind === kind).map(({ name, toMs }) => ({ name, toMs }))
  if (backups.length === 0) return
  const { template, location, storeFlags } = defined(observed.targets[kind], 'a backup has a target')
  const deletion: BackupDeletion = { originId: defined(observed.origin, 'a survey has an origin').id, backups }
  await using writer = await startReaderPod(site, template, { mayDelete: true })
  const step = ['k8s', 'agent', action, location, kind, ...storeFlags]
  for await (const lines of writer.runner.stream(step, { input: Buffer.from(JSON.stringify(deletion)) }))
    await site.session.out(lines)
}

async function deleteKept({ session, members }: Site, { kept }: CleanupPlan): Promise<void> {
  for (const { name, runner, dataDir } of members) {
    for (const item of kept.filter(({ pod }) => pod === name)) {
      await runner.run(['kept', 'remove', `--data-dir=${dataDir}`, item.name])
      await session.out(`Deleted ${nameItem(item)}\n`)
    }
  }
}
