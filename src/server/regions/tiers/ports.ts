/** The I/O interfaces of the two tiers, implemented by both the server and the simulation. */

import type { Entry, Index, MemberId } from '../../../consensus/raft/entry.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { RaftConfig, ReadState } from '../../../consensus/raft/ready.ts'
import type { HardState, Snapshot } from '../../../consensus/raft/storage.ts'
import type { Fitness } from '../../../consensus/raft/successors.ts'
import type { Announcement, MemberStatus } from '../../../generated/keelson/regions.ts'

/** A region's id as a member of the global group. */
export type RegionId = bigint

/** A Raft message between regions. `proto/keelson/regions.proto` describes the fields. */
export interface GlobalMessage {
  readonly message: Message
  readonly decisive: boolean
  readonly localTerm: number
  readonly numbers: readonly number[]
}

/** A message between members. `proto/keelson/regions.proto` describes the cases. */
export type Packet =
  | { readonly case: 'local' | 'request' | 'committed'; readonly value: Message }
  | { readonly case: 'global'; readonly value: GlobalMessage }
  | { readonly case: 'fetchAfter'; readonly value: Index }
  | { readonly case: 'announcement'; readonly value: Announcement }
  | { readonly case: 'status'; readonly value: MemberStatus }
  | { readonly case: 'takeLead'; readonly value: boolean }

/** The desired role of a member in its local group, or of a region in the global group. */
export interface DesiredRole {
  readonly id: bigint
  readonly role: 'voter' | 'learner' | 'leaving'
}

export interface DesiredRegion extends DesiredRole {
  readonly members: readonly DesiredRole[]
}

/** This member's own copy of the committed global log, and the state machine on top of it. */
export interface CommittedLog {
  lastIndex(): Index
  durableIndex(): Index
  appliedIndex(): Index
  /** @param entries consecutive, from `lastIndex() + 1` */
  append(entries: readonly Entry[]): void
  /** Returns as many durable entries as fit in a message, or undefined if they have been truncated. */
  entriesAfter(index: Index): readonly Entry[] | undefined
  /** Sends a snapshot of the state machine, and pins the log for the receiver. */
  sendSnapshot(to: MemberId): void
  /** The members that the log is pinned for, from the start of the transfer until they have caught up. */
  snapshotReceivers(): readonly MemberId[]
}

export interface LocalWrite {
  readonly entries: readonly Entry[]
  readonly hardState: HardState | undefined
  /** Replaces the whole log. */
  readonly snapshot: Snapshot | undefined
  readonly mustSync: boolean
}

/** The local log on disk. */
export interface LocalDisk {
  /** `done` is called asynchronously, and in order for writes that must be synced. */
  write(write: LocalWrite, done: () => void): void
  /** Records that a restart can begin from `snapshot`. */
  trim(snapshot: Snapshot): void
  /** The index that a snapshot must reach to replace the damaged segments, if there are any. */
  retiredIndex?(): number | undefined
}

export interface TierPorts {
  readonly committed: CommittedLog
  readonly disk: LocalDisk
  /** Best effort. */
  send(to: MemberId, packet: Packet): void
  /** True if the transport has a connection to the member. A member that is installing a snapshot stays connected. */
  isConnected(id: MemberId): boolean
  /** If undefined, all members are equally fit to lead. */
  readonly fitnessOf?: ((id: MemberId) => Fitness) | undefined
  /** As of `committed.appliedIndex()`. */
  regions(): readonly DesiredRegion[]
  /** Called when no quorum depends on a leaving member any more. Repeated until `regions` no longer lists it. */
  onLeft(id: MemberId): void
  onReadState(state: ReadState): void
  onBatch(entries: number): void
  /** Called when a global write is committed locally, or the region leader is confirmed for reads. */
  observeLocalLatency(kind: 'write' | 'read', tookMs: number): void
  nowMs(): number
  /** Schedules a call of `Tiers.work` after this delay. */
  wakeIn(ms: number): void
  readonly random: RaftConfig['random']
  log(tier: 'local' | 'global'): NonNullable<RaftConfig['logEvent']>
}

/** In both tiers, a tick is one local heartbeat interval. */
export interface TierSettings {
  readonly id: MemberId
  readonly region: RegionId
  readonly initialTopology: string
  readonly localElectionTicks: number
  readonly globalHeartbeatTicks: number
  readonly globalElectionTicks: number
  /** A disk, or a region's storage, is stalled when it has completed no pending write for this long. */
  readonly stallTicks: number
  /** Applies to the global group. The local group needs no fast path, because only its leader proposes. */
  readonly fastPath: RaftConfig['fastPath']
  /** Whether this member sends decisive appends while it leads the global group. */
  readonly earlyCommit: boolean
  readonly batchEntriesMax: number
  readonly batchBytesMax: number
  readonly batchIntervalMs: number
  readonly inflightBatchesMax: number
  /** The number of entries, in either log, between snapshots of the local log. */
  readonly snapshotCount: number
  /** The global index of a state that has replaced one that did not open. See `abstention.ts`. */
  readonly uncheckedIndex?: number
}

const MiB = 1024 * 1024

/** A global write, and a snapshot with all uncommitted global entries, must each fit in one peer message. */
export const bounds = {
  /** Uncommitted bytes in the global log. Further proposals wait. */
  uncommittedBytes: 16 * MiB,
  /** Unacknowledged bytes sent to one follower in either tier. */
  inflightBytes: 16 * MiB,
  /**
   * Proposals queued at a region leader. Beyond this, it rejects its own clients' writes, and drops forwarded writes,
   * which their proposers then resend.
   */
  waitingBytes: 64 * MiB,
  /** Bytes of the local log between snapshots. */
  snapshotBytes: 32 * MiB,
  messageBytes: MiB,
} as const
