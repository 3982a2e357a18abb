/**
 * Names the files of a data directory. The storage engine, the WAL and the directory lock name their own files.
 * Earlier releases use the same names, so none of them may change.
 *
 * docs/reference/data-directory.md is generated from the names and their doc comments, so write those for an operator.
 */
import { join } from 'node:path'

/** The entries of the data directory. */
export const dataNames = {
  /** The member's Raft log and state. */
  member: 'member',
  /** An unfinished restore, which becomes `member` when it completes. No member starts while this directory exists. */
  restoreStaging: 'member.restoring',
  /** The certificates of `--auto-tls` and `--peer-auto-tls`. */
  certificates: 'fixtures',
  /** On Kubernetes, the identity of the volume. */
  volumeRecord: 'volume.json',
  /** On Kubernetes, the whole, unencrypted snapshot for a restore in place. The name ends with an ID. */
  stagedRestorePrefix: 'restore-',
  /** Kept data on Kubernetes: a former `member` that may hold the only copy of some writes. The name ends with `ID.N`. */
  keptMemberPrefix: 'kept-',
  // For stored data: release 0.4 or earlier wrote it.
  /** Kept data: a former `member` that an early release set aside without checking its writes. The name ends with an ID. */
  removedPrefix: 'removed-',
  // Earlier releases delete it too, by its prefix.
  /** A former `member` whose writes the cluster has, and which is deleted automatically. The name ends with an ID. */
  obsoletePrefix: 'removed-obsolete-',
} as const

/** The entries of `member`, apart from those of `stateDirectories`. */
export const memberNames = {
  /** The Raft log, unless `--wal-dir` is set. */
  wal: 'wal',
  /** Kept data: a replaced state that may hold the only copy of some writes. The name ends with a number. */
  keptStatePrefix: 'state.diverged.',
  /** Temporary hard links to the state's files, for a snapshot, a backup or a hash. */
  stateCopyPrefix: 'state.copy.',
  /** The files that have arrived of a snapshot whose transfer is unfinished. */
  deliveredFiles: 'state.copy.delivered',
  /** An empty file by which a start recognizes a backup that was copied over the member's files. */
  knownBackupPrefix: 'known.',
  /** The recent repairs, for the limit of three a day. */
  repairHistory: 'repairs.json',
  /** A record of the last comparison of this member's data with its peers'. Delete it if you replace `state` by hand. */
  comparisonRecord: 'compared.json',
  /** A standby's temporary download of its source's snapshot. */
  downloads: 'downloads',
  /** The temporary test write after a disk failure. */
  diskProbe: 'disk-probe.tmp',
  /** One of these files exists while `--force-new-cluster` changes the data. */
  forcingMarkers: { byOperator: 'going-alone', byController: 'going-alone.skipping' },
  /** The history from before `--force-new-cluster`, which nothing deletes automatically. The name ends with `REVISION.snap`. */
  keptHistoryPrefix: 'before-skip.',
  /** This file exists if the previous start had `--force-new-cluster`. */
  forceRecord: 'force-new-cluster.done',
  /** This file exists if the image has started this member on Bitnami's default address. */
  listenRecord: 'listens-on-all-addresses',
  // Rename it when the previous release is no longer 0.9.
  /** An empty file that exists once a member of this release has served from the directory. */
  servedRecord: 'served-by-0.10',
  // For stored data: a pod of release 0.4 wrote it. This release only reads it.
  /** An early release's copy of the marker `state/DIVERGED`. */
  legacyDivergenceMarker: 'DIVERGED',
} as const

/** The member's files inside a state's directory. Whatever replaces the state replaces them too. */
export const stateNames = {
  /** This file exists if the state needs a repair. */
  damageMarker: 'DAMAGED',
  /** This file exists if the state may hold writes that the cluster lacks. */
  divergenceMarker: 'DIVERGED',
  /** The progress of the scrub. */
  scrubRecord: 'scrub.progress',
  /** The ages of revisions, for automatic compaction. */
  revisionSamples: 'revision.samples',
  /** A record of the limit that raised each NOSPACE alarm. */
  alarmLimits: 'nospace.limits',
} as const

/** The entries of the WAL's directory, apart from its segments. */
export const walNames = {
  /** A new log while it is being created. */
  staging: 'beginning',
  /** With C-Raft, the log of the member's region. */
  regionLog: 'region',
  /** The ID by which the peers recognize this data directory. If you move the log, move this file with it. */
  directoryId: 'directory.id',
} as const

/** The state, and its names during a swap. See `transfer/incoming-state.ts`. */
export interface StateDirectories {
  /** The state: the keys and all other applied data, in RocksDB. With `--storage-engine=memory`, they are in its file `state.dump`. */
  readonly current: string
  /** A new state while it is being written, as from the leader's snapshot. */
  readonly incoming: string
  /** A complete new state that is about to replace `state`. */
  readonly next: string
  /** The previous state during that replacement. */
  readonly old: string
}

export function memberDirectory(dataDir: string): string {
  return join(dataDir, dataNames.member)
}

export function stagedRestorePath(dataDir: string, id: string): string {
  return join(dataDir, dataNames.stagedRestorePrefix + id)
}

/** @param walDir the value of `--wal-dir` */
export function walDirectory(member: string, walDir = ''): string {
  return walDir === '' ? join(member, memberNames.wal) : walDir
}

export function stateDirectories(member: string): StateDirectories {
  return {
    current: join(member, 'state'),
    incoming: join(member, 'state.incoming'),
    next: join(member, 'state.next'),
    old: join(member, 'state.old'),
  }
}

export function keptHistoryPath(member: string, revision: number): string {
  return join(member, `${memberNames.keptHistoryPrefix}${revision}.snap`)
}

export function damageMarkerPath(member: string): string {
  return join(stateDirectories(member).current, stateNames.damageMarker)
}

export function divergenceMarkerPath(state: string): string {
  return join(state, stateNames.divergenceMarker)
}

export function etcdDatabasePath(member: string): string {
  return join(member, 'snap', 'db')
}

/** The name of etcd's database after an import. A higher `number` gives another name, in case the first is taken. */
export function importedDatabasePath(member: string, number = 1): string {
  return join(member, 'snap', number === 1 ? 'db.imported' : `db.imported.${number}`)
}
