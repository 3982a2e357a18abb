/** The data in one frame of `top`: values from one observation of the cluster, and rates from two. */
import { hexId } from '../../../base/bytes.ts'
import { AlarmTypeName } from '../../../generated/etcdserverpb/maintenance.ts'
import {
  type ClusterView,
  findReportedLeader,
  getMemberDisplayName,
  type MemberView,
} from '../../../operations/doctor/cluster-view.ts'
import { readRelease } from '../../../operations/doctor/member-metrics.ts'
import type { MetricsText } from '../../../operations/metrics/metrics-text.ts'

export interface MemberStats {
  readonly name: string
  readonly endpoint: string
  readonly role: 'leader' | 'follower' | 'learner' | 'unreachable'
  /** Set only in a multi-region cluster, from the metrics page. */
  readonly region?: string
  readonly speaker?: boolean
  readonly trouble: string
  /** The version of the etcd API. */
  readonly version: string
  /** Keelson's release. Undefined for etcd, and without a metrics page. */
  readonly release: string | undefined
  readonly term: number
  readonly index: number
  /** Entries that other members have and this member has not applied. Undefined if it is unreachable. */
  readonly lag: number | undefined
  readonly dbBytes: number
  readonly dbBytesInUse: number
  readonly quotaBytes: number
  /** The latency of the status call. */
  readonly roundTripMs: number
  /** The fields from here on are undefined without a metrics page. Rates are also undefined in the first frame. */
  readonly putsPerSecond: number | undefined
  readonly readsPerSecond: number | undefined
  /** The p99 WAL sync latency between the two observations. If there were no syncs, that of the last minute. */
  readonly fsyncMs: number | undefined
  readonly watchers: number | undefined
  readonly residentBytes: number | undefined
  /** As a percentage of one core. */
  readonly cpuPercent: number | undefined
}

export interface Frame {
  readonly clusterId: string
  readonly leader: string
  readonly term: number
  readonly revision: number
  readonly revisionsPerSecond: number | undefined
  readonly putsPerSecond: number | undefined
  readonly readsPerSecond: number | undefined
  readonly keys: number | undefined
  readonly watchers: number | undefined
  readonly pendingProposals: number | undefined
  /** Undefined if the alarms could not be listed. */
  readonly alarms: readonly string[] | undefined
  readonly members: readonly MemberStats[]
}

/** @param before an earlier observation of the same cluster; without it there are no rates */
export function buildFrame(now: ClusterView, before: ClusterView | undefined): Frame {
  const leader = findReportedLeader(now)
  const seconds = before === undefined ? 0 : (now.atMs - before.atMs) / 1000
  const highest = Math.max(0, ...now.members.map(({ status }) => status?.raftIndex ?? 0))
  const members = now.members.map((view) => {
    const earlier = before?.members.find(({ member }) => member.id === view.member.id)
    return computeMemberStats(view, earlier, { leader, seconds, highest })
  })
  const leaderView = now.members.find(({ member }) => member.id === leader)
  const revision = highestRevision(now)
  return {
    clusterId: hexId(now.clusterId),
    leader: leaderView === undefined ? '' : getMemberDisplayName(leaderView.member),
    term: Math.max(0, ...now.members.map(({ status }) => status?.raftTerm ?? 0)),
    revision,
    revisionsPerSecond:
      before === undefined || seconds <= 0 ? undefined : (revision - highestRevision(before)) / seconds,
    // Every member applies every put, but serves only its own reads.
    putsPerSecond: highestOf(members.map((each) => each.putsPerSecond)),
    readsPerSecond: sumOf(members.map((each) => each.readsPerSecond)),
    keys: highestOf(now.members.map(({ metrics }) => metrics?.sum('etcd_debugging_mvcc_keys_total'))),
    watchers: sumOf(members.map((each) => each.watchers)),
    pendingProposals: sumOf(now.members.map(({ metrics }) => metrics?.sum('etcd_server_proposals_pending'))),
    alarms: now.alarms?.map(({ memberId, alarm }) => {
      const view = now.members.find(({ member }) => member.id === memberId)
      return `${AlarmTypeName[alarm] ?? alarm} on ${view === undefined ? hexId(memberId) : getMemberDisplayName(view.member)}`
    }),
    members,
  }
}

interface FrameContext {
  readonly leader: bigint
  /** The time between the two observations, or 0 in the first frame. */
  readonly seconds: number
  /** The highest Raft index of any member. */
  readonly highest: number
}

function computeMemberStats(view: MemberView, before: MemberView | undefined, context: FrameContext): MemberStats {
  const { member, status, metrics } = view
  const rate = rateBetween(before?.metrics, metrics, context.seconds)
  const [regionSample] = metrics?.samples('keelson_craft_speaker_count') ?? []
  const cpu = rate('process_cpu_seconds_total')
  const fsync = 'etcd_disk_wal_fsync_duration_seconds'
  const fsyncSeconds = before?.metrics && metrics?.quantile(fsync, 0.99, before.metrics)
  return {
    name: getMemberDisplayName(member),
    endpoint: view.endpoint.replace(/^https?:\/\//, ''),
    role: getRole(view, context.leader),
    ...(regionSample && { region: regionSample.labels['region'] ?? '', speaker: regionSample.value === 1 }),
    trouble: view.trouble,
    version: status?.version ?? '',
    release: readRelease(view),
    term: status?.raftTerm ?? 0,
    index: status?.raftIndex ?? 0,
    lag: status && Math.max(0, context.highest - status.raftAppliedIndex),
    dbBytes: status?.dbSize ?? 0,
    dbBytesInUse: status?.dbSizeInUse ?? 0,
    quotaBytes: status?.dbSizeQuota ?? 0,
    roundTripMs: view.roundTripMs,
    putsPerSecond: rate('etcd_mvcc_put_total'),
    readsPerSecond: rate('etcd_mvcc_range_total'),
    fsyncMs: fsyncSeconds === undefined ? (view.recent?.diskP99Ms ?? undefined) : fsyncSeconds * 1000,
    watchers: metrics?.sum('etcd_debugging_mvcc_watcher_total'),
    residentBytes: metrics?.sum('process_resident_memory_bytes'),
    cpuPercent: cpu === undefined ? undefined : cpu * 100,
  }
}

function getRole({ member, status }: MemberView, leader: bigint): MemberStats['role'] {
  if (status === undefined) return 'unreachable'
  if (status.isLearner) return 'learner'
  return member.id === leader ? 'leader' : 'follower'
}

/** Returns a function that computes a counter's rate, or undefined if that is unknown, such as after a restart. */
function rateBetween(before: MetricsText | undefined, now: MetricsText | undefined, seconds: number) {
  return (name: string): number | undefined => {
    const from = before?.sum(name)
    const to = now?.sum(name)
    if (from === undefined || to === undefined || seconds <= 0 || to < from) return undefined
    return (to - from) / seconds
  }
}

function highestRevision({ members }: ClusterView): number {
  return Math.max(0, ...members.map(({ status }) => status?.header?.revision ?? 0))
}

function definedValues(values: readonly (number | undefined)[]): number[] {
  return values.filter((value) => value !== undefined)
}

function sumOf(values: readonly (number | undefined)[]): number | undefined {
  const all = definedValues(values)
  return all.length === 0 ? undefined : all.reduce((total, value) => total + value, 0)
}

function highestOf(values: readonly (number | undefined)[]): number | undefined {
  const all = definedValues(values)
  return all.length === 0 ? undefined : Math.max(...all)
}
