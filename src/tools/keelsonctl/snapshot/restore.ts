import { dirname, resolve } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { type LocalCopy, storeHelp } from '../../../operations/backup/snapshot-store.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagSpec, integer, text } from '../../../platform/command-line/flags.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { checkBootstrapConfig } from '../../../server/config/check-bootstrap.ts'
import { parseInitialCluster } from '../../../server/config/initial-cluster.ts'
import { parseUrls } from '../../../server/config/urls.ts'
import { etcdDatabasePath, walDirectory } from '../../../server/member/data-files.ts'
import { listVoterSettings, wasIfNewActive } from '../../../state/cluster/fit-settings.ts'
import { adoptedOrigin } from '../../../state/cluster/origin.ts'
import type { EtcdDatabase } from '../../../state/etcd-database/database.ts'
import { countRecoverySkip } from '../../../state/mvcc/types/revision-bump.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { relistAdvice } from '../shared/relist-advice.ts'
import type { Session } from '../shared/session.ts'
import { directoryHelp, openSource, sourceFlags } from './source.ts'

const defaultName = 'default'
const defaultPeerUrl = 'http://localhost:2380'

const engine: FlagSpec<'rocksdb' | 'memory'> = {
  typeName: 'string',
  fallback: 'rocksdb',
  shownFallback: '"rocksdb"',
  help: "Storage engine of the new data directory, as in the server's --storage-engine: rocksdb or memory",
  parse: (given) => {
    if (given === 'rocksdb' || given === 'memory') return given
    throw new Error('want rocksdb or memory')
  },
}

export const snapshotRestore = command({
  name: 'restore',
  usage: 'snapshot restore <filename> --data-dir {output dir}',
  summary: "Builds a new member's data directory from a snapshot",
  examples: ['snapshot restore backup.db --data-dir=restored'],
  description: `Creates the data directory for one member of a new cluster from a Keelson or etcd snapshot file. Does not need a server.

Keys and their revisions, leases, users, roles and alarms come from the snapshot. Members, ids and the log are new.
For a multi-member cluster, run the command once per member with the same file, --initial-cluster and token, and start each
member with its --name and --data-dir. The file's SHA-256 is verified first, and the directory is created atomically.

The new cluster skips revisions and marks them as compacted, so that clients never see a revision twice and watchers list their
keys again. It skips at least one billion, and starts above a floor that grows with the clock, to stay clear of an earlier recovery.
The older history stays in the snapshot, where 'revert --from-snapshot' reads it. A snapshot that was saved for the target of a
feed skips nothing.

${directoryHelp}

${storeHelp}`,
  takesFile: true,
  flags: {
    ...sourceFlags,
    name: text('Name of the new member, as in --initial-cluster', defaultName),
    'data-dir': text('Directory to create (default <name>.etcd)'),
    'wal-dir': text("Directory for the new member's WAL, if not inside --data-dir"),
    'initial-cluster': text('All members of the new cluster, as name=peerURL,...', `${defaultName}=${defaultPeerUrl}`),
    'initial-cluster-token': text('Token from which the new cluster derives its IDs', 'etcd-cluster'),
    'initial-advertise-peer-urls': text('URLs at which the other members reach the new member', defaultPeerUrl),
    'skip-hash-check': bool('Accept a file whose checksum is missing or wrong'),
    'drop-v2-data': bool("Restore etcd's member/snap/db although the files next to it hold keys of the v2 API"),
    'bump-revision': {
      ...integer(
        'Number of revisions to skip, so that clients never see one twice. 0 keeps the revision and the history',
      ),
      shownFallback: 'chosen by the clock',
    },
    'mark-compacted': bool(
      'Compact at the new revision, so that watchers list again ' + '(use it together with --bump-revision)',
    ),
    'storage-engine': engine,
    'initial-memory-map-size': integer('Ignored; accepted for compatibility with etcdutl'),
  },
  ignoresEtcdctlJson: true,
  async run({ args, flags, session, given }) {
    const path = singleArgument(args, 'snapshot restore requires exactly one argument')
    const bumpRevision = flags['bump-revision']
    if (bumpRevision < 0) throw badArguments(`--bump-revision must not be negative, is ${bumpRevision}`)
    if (bumpRevision > 0 !== flags['mark-compacted']) {
      throw badArguments('--mark-compacted required if --revision-bump > 0')
    }
    const isExplicit = given.has('bump-revision') || given.has('mark-compacted')
    const { name } = flags
    const initialCluster = parseInitialCluster(flags['initial-cluster'])
    const dataDir = flags['data-dir'] || `${name}.etcd`
    let copy: LocalCopy | undefined
    let historyNote: string | undefined
    try {
      const advertisePeerUrls = parseUrls(flags['initial-advertise-peer-urls'])
      const problem = await checkBootstrapConfig({ name, initialCluster, advertisePeerUrls })
      if (problem !== undefined) throw new Error(problem)
      await checkV2Keys(path, flags['drop-v2-data'], session)
      // Imported lazily, because no other command needs these modules.
      const { SnapshotFile } = await import('../../../storage/etcd-files/snapshot-file.ts')
      const { restoreBackup } = await import('../../../server/member/start/restore-backup.ts')
      using progress = showProgress({ label: `restoring ${path}` })
      const { memberId, clusterId, revision, skippedRevisions, rows } = await restoreBackup({
        files: realFiles,
        clock: realClock,
        openState: async () => {
          const checked = !flags['skip-hash-check']
          copy = await openSource(path, flags, session)
          const { openSnapshotDatabase } = await import('../../../state/etcd-database/open-snapshot.ts')
          const { isSavedForFeed, readMinRevision } = await import('../../../state/etcd-database/skip-marks.ts')
          const file = await SnapshotFile.open(copy, (bytes) => progress.add(bytes))
          progress.setTotal(checked ? file.databaseBytes * 2 : file.databaseBytes)
          if (checked) await file.verify()
          const database = await openSnapshotDatabase(file)
          try {
            historyNote = await describeHistory(database)
            const marks = {
              isForFeedTarget: await isSavedForFeed(database),
              minRevision: await readMinRevision(database),
            }
            return Object.assign(database, marks)
          } catch (error) {
            await database[Symbol.asyncDispose]()
            throw error
          }
        },
        dataDir,
        walDir: flags['wal-dir'],
        storageEngine: flags['storage-engine'],
        name,
        initialCluster,
        token: flags['initial-cluster-token'],
        bumpRevision: isExplicit ? bumpRevision : undefined,
      })
      progress.clear()
      session.printStderr(
        `restored snapshot ${path} to ${dataDir}: ${rows} rows, revision ${revision}, ` +
          `member ${hexId(memberId)} of cluster ${hexId(clusterId)}`,
      )
      await session.printResult({
        data_dir: dataDir,
        member_id: hexId(memberId),
        cluster_id: hexId(clusterId),
        revision,
        skipped_revisions: skippedRevisions,
        rows,
      })
      if (!isExplicit) session.printStderr(describeDefaultSkip(skippedRevisions, revision))
      if (skippedRevisions === 0 && historyNote !== undefined) session.printStderr(historyNote)
    } catch (cause) {
      if (!(cause instanceof Error) || cause instanceof Failure) throw cause
      throw new Failure(ExitCode.Error, cause.message, { cause })
    } finally {
      await copy?.[Symbol.asyncDispose]()
    }
  },
})

