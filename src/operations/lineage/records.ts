/** The facts about backups from which this module decides. None of them needs a private key. */
import type { MemberStart, Origin } from '../../generated/keelson/origin.ts'

/** Where a snapshot stands in its cluster's history. */
export interface Standing {
  /** Absent if etcd or a release before 0.6 made the backup. */
  readonly origin?: Origin | undefined
  readonly revision: number
  /** Absent in an archive, and in the fingerprints and origin files of releases up to 0.8. */
  readonly authRevision?: number | undefined
  readonly appliedIndex: number
  /** The current and the removed members, in hex. */
  readonly memberIds: readonly string[]
}

/** How far an archiver has seen its cluster's log. A generation's base cannot show a fork that came after it. */
export interface LogEnd {
  readonly appliedIndex: number
  readonly lastStart: MemberStart
}

/** A snapshot, or a generation of an archive. A generation has the revision of its end, and otherwise its base's standing. */
export interface Backup extends Standing {
  readonly name: string
  /** The times of its oldest and its newest state, by the clock of the machine that saved it. */
  readonly fromMs: number
  readonly toMs: number
  /** Only an archive has the remaining fields. */
  readonly clusterId?: string | undefined
  readonly logEnd?: LogEnd | undefined
  /** Equal for the generations that an archiver has recorded without a gap. */
  readonly chain?: string | undefined
  /** True if the archiver has seen the cluster lose changes of this chain. */
  readonly isAbandoned?: boolean | undefined
}

export interface UnreadableBackup extends Pick<Backup, 'name' | 'fromMs' | 'toMs'> {
  readonly problem: string
  /** True if the file is in an archival storage class. */
  readonly isCold?: boolean
  /** True if only a private key is missing. */
  readonly needsKey?: boolean
}

/** A running cluster, or the cluster that wrote a generation. */
export interface Writer {
  readonly clusterId: string
  readonly origin?: Origin | undefined
  readonly revision: number
  /** Absent in the generations of releases before 0.6. */
  readonly appliedIndex?: number
  readonly logEnd?: LogEnd | undefined
}

/** The cluster that wrote the newest generation of a branch. */
export interface BranchOwner extends Writer {
  /** The time of the newest state in that generation. */
  readonly toMs: number
}
