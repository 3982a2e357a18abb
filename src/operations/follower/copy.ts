/** The interface between a `Follower` and the copy that it keeps up to date: a replica's store, or an archive. */
import type { Quota } from '../../generated/keelson/quota.ts'
import type { AuthStatus, RemoteMember } from './remote-member.ts'
import type { Revision } from './revision-stream.ts'

/** The events of consecutive revisions, with their total sizes. */
export type Batch = Omit<Revision, 'revision'>

export interface LeaseChanges {
  /** The TTL in seconds of each lease that is new, or whose TTL has changed. */
  readonly granted: ReadonlyMap<bigint, number>
  /** The leases from `listLeases` that the source no longer has. The deletion of their keys has been appended. */
  readonly revoked: readonly bigint[]
  /** All leases of the source. */
  readonly listed: readonly bigint[]
}

/** No method that changes the copy is called before `checkHistory` has succeeded on the same connection. */
export interface Copy {
  readonly revision: number
  /** 0 if the copy was never compacted. */
  readonly compactRevision: number
  /** True while the copy itself holds back the next revision, so that the source must not count as stalled. */
  readonly isWaiting?: boolean
  /**
   * Called for each new connection, and then periodically while revisions are appended. The source's revision is not
   * below the copy's. A compaction is an error only on a new connection, because an open watch outlives it.
   * @throws HistoryMismatch
   */
  checkHistory(source: RemoteMember, isNewConnection: boolean, signal: AbortSignal): Promise<void>
  /** Awaited before each further fragment of a revision is read. Without it, a revision of any size is received. */
  waitForRoom?(partial: Revision, signal: AbortSignal): Promise<void>
  /** Adds complete revisions that directly follow the copy's. The next call waits for this one. */
  append(batch: Batch, source: RemoteMember, signal: AbortSignal): Promise<void>
  /** Called before the source is asked for its leases. */
  listLeases(): readonly bigint[]
  /** Undefined or 0 if the lease or its TTL is unknown. */
  getLeaseTtl(id: bigint): number | undefined
  updateLeases(changes: LeaseChanges, signal: AbortSignal): Promise<void>
  /** `compactRevision` is above the copy's, and not above its revision. */
  compact(compactRevision: number): Promise<void>
  /** Receives all quotas of the source with each poll. Not called if the source does not support quotas. */
  updateQuotas(quotas: readonly Quota[], signal: AbortSignal): Promise<void>
  /** Alarms concern the source's members, and are not copied. Returns false if the copy must not count as complete. */
  checkAlarms(source: RemoteMember): Promise<boolean>
  hasAuth(status: AuthStatus): boolean
  /** Replaces the users and roles with the source's, which are at least as new as `status`. */
  copyAuth(status: AuthStatus, source: RemoteMember, signal: AbortSignal): Promise<void>
}

/**
 * - `disconnected`: nothing is watched, or the connection's history is still being checked.
 * - `behind`: the watch is open, but changes reach the copy late, so their time of arrival is not their time of writing.
 * - `current`: changes reach the copy as they happen.
 */
export type FollowState = 'disconnected' | 'behind' | 'current'

/** Times are on the monotonic clock. */
export interface FollowObserver {
  /** Called for each change of the state. It starts as `disconnected`, and returns there before `run` rejects. */
  onState?(state: FollowState): void
  /** Called once the history is checked, before any change. Revisions up to `sourceRevision` were written unobserved. */
  onConnected?(sourceRevision: number): void
  /** Called with each sample of the source's revision, about once a second. */
  onContact?(sourceRevision: number): void
  /** The copy has every revision that the source had at `sampleMs`. */
  onReached?(sampleMs: number): void
  /** The copy has every change, to any kind of state, that the source had at `asOfMs`. */
  onComplete?(asOfMs: number): void
}
