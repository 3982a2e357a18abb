/** A member's configuration and components. */
import type { Clock } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Tracer } from '../../platform/telemetry/tracing.ts'
import type { Resources } from '../../resources/resources.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import type { AccessConfig } from './access/access.ts'
import type { AutoCompaction } from './background/auto-compactor.ts'
import type { LogTruncator } from './background/log-truncator.ts'
import type { MemoryBudget, MemoryLimits } from './background/memory-budget.ts'
import type { Consensus } from './loop/consensus.ts'
import type { Log } from './loop/log.ts'
import type { Proposals } from './loop/proposals.ts'
import type { LinearizableReads } from './loop/reads.ts'
import type { Member } from './member.ts'
import type { MemberObserver } from './observer.ts'
import type { PeerLink } from './peers/peer-link.ts'
import type { RegionsPort } from './regions-port.ts'
import type { ReplicaPort } from './replica-port.ts'
import type { StateMachine } from './state/state-machine.ts'
import type { TraceKeys } from './tracing/request-attributes.ts'

export interface MemberConfig {
  readonly name: string
  readonly advertiseClientUrls: readonly string[]
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
  /** A value of 0 or less disables the quota. */
  readonly quotaBackendBytes: number
  readonly autoDisarmNoSpace: boolean
  readonly valueCacheBytes: number
  /** Reads the current limits, which may change while the member runs. If undefined, memory is not limited. */
  readonly readMemoryLimits?: () => MemoryLimits
  readonly maxRequestBytes: number
  readonly maxTxnOps: number
  readonly watchProgressNotifyMs: number
  readonly warningApplyMs: number
  readonly autoCompaction: AutoCompaction
  readonly leaseCheckpoints: boolean
  /** How often the leader compares hashes with its peers. 0 disables the check. */
  readonly corruptCheckMs: number
  /** How often the leader compares compaction hashes. 0 disables both the check and the hashing. */
  readonly compactHashCheckMs: number
  readonly initialElectionTickAdvance: boolean
  readonly strictReconfigCheck: boolean
  readonly maxLearners: number
  /** True if a controller manages membership. Changes then go through the leader and its quorum guard. */
  readonly managed: boolean
  /** How often to check whether a downgrade has finished. 0 disables the check. */
  readonly downgradeCheckMs: number
  /** The etcd version that this member implements, such as `3.7.1`. */
  readonly serverVersion: string
  /** How keys appear in request spans. */
  readonly traceKeys: TraceKeys
}

/** etcd's server-side request timeout: 5 s plus two election timeouts. */
export function requestTimeoutMs(electionTimeoutMs: number): number {
  return 5_000 + 2 * electionTimeoutMs
}

/** A request must outlast an election, which takes longer between regions. */
export function memberRequestTimeoutMs({ config, regions }: Pick<MemberParts, 'config' | 'regions'>): number {
  return requestTimeoutMs((regions ?? config).electionTimeoutMs)
}

/** The member takes ownership of these components, and closes them. */
export interface MemberParts {
  readonly config: MemberConfig
  readonly memberId: bigint
  readonly clusterId: bigint
  readonly clock: Clock
  /** Replaces `clock` for lease expiry, so that a test can skip time without causing timeouts. */
  readonly leaseClock?: Clock
  readonly logger: Logger
  readonly resources: Resources
  readonly memoryBudget: MemoryBudget
  readonly engine: Engine
  readonly log: Log
  readonly machine: StateMachine
  readonly consensus: Consensus
  readonly proposals: Proposals
  readonly reads: LinearizableReads
  readonly truncator: LogTruncator
  readonly peers: PeerLink
  /** Set only with `--enable-c-raft`. */
  readonly regions?: RegionsPort | undefined
  /** If undefined, the member cannot follow or feed another cluster. */
  readonly openReplica?: ((member: Member) => ReplicaPort) | undefined
  readonly access: AccessConfig
  readonly observe?: MemberObserver | undefined
  /** Undefined if tracing is disabled. */
  readonly tracer?: Tracer | undefined
  /** Called when this member is removed from the cluster. */
  readonly onRemoved: () => void
  /** A disk write has failed, and the member stays up to serve reads. */
  readonly onReadOnly?: () => void
  /** Called on a fatal error, such as a disk failure when the cluster can continue without this member. */
  readonly onFatal: (error: unknown) => void
}
