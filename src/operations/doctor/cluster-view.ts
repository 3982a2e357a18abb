/** The status of all members of a cluster at one moment, as observed by `keelsonctl` or a member's console. */

import type { Member } from '../../generated/etcdserverpb/cluster.ts'
import type { AlarmMember, StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import type { Region } from '../../generated/keelson/region_admin.ts'
import type { Reason } from '../../rules/errors.ts'
import type { MetricsText } from '../metrics/metrics-text.ts'

export interface ClockReading {
  /** The member's clock in Unix milliseconds, truncated to the second. Undefined without a `Date` header. */
  readonly memberMs: number | undefined
  /** The local time, in Unix milliseconds, at which the response headers arrived, `roundTripMs` after the request. */
  readonly localMs: number
  readonly roundTripMs: number
}

/** A member's own measurements of about the last minute. */
export interface RecentLoad {
  readonly diskSyncs: number
  /** Null if the member has not synced its WAL. */
  readonly diskP99Ms: number | null
  /** The share of the time in which the main thread was busy. */
  readonly eventLoopPercent: number
}

export interface MemberView {
  readonly member: Member
  /** The endpoint that was queried, or empty if none is known. */
  readonly endpoint: string
  /** Undefined if the member did not respond, in which case `trouble` has the reason. */
  readonly status: StatusResponse | undefined
  readonly trouble: string
  /** The row of the error table that `trouble` describes, if there is one. */
  readonly reason?: Reason | undefined
  /** The name of the peer that fetched `status`. It is set only if the member did not respond at `endpoint`. */
  readonly reportedBy?: string | undefined
  /** True if a peer is connected to the member, but got no report from it. */
  readonly isUnresponsive?: boolean
  /** Whether the member is connected to each of its peers, by peer ID. Undefined if it does not report that. */
  readonly links?: ReadonlyMap<bigint, boolean> | undefined
  /** The latency of the status call. */
  readonly roundTripMs: number
  /** Undefined if the metrics page is unavailable. */
  readonly metrics: MetricsText | undefined
  /** Undefined if the member does not report it. */
  readonly recent?: RecentLoad | undefined
  /** The member's clock, as read from its HTTP response. Undefined if there was no response. */
  readonly http: ClockReading | undefined
}

export type EndpointView = Pick<MemberView, 'endpoint' | 'status' | 'trouble'>

export interface ClusterView {
  /** Monotonic time. Only differences are meaningful. */
  readonly atMs: number
  readonly clusterId: bigint
  /** Sorted by name. */
  readonly members: readonly MemberView[]
  /** The endpoints that the observer was given. */
  readonly endpoints?: readonly EndpointView[]
  /** Undefined if the alarms could not be listed. */
  readonly alarms: readonly AlarmMember[] | undefined
  /** `succeeded` if any member served one. Undefined if no member was asked that may serve this observer. */
  readonly linearizableRead?: 'succeeded' | 'failed' | undefined
  /** True if the observer reaches no member at a client URL of its own, as behind a port-forward or a load balancer. */
  readonly reachesNoClientUrl?: boolean
  /** Set only in a multi-region cluster. */
  readonly regions?: readonly Region[] | undefined
}

/** A halted member cannot validate a new token. It then returns no status, but still votes. */
export function isResponding({ status, reason }: MemberView): boolean {
  return status !== undefined || reason === 'StateDamaged'
}

/** True if the observer can send further requests to the member's `endpoint`. */
export function isDirectlyReachable({ status, reportedBy }: MemberView): boolean {
  return status !== undefined && reportedBy === undefined
}

/** Falls back to the peer URL or id, because a member that has never started has no name. */
export function getMemberDisplayName({ name, peerUrls, id }: Member): string {
  return name !== '' ? name : (peerUrls[0] ?? id.toString(16))
}

/** Returns the leader reported by the most members, or 0n for none. */
export function findReportedLeader({ members, linearizableRead }: ClusterView): bigint {
  const votes = new Map<bigint, number>()
  for (const { status } of members) {
    if (status !== undefined) votes.set(status.leader, (votes.get(status.leader) ?? 0) + 1)
  }
  // The members without a leader are then a partitioned minority.
  if (linearizableRead === 'succeeded') votes.delete(0n)
  return [...votes].toSorted(([, a], [, b]) => b - a)[0]?.[0] ?? 0n
}
