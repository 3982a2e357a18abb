import type { Entry } from '../../../consensus/raft/entry.ts'
import type { Log as RaftLog } from '../../../consensus/raft/log.ts'
import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import type { Role } from '../../../consensus/raft/ready.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { MemberCondition } from '../condition/member-condition.ts'
import type { MemberObserver } from '../observer.ts'
import type { ElectionSpans } from '../tracing/election-spans.ts'
import type { EntrySpans } from '../tracing/entry-spans.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import type { Log } from './log.ts'
import type { Proposals } from './proposals.ts'
import type { LinearizableReads } from './reads.ts'
import type { TransferPace } from './transfer-pace.ts'

export interface ConsensusOptions {
  readonly memberId: bigint
  /** Decides whether the loop appends, applies and accepts proposals. */
  readonly condition: MemberCondition
  readonly node: RawNode
  readonly raftLog: RaftLog
  readonly log: Log
  readonly proposals: Proposals
  readonly reads: LinearizableReads
  readonly requestTimeoutMs: number
  readonly electionTimeoutMs: number
  /** The tick interval. */
  readonly heartbeatIntervalMs: number
  readonly maxRequestBytes: number
  /** The memory for the entries that a halted member stores without applying them. Defaults to no limit. */
  readonly unappliedBytesMax?: () => number
  /** False with the fast path's slots and in regions, whose purpose is a lower latency. See `GroupCommit`. */
  readonly groupsCommits: () => boolean
  readonly transferPace?: Pick<TransferPace, 'onCommitted'>
  readonly nowMs: () => number
  readonly logger?: Pick<Logger, 'warn'>
  readonly observe?: MemberObserver | undefined
  /** Set only if tracing is enabled. */
  readonly spans?: { readonly entries: EntrySpans; readonly elections: ElectionSpans } | undefined
  /** Runs `step` at the end of this event loop iteration, after pending I/O and before any timer. */
  readonly soon: (step: () => void) => void
  readonly setTimer: Clock['setTimer']
  /** Applies committed entries. Returns undefined if it finished synchronously. Calls never overlap. */
  readonly apply: (entries: readonly Entry[]) => Promise<void> | undefined
  /** A counter that increases while `apply` makes progress, even within a batch or an entry. */
  readonly applyProgress: () => number
  /** Sends messages to peers. */
  readonly send: (messages: readonly TracedMessage[]) => void
  /** Makes the sent messages leave now, if `send` collects them. */
  readonly flush?: () => void
  readonly onHeartbeatResponse?: (response: TracedMessage) => void
  readonly onLeader: (change: { leader: bigint; role: Role; term: number }) => void
  /** Called when a disk fails or damage stops the apply. It must report that to `condition` before it returns. */
  readonly onDiskFailure: (error: Error) => void
  /** Called when the member must stop. */
  readonly onFatal: (error: unknown) => void
}
