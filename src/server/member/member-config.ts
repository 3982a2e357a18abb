/** A member's configuration, and the timeouts that follow from it. */
import type { AutoCompaction } from './space/auto-compactor.ts'
import type { CacheBorrowing } from './space/cache-borrower.ts'
import type { MemoryLimits } from './space/memory-budget.ts'
import type { TraceKeys } from './tracing/request-attributes.ts'

/** `if-new` applies only to a store that was founded empty by a release that has this setting. */
export type CompactToFit = 'never' | 'if-new' | 'always'

export interface MemberConfig {
  readonly name: string
  readonly advertiseClientUrls: readonly string[]
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
  /** A value of 0 or less disables the quota. */
  readonly quotaBackendBytes: number
  readonly autoDisarmNoSpace: boolean
  /** The memory that is reserved for the value cache. */
  readonly valueCacheBytes: number
  /** If undefined, the value cache stays within its reserved memory. */
  readonly cacheBorrowing?: CacheBorrowing | undefined
  /** Reads the current limits, which may change while the member runs. If undefined, memory is not limited. */
  readonly readMemoryLimits?: () => MemoryLimits
  readonly maxRequestBytes: number
  readonly maxTxnOps: number
  readonly watchProgressNotifyMs: number
  readonly warningApplyMs: number
  readonly autoCompaction: AutoCompaction
  readonly compactToFit: CompactToFit
  readonly leaseCheckpoints: boolean
  /** How often the leader compares hashes with its peers. 0 disables the check. */
  readonly corruptCheckMs: number
  /** How often the leader compares compaction hashes. 0 disables both the check and the hashing. */
  readonly compactHashCheckMs: number
  /** True if etcd's `InitialCorruptCheck` runs before the member serves. */
  readonly initialCorruptCheck?: boolean
  readonly initialElectionTickAdvance: boolean
  readonly leaderPriority: number
  readonly avoidSlowMembers: boolean
  /** True if followers may commit entries before the leader reports the commit; see `early-commit.ts`. */
  readonly earlyCommit: boolean
  readonly strictReconfigCheck: boolean
  readonly maxLearners: number
  /** True if a controller manages membership. Changes then go through the leader and its quorum guard. */
  readonly managed: boolean
  /** How often to check whether a downgrade has finished. 0 disables the check. */
  readonly downgradeCheckMs: number
  /** The etcd version that this member implements, such as `3.7.1`. */
  readonly serverVersion: string
  /** Keelson's own version, which peers read at `/version`. */
  readonly release: string
  /** How keys appear in request spans. */
  readonly traceKeys: TraceKeys
}

/** etcd's server-side request timeout: 5 s plus two election timeouts. */
export function requestTimeoutMs(electionTimeoutMs: number): number {
  return 5_000 + 2 * electionTimeoutMs
}

/** A request must outlast an election, which takes longer between regions. */
export function memberRequestTimeoutMs({
  config,
  regions,
}: {
  readonly config: MemberConfig
  readonly regions?: { readonly electionTimeoutMs: number } | undefined
}): number {
  return requestTimeoutMs((regions ?? config).electionTimeoutMs)
}
