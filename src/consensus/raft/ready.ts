/** The public types of the core: the work that it returns as data, its configuration and its status. */
import type { ConfState } from './conf-state.ts'
import type { Entry, EntryId, Index, MemberId, Slot } from './entry.ts'
import type { FastPathOptions } from './fast/options.ts'
import type { Log } from './log.ts'
import type { Message } from './message.ts'
import type { HardState, LogWrite, ReadOldEntries, Snapshot } from './storage.ts'

/**
 * See Raft paper 5.1. A `preCandidate` checks whether it could win an election without starting a new term (Raft thesis
 * 9.6).
 */
export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'

/** Volatile state that need not be persisted. */
export interface SoftState {
  /** The leader of the current term, or 0n if unknown. */
  readonly leader: MemberId
  readonly role: Role
}

/** The read identified by `context` may be served once everything up to `index` is applied (Raft thesis 6.4). */
export interface ReadState {
  readonly index: Index
  readonly context: string
}

/**
 * The work that the core has produced since the last Ready. Its parts may be done in any order and at the same time, and the next
 * Ready need not wait for them (Raft thesis 10.2.1).
 */
export interface Ready {
  /** Undefined if unchanged. */
  readonly softState: SoftState | undefined
  readonly readStates: readonly ReadState[]
  /** For other members. They depend on no write. */
  readonly messages: readonly Message[]
  /** To store after all earlier writes. Then deliver its replies, and call `RawNode.onDurable`. */
  readonly write: LogWrite | undefined
  /** To apply after all earlier entries. They are durable on this member. Then call `RawNode.onApplied`. */
  readonly committed: readonly Entry[]
}

/**
 * Why a proposal was dropped.
 *
 * - `noLeader`: no leader is known, or an election is in progress.
 * - `forwardingOff`: this member is not the leader, and forwarding is disabled.
 * - `transferring`: a leadership transfer is in progress (Raft thesis 3.10).
 * - `tooMuchUncommitted`: the limit on uncommitted bytes is reached. Retry after entries have committed.
 */
export type DropReason = 'noLeader' | 'forwardingOff' | 'transferring' | 'tooMuchUncommitted'

/** Whether a proposal was appended or forwarded. Success does not guarantee that it commits. */
export type ProposeResult = { readonly ok: true } | { readonly ok: false; readonly dropped: DropReason }

/**
 * Whether a message was accepted. A forwarded proposal can be dropped with a `DropReason`. `unknownPeer` is a response
 * from outside the configuration. `misdirected` is a plain Raft message to a member of a region.
 */