function describeDefaultSkip(skipped: number, revision: number): string {
  if (skipped > 0) {
    return `Note: skipped ${skipped} revisions. At its first start, the cluster skips further by its clock, past those of an earlier recovery. ${relistAdvice}`
  }
  return (
    'Note: skipped no revisions, because this snapshot was saved for the target of a feed. To recover a cluster from it ' +
    `instead, restore every member with --bump-revision ${countRecoverySkip(revision, Date.now())} --mark-compacted`
  )
}

/** Returns a note if the snapshot has history, and its cluster may have removed history to fit. */
async function describeHistory(database: EtcdDatabase): Promise<string | undefined> {
  const first = Math.max(1, database.compactRevision)
  const last = await database.revision()
  const origin = (await database.origin()) ?? adoptedOrigin
  const settings = listVoterSettings(origin)
  if (first >= last || !(wasIfNewActive(origin) || settings.includes('always'))) return undefined
  const ifNew =
    settings.length > 0
      ? '--compact-to-fit=if-new stays active in it, and'
      : 'The snapshot does not record whether its cluster compacted to fit. --compact-to-fit=if-new applies to the store, and'
  const removing = wasIfNewActive(origin) ? ifNew : '--compact-to-fit=always'
  return (
    `Note: the restored store has the revisions ${first} to ${last}. ${removing} removes the oldest when ` +
    'space runs short. To preserve them, start every member with --compact-to-fit=never, or keep the snapshot'
  )
}

/**
 * A snapshot has no trace of etcd's v2 keys, but the files around a database in its data directory do.
 * @throws Failure if there are such keys, unless `drops` is set
 */
async function checkV2Keys(path: string, drops: boolean, session: Session): Promise<void> {
  const database = resolve(path)
  const member = dirname(dirname(database))
  if (database !== etcdDatabasePath(member) || (await realFiles.stat(database)) === undefined) return
  const { etcdLogFiles } = await import('../../../storage/etcd-files/etcd-wal.ts')
  const { describeV2Keys, findV2Keys } = await import('../../../storage/etcd-files/v2-keys.ts')
  let keys: readonly string[] = []
  try {
    keys = await findV2Keys(realFiles, dirname(database), await etcdLogFiles(realFiles, walDirectory(member)))
  } catch (error) {
    // A damaged log is a usual reason to restore the database alone.
    session.printStderr(`Warning: cannot check ${member} for keys of the v2 API: ${errorMessage(error)}`)
  }
  if (keys.length === 0) return
  if (!drops)
    throw new Failure(ExitCode.Error, `${describeV2Keys(keys)}. To restore without these keys, add --drop-v2-data`)
  session.printStderr(`Warning: ${describeV2Keys(keys)}`)
}
