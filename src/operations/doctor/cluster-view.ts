/** The status of all members of a cluster at one moment, as observed by `keelsonctl` or a member's console. */
import { RequestError } from '../../base/errors.ts'
import type { Member } from '../../generated/etcdserverpb/cluster.ts'
import type { AlarmMember, StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import type { Region } from '../../generated/keelson/region_admin.ts'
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
  /** The latency of the status call. */
  readonly roundTripMs: number
  /** Undefined if the metrics page is unavailable. */
  readonly metrics: MetricsText | undefined
  /** Undefined if the member does not report it. */
  readonly recent?: RecentLoad | undefined
  /** The member's clock, as read from its HTTP response. Undefined if there was no response. */
  readonly http: ClockReading | undefined
}

export interface ClusterView {
  /** Monotonic time. Only differences are meaningful. */
  readonly atMs: number
  readonly clusterId: bigint
  /** Sorted by name. */
  readonly members: readonly MemberView[]
  /** Undefined if the alarms could not be listed. */
  readonly alarms: readonly AlarmMember[] | undefined
  /** Set only in a multi-region cluster. */
  readonly regions?: readonly Region[] | undefined
}

const haltedText = new RequestError('StateDamaged').message

/** A halted member cannot validate a new token. It then returns no status, but still votes. */
export function isResponding({ status, trouble }: MemberView): boolean {
  return status !== undefined || trouble.includes(haltedText)
}

/** Falls back to the peer URL or id, because a member that has never started has no name. */
export function getMemberDisplayName({ name, peerUrls, id }: Member): string {
  return name !== '' ? name : (peerUrls[0] ?? id.toString(16))
}

/** Returns the leader reported by the most members, or 0n for none. */
export function findReportedLeader({ members }: ClusterView): bigint {
  const votes = new Map<bigint, number>()
  for (const { status } of members) {
    if (status !== undefined) votes.set(status.leader, (votes.get(status.leader) ?? 0) + 1)
  }
  return [...votes].toSorted(([, a], [, b]) => b - a)[0]?.[0] ?? 0n
}