export type StepResult =
  { readonly ok: true } | { readonly ok: false; readonly dropped: DropReason | 'unknownPeer' | 'misdirected' }

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** A member's configuration, read once at construction. A tick is one call of `RawNode.tick`. */
export interface RaftConfig {
  readonly id: MemberId
  /**
   * Ticks without a leader after which a follower campaigns. The actual timeout is randomized between this and twice
   * this.
   */
  readonly electionTicks: number
  /** Ticks between heartbeats. Must be below `electionTicks`; a tenth of it is recommended. */
  readonly heartbeatTicks: number
  readonly log: Log
  /** The configuration at `applied`. Defaults to that of the log's snapshot. */
  readonly confState?: ConfState
  /** The stored slots of the fast path. */
  readonly slots?: readonly Slot[]
  /** Returns the snapshot for a member that needs truncated entries, or undefined to be asked again. Defaults to the log's. */
  readonly getSnapshot?: () => Snapshot | undefined
  readonly readOldEntries?: ReadOldEntries | undefined
  /** Like `Log.lastPossiblyShared`, for the entries that `readOldEntries` returns. */
  readonly findOldConflict?: ((id: EntryId) => Index) | undefined
  /**
   * The index that the application has already applied. Entries up to it count as committed and are not delivered
   * again.
   */
  readonly applied?: Index
  /** Maximum bytes of entries in one `MsgApp`. 0 means one entry per message. Unlimited by default. */
  readonly maxSizePerMessage?: number
  /** A probe with more bytes of entries than this is sent empty, at the cost of a round trip. Default 4 KiB. */
  readonly maxProbeBytes?: number
  /** Maximum bytes of committed entries delivered but not yet applied. Defaults to `maxSizePerMessage`. */
  readonly maxCommittedSizePerReady?: number
  /** Maximum uncommitted payload bytes before the leader drops proposals. Unlimited if 0 or unset. */
  readonly maxUncommittedEntriesSize?: number
  /** Maximum unacknowledged `MsgApp` messages per follower. Must be above 0 and may be infinite. Default 256. */
  readonly maxInflightMessages?: number
  /** Maximum payload bytes in those messages. Must be at least `maxSizePerMessage`. Unlimited if 0 or unset. */
  readonly maxInflightBytes?: number
  /** Makes a leader step down if no majority responds for `electionTicks` (Raft thesis 6.2). Default true. */
  readonly checkQuorum?: boolean
  /**
   * Runs a pre-vote before each election, so that a partitioned member cannot disrupt the cluster (Raft thesis 9.6).
   * Default true.
   */
  readonly preVote?: boolean
  /**
   * Makes a follower's read request count as its confirmation of the leader; see `isConfirmedByReader`. Leave it off
   * if the application checks heartbeats before this member may respond to them, as regions do.
   */
  readonly readsConfirmLeader?: boolean
  /**
   * Lets followers commit entries and confirm reads without waiting for the leader; see `early/README.md`. It may differ
   * between members. Default false.
   */
  readonly earlyCommit?: boolean
  /** Makes a follower drop proposals instead of forwarding them. */
  readonly disableProposalForwarding?: boolean
  /** Enables the fast path. It opens once all members have it enabled. */
  readonly fastPath?: FastPathOptions | undefined
  /** Returns a random integer from 0 to `n` (exclusive). It is injected so that a seed reproduces a run. */
  readonly random: (n: number) => number
  /** Receives log lines for operators. Must not call back into the core. */
  readonly logEvent?: (level: LogLevel, message: string, fields: LogFields) => void
}

/** Every bigint is a member's id. */
export type LogFields = Readonly<Record<string, number | bigint | readonly bigint[] | string | boolean>>

/** A cheap status that allocates only one object. */
export interface BasicStatus extends HardState, SoftState {
  readonly id: MemberId
  readonly applied: Index
  readonly lastIndex: Index
  /** The target of the leadership transfer in progress, or 0n. */
  readonly leadTransferee: MemberId
}

export interface EarlyCommitStatus {
  /** Entries that this member has committed as a follower, without waiting for the leader's commit index. */
  readonly commits: number
  /** Rounds of reads that this member has confirmed as a follower. */
  readonly directReads: number
}

/** A member's replication progress, as the leader sees it. */
export interface PeerStatus {
  /** The highest index known to match the leader's log. */
  readonly match: Index
  /** The next entry to be sent. */
  readonly next: Index
  readonly state: 'probe' | 'replicate' | 'snapshot'
  readonly learner: boolean
  /** True if the member has responded since the last quorum check. */
  readonly recentActive: boolean
  /** True while the leader waits for a response or a snapshot before sending more. */
  readonly paused: boolean
  /** The index of the snapshot in flight, or 0. */
  readonly pendingSnapshot: Index
  readonly inflightMessages: number
  readonly inflightBytes: number
  readonly inflightFull: boolean
}

export interface Status extends BasicStatus {
  /** The term of the last log entry. */
  readonly lastTerm: number
  /** The bytes counted against `maxUncommittedEntriesSize`. 0 unless this member is the leader. */
  readonly uncommittedBytes: number
  /** Bytes of committed entries delivered but not yet applied. */
  readonly applyingBytes: number
  readonly config: ConfState
  /** By member id, in ascending order. Empty unless this member is the leader. */
  readonly progress: ReadonlyMap<MemberId, PeerStatus>
}
