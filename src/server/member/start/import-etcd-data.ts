import { dirname } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { FileLocksUnsupported, type Files } from '../../../platform/io/files.ts'
import { deriveOrigin } from '../../../state/cluster/origin.ts'
import { EtcdDatabase } from '../../../state/etcd-database/database.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { filterConfiguredMembers } from '../../../storage/etcd-files/configuration.ts'
import { type EtcdLog, etcdLogFiles, readEtcdLog } from '../../../storage/etcd-files/etcd-wal.ts'
import { V2KeyFinder } from '../../../storage/etcd-files/v2-keys.ts'
import { etcdDatabasePath } from '../data-files.ts'
import { type FirstWrite, type MemberIdentity, writeInitialState } from '../directory/bootstrap.ts'
import { copyState } from './import-backup.ts'

/** The files that etcd left in the data directory. */
export interface EtcdData {
  readonly database: string
  /** Paths of the WAL files. */
  readonly log: readonly string[]
}

/**
 * Returns undefined if there is neither a WAL nor a database. If only one of them exists, `requireCompleteEtcdData`
 * reports the missing part.
 */
export async function findEtcdData(
  files: Files,
  { member, wal }: { readonly member: string; readonly wal: string },
): Promise<EtcdData | undefined> {
  const database = etcdDatabasePath(member)
  const log = await etcdLogFiles(files, wal)
  return log.length > 0 || (await files.stat(database)) !== undefined ? { database, log } : undefined
}

export interface EtcdImportResult extends MemberIdentity {
  readonly firstWrite: FirstWrite
  readonly revision: number
  readonly members: number
}

/**
 * Reads etcd's log, and finds the keys of the v2 API, which an import would leave behind.
 * @throws Error if etcd is running, or its log is damaged
 */
export async function inspectEtcdData(
  files: Files,
  data: EtcdData,
): Promise<{ readonly log: EtcdLog; readonly v2Keys: string[] }> {
  await ensureEtcdStopped(files, data.database)
  const finder = await V2KeyFinder.open(files, dirname(data.database))
  const log = await readEtcdLog(files, data.log, (entry) => finder.onEntry(entry))
  return { log, v2Keys: finder.result() }
}

/**
 * Imports etcd's data into an empty engine.
 * @throws Error with the reason and the remedy
 */
export async function importEtcdData(options: {
  readonly files: Files
  readonly data: EtcdData
  /** From `inspectEtcdData`. */
  readonly log: EtcdLog
  readonly engine: Engine
}): Promise<EtcdImportResult> {
  const { files, engine, data } = options
  await ensureEtcdStopped(files, data.database)
  const { memberId, clusterId, lastIndex, hasHistory, ...log } = options.log
  const bytes = (await files.stat(data.database))?.bytes ?? 0
  await using database = await EtcdDatabase.open(files, data.database, { bytes })
  const listed = await database.members()
  const configuration = log.configuration ?? database.configuration
  const members = configuration === undefined ? listed : filterConfiguredMembers(configuration, listed)
  const advice =
    "save a snapshot with 'etcdctl snapshot save', and restore it into a data directory with 'keelsonctl snapshot restore'"
  // Checked first, because a database that is behind its log can also lack members.
  if (lastIndex > database.appliedIndex) {
    throw new Error(
      `etcd was not shut down cleanly: its log ends at index ${lastIndex}, its database at ${database.appliedIndex}. ` +
        `Start etcd once more and stop it with SIGTERM (etcd 3.4 needs a put in between); or ${advice}`,
    )
  }
  if (!members.some(({ id }) => id === memberId)) {
    throw new Error(`the etcd database ${data.database} does not list its own member ${hexId(memberId)}: ${advice}`)
  }
  if (members.length > 1 && hasHistory) {
    throw new Error(`this is the data of one of ${members.length} members of a running etcd cluster: ${advice}`)
  }
  const counts = new RowCounter()
  await copyState(database, engine, counts)
  const revision = await database.revision()
  // Only etcdutl puts keys next to a log without entries. It has replaced the members, so the source is unknown.
  const isRestored = !hasHistory && revision > 1
  // Continue from etcd's term, because clients such as Patroni reject a term lower than one they have already seen.
  const firstWrite = await writeInitialState({
    engine,
    clusterId,
    members,
    counts,
    ...(hasHistory && { term: log.term }),
    ...(isRestored && { origin: deriveOrigin('restored', { origin: undefined, fallbackId: undefined, revision }) }),
  })
  return { memberId, clusterId, firstWrite, revision, members: members.length }
}

/** A running etcd also holds an flock(2) lock on its database. */
async function ensureEtcdStopped(files: Files, database: string): Promise<void> {
  try {
    const lock = await files.lock(database)
    if (lock === undefined)
      throw new Error(`etcd is still running on ${database}: stop it with SIGTERM, then start this member again`)
    await lock.release()
  } catch (error) {
    // Without file locks, a running etcd cannot be detected. Startup has already logged a warning.
    if (!(error instanceof FileLocksUnsupported)) throw error
  }
}
