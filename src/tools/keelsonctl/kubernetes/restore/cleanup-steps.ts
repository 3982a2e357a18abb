/**
 * The steps of `cleanup` that run in a pod with access to the target. A deletion does not trust the plugin's list: it requires
 * a backup of the running cluster, and deletes none of that cluster's backups.
 */
import { assert } from '../../../../base/assert.ts'
import { parseShaped } from '../../../../base/shape.ts'
import { MaintenanceService } from '../../../../generated/etcdserverpb/maintenance.ts'
import type { Origin } from '../../../../generated/keelson/origin.ts'
import { Archive } from '../../../../operations/archive/archive.ts'
import { describeGeneration, readBranches } from '../../../../operations/archive/branches.ts'
import { deleteGenerations, requireIntactGeneration } from '../../../../operations/archive/retention.ts'
import { openSnapshotStore } from '../../../../operations/backup/open-store.ts'
import type { StoreFlags } from '../../../../operations/backup/snapshot-store.ts'
import { searchTarget } from '../../../../operations/latest/find-backup.ts'
import { moveBackups } from '../../../../operations/latest/set-aside.ts'
import type { Backup } from '../../../../operations/lineage/records.ts'
import { listOrphanedFingerprints } from '../../../../operations/retention/catalog.ts'
import type { Session } from '../../shared/session.ts'
import { type BackupDeletion, backupDeletion, type TargetKind, type TargetSurvey } from './results.ts'

/** The S3 settings come from the variables that the chart sets. */
export async function surveyTarget(
  session: Session,
  location: string,
  kind: TargetKind,
  identityFiles: readonly string[],
): Promise<TargetSurvey> {
  const { environment } = session
  const { backups, unreadable } = await searchTarget({
    snapshots: '',
    archive: '',
    [kind]: location,
    identityFiles,
    environment,
  })
  for (const { name, problem } of unreadable)
    session.printStderr(`Warning: ${name} stays, because it cannot be read: ${problem}`)
  return { origin: await readOrigin(session), backups }
}

/** Deletes the backups that stdin lists. */
export async function deleteFromTarget(
  session: Session,
  location: string,
  kind: TargetKind,
  flags: StoreFlags,
): Promise<void> {
  const deletion = await readListed(session)
  await (kind === 'snapshots' ? deleteSnapshots : deleteFromArchive)(session, location, deletion, flags)
}

/** Moves the backups that stdin lists, for `set-aside`. */
export async function moveFromTarget(
  session: Session,
  location: string,
  kind: TargetKind,
  storeFlags: StoreFlags,
): Promise<void> {
  const { backups } = await readListed(session)
  const source = {
    snapshots: '',
    archive: '',
    [kind]: location,
    identityFiles: [],
    environment: session.environment,
    storeFlags,
  }
  for await (const { name, to } of moveBackups(source, backups, Date.now()))
    await session.out(`Moved ${name} to ${to}\n`)
}

async function readListed(session: Session): Promise<BackupDeletion> {
  const deletion = parseShaped(
    String(await session.readStdin()),
    backupDeletion,
    'list of backups',
    'Repeat the command',
  )
  if ((await readOrigin(session)).id !== deletion.originId)
    throw new Error('the cluster was replaced since the preview')
  return deletion
}

/** Returns the listed backups that still exist. @throws Error if their cluster has written since the preview, or none would remain */
export function selectListed<B extends Backup>(
  found: readonly B[],
  { originId, backups: listed }: BackupDeletion,
): B[] {
  if (!found.some(({ origin }) => origin?.id === originId))
    throw new Error('the target has no backup of this cluster, so the older backups stay')
  const named = found.filter(({ name }) => listed.some((each) => each.name === name))
  const origins = new Set(named.flatMap(({ origin }) => origin?.id ?? []))
  assert(!origins.has(originId), 'a cleanup deletes no backup of the running cluster', originId)
  const unseen = found
    .filter((backup) => named.includes(backup) || origins.has(backup.origin?.id ?? ''))
    .find(({ name, toMs }) => !listed.some((each) => each.name === name && each.toMs === toMs))
  if (unseen !== undefined) throw new Error(`${unseen.name} was written since the preview, so its cluster still runs`)
  return named
}

async function deleteSnapshots(
  session: Session,
  pattern: string,
  deletion: BackupDeletion,
  flags: StoreFlags,
): Promise<void> {
  const store = await openSnapshotStore(pattern, flags, session.environment)
  const { backups } = await surveyTarget(session, pattern, 'snapshots', [])
  for (const { name } of selectListed(backups, deletion)) {
    await store.remove(name)
    await session.out(`Deleted ${name}\n`)
  }
  for (const name of await listOrphanedFingerprints(store, pattern)) await store.remove(name)
}

async function deleteFromArchive(
  session: Session,
  location: string,
  deletion: BackupDeletion,
  flags: StoreFlags,
): Promise<void> {
  const branches = await readBranches(await Archive.open(location, flags, session.environment))
  const found = branches.flatMap((branch) =>
    branch.extents.map((extent) => ({ ...describeGeneration(branch, extent), archive: branch.archive, extent })),
  )
  const selected = selectListed(found, deletion)
  for (const { archive, extents } of branches) {
    const own = extents.filter(({ first }) => first.origin?.id === deletion.originId)
    if (own.length > 0) await requireIntactGeneration(archive, own, undefined)
  }
  for (const { name, archive, extent } of selected) {
    await deleteGenerations(archive, [extent.generation.id])
    await session.out(`Deleted ${name}\n`)
  }
}

async function readOrigin(session: Session): Promise<Origin> {
  const { origin } = await session.call(MaintenanceService.methods.status, { withOrigin: true })
  if (!origin?.id) throw new Error('the cluster has no recorded origin: upgrade all members first')
  return origin
}
