/** Implements `revert --from-snapshot`. */
import { hexId, keyRange, prefixEnd } from '../../../base/bytes.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { readSnapshotKeys } from '../../../operations/archive/history.ts'
import { type LocalCopy, writeTemporaryCopy } from '../../../operations/backup/snapshot-store.ts'
import { compareOrigins } from '../../../operations/lineage/forks.ts'
import type { Standing } from '../../../operations/lineage/records.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { readBucket } from '../../../state/etcd-database/database.ts'
import { openSnapshotDatabase } from '../../../state/etcd-database/open-snapshot.ts'
import { Interrupt } from '../shared/interrupt.ts'
import type { Session } from '../shared/session.ts'
import { withSnapshotFile } from '../snapshot/file.ts'
import type { SourceFlags } from '../snapshot/source.ts'
import type { BackupRevertFlags } from './preview.ts'
import { revertKeys } from './run.ts'

type Flags = BackupRevertFlags & SourceFlags & { readonly 'from-snapshot': string; readonly 'to-revision': number }

export async function revertFromSnapshot(session: Session, prefix: string, flags: Flags): Promise<void> {
  const name = flags['from-snapshot']
  const isOfRelease = session.usesKubernetes && (await realFiles.stat(name)) === undefined
  await using copy = isOfRelease ? await fetchFromRelease(session, name, flags.identity) : undefined
  const { keys, revision, ...identity } = await withSnapshotFile(copy?.path ?? name, flags, session, async (file) => {
    await file.verify()
    await using database = await openSnapshotDatabase(file)
    const memberIds = (await readBucket(database.bolt, 'members')).map(({ key }) => key.toString())
    const first = Math.max(1, database.compactRevision)
    const last = await database.revision()
    const revision = flags['to-revision'] || last
    if (revision < first || revision > last)
      throw badArguments(`--to-revision is ${revision}, but ${name} holds the revisions ${first} to ${last}`)
    const range = keyRange(prefix || '\0', flags.exact ? '' : prefixEnd(prefix))
    return {
      revision,
      memberIds,
      origin: await database.origin(),
      keys: await readSnapshotKeys(database, range, revision),
    }
  })
  if (!flags['other-cluster'] && !(await isOwnSnapshot(session, identity))) {
    throw badArguments(
      `${name} is not of this cluster. If it precedes a restore or a quorum recovery, or you mean to use another cluster's keys, add --other-cluster`,
    )
  }
  const source = { keys, revision, description: `revision ${revision} in ${name}`, json: { to_revision: revision } }
  await revertKeys(session, prefix, source, flags)
}

/** The members decide only if the origins cannot, because a reinstallation can repeat their IDs, and replacements change them all. */
async function isOwnSnapshot(
  session: Session,
  { origin, memberIds }: Pick<Standing, 'origin' | 'memberIds'>,
): Promise<boolean> {
  const status = origin && (await session.call(MaintenanceService.methods.status, { withOrigin: true }))
  const origins = compareOrigins({ origin }, { origin: status?.origin })
  if (origins !== 'unknown') return origins === 'same'
  const { members } = await session.call(ClusterService.methods.memberList, {})
  return memberIds.length === 0 || members.some(({ id }) => memberIds.includes(hexId(id)))
}

/** Copies a snapshot or kept data that `backups` lists to a temporary file. */
async function fetchFromRelease(session: Session, name: string, identityFiles: readonly string[]): Promise<LocalCopy> {
  // Imported lazily, because the Kubernetes client takes long to load.
  const { findSite, inspectVolumes } = await import('../kubernetes/restore/site.ts')
  const { SourceOpener } = await import('../kubernetes/restore/source.ts')
  // At a login prompt, the first Ctrl-C must stop the command.
  await session.namespace()
  using interrupt = new Interrupt({ once: true })
  const site = await findSite(session, interrupt.signal)
  await using opener = await SourceOpener.create(site, identityFiles)
  const source = await opener.open({ name }, await inspectVolumes(site))
  return await writeTemporaryCopy(source.read())
}
