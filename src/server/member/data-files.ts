/**
 * Names the files of a data directory. The storage engine, the WAL and the directory lock name their own files.
 * Earlier releases use the same names, so none of them may change.
 */
import { join } from 'node:path'

/** The entries of the data directory. */
export const dataNames = {
  member: 'member',
  /** Becomes `member` when a restore completes. It blocks startup until then. */
  restoreStaging: 'member.restoring',
  /** The certificates of `--auto-tls` and `--peer-auto-tls`. */
  certificates: 'fixtures',
  /** On Kubernetes, the identity of the volume. */
  volumeRecord: 'volume.json',
  /** On Kubernetes, followed by an ID: the whole, unencrypted snapshot for a restore in place. */
  stagedRestorePrefix: 'restore-',
  /** On Kubernetes, followed by `ID.N`: a former `member` that may hold the only copy of some writes. */
  keptMemberPrefix: 'kept-',
  /** Followed by an ID: a former `member` that release 0.4 or earlier set aside. Nothing is known about it, so it is kept. */
  removedPrefix: 'removed-',
  /** Followed by an ID: a former `member` whose writes the cluster has. Earlier releases delete it too, by its prefix. */
  obsoletePrefix: 'removed-obsolete-',
} as const

/** The entries of `member`, apart from those of `stateDirectories`. */
export const memberNames = {
  /** Unless `--wal-dir` is set. */
  wal: 'wal',
  /** Followed by a number: a replaced state that may hold the only copy of some writes. */
  keptStatePrefix: 'state.diverged.',
  /** Temporary: hard links to the state's files, for a snapshot, a backup or a hash. */
  stateCopyPrefix: 'state.copy.',
  /** The files of an unfinished snapshot. */
  deliveredFiles: 'state.copy.delivered',
  /** An empty file by which a start recognizes a backup that was copied in. */
  knownBackupPrefix: 'known.',
  /** The recent repairs, for the limit of three a day. */
  repairHistory: 'repairs.json',
  /** The last process that compared this directory's history with the peers'. */
  comparisonRecord: 'compared.json',
  /** Temporary: a replica's download of its source's snapshot. */
  downloads: 'downloads',
  /** Temporary: the test write after a disk failure. */
  diskProbe: 'disk-probe.tmp',
  /** One of these exists while `--force-new-cluster` changes the data. */
  forcingMarkers: { byOperator: 'going-alone', byController: 'going-alone.skipping' },
  /** Followed by `REVISION.snap`: the history that `--force-new-cluster` has compacted. Only the operator deletes it. */
  keptHistoryPrefix: 'before-skip.',
  /** Exists if the previous start had `--force-new-cluster`. */
  forceRecord: 'force-new-cluster.done',
  /** Exists if the image has started this member on Bitnami's default address. */
  listenRecord: 'listens-on-all-addresses',
  /** An empty file, once a member of this release has served from the directory. Rename it when the previous release is no longer 0.9. */
  servedRecord: 'served-by-0.10',
  /** For stored data: a pod of release 0.4 wrote it in addition to the state's marker. This release only reads it. */
  legacyDivergenceMarker: 'DIVERGED',
} as const

/** The member's files inside a state's directory. Whatever replaces the state replaces them too. */
export const stateNames = {
  /** The state needs a repair. */
  damageMarker: 'DAMAGED',
  /** The state may hold writes that the cluster lacks. */
  divergenceMarker: 'DIVERGED',
  /** The progress of the scrub. */
  scrubRecord: 'scrub.progress',
  /** The ages of revisions, for automatic compaction. */
  revisionSamples: 'revision.samples',
  /** Which limit raised each NOSPACE alarm. */
  alarmLimits: 'nospace.limits',
} as const

/** The entries of the WAL's directory, apart from its segments. Peers recognize the data directory by `directoryId`. */
export const walNames = { staging: 'beginning', regionLog: 'region', directoryId: 'directory.id' } as const

/** The state, and its names during a swap. See `transfer/incoming-state.ts`. */
export interface StateDirectories {
  readonly current: string
  readonly incoming: string
  readonly next: string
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
