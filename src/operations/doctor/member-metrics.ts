/** Reads what `doctor`, `top` and the console need from a member's metrics page. */

import { hexId } from '../../base/bytes.ts'
import type { MetricsText } from '../metrics/metrics-text.ts'
import type { MemberView, RecentLoad } from './cluster-view.ts'

/** All metrics that the checks read. Members send only these to the console. */
export const checkedMetrics = {
  memberInfo: 'keelson_member_info',
  leaderChanges: 'etcd_server_leader_changes_seen_total',
  recentLeaderChanges: 'keelson_recent_leader_changes_count',
  startTime: 'process_start_time_seconds',
  fsync: 'etcd_disk_wal_fsync_duration_seconds',
  memoryHeadroom: 'keelson_memory_headroom_ratio',
  noSpaceLimit: 'keelson_nospace_limit_info',
  autoDisarm: 'keelson_auto_disarm_nospace_enabled_count',
  compactToFit: 'keelson_compact_to_fit_enabled_count',
  currentValues: 'keelson_compact_to_fit_current_values_ratio',
  memoryWaiting: 'keelson_memory_waiting_requests_count',
  openFiles: 'process_open_fds',
  openFilesMax: 'process_max_fds',
  connections: 'keelson_connections_open_count',
  connectionsLimit: 'keelson_connections_limit_count',
  tlsSharedCa: 'keelson_tls_shared_ca_count',
  tlsUnusableUpdates: 'keelson_tls_unusable_updates_count',
  directoryMismatches: 'keelson_peer_directory_mismatches_count',
  stateDamaged: 'keelson_state_damaged_count',
  condition: 'keelson_member_condition_info',
  sick: 'keelson_member_sick_count',
  quorumRoundTrip: 'keelson_quorum_round_trip_seconds',
  leaderPriority: 'keelson_leader_priority_info',
  keptData: 'keelson_kept_data_count',
  keptDataBytes: 'keelson_kept_data_bytes',
  repairing: 'keelson_repair_in_progress_count',
  repairs: 'keelson_repairs_total',
  logRepairs: 'keelson_log_repairs_total',
  scrubCompleted: 'keelson_scrub_last_completed_timestamp_seconds',
} as const

export function hoursUp({ metrics, http }: MemberView): number | undefined {
  const start = metrics?.sum(checkedMetrics.startTime)
  if (start === undefined || http === undefined) return undefined
  return ((http.memberMs ?? http.localMs) / 1000 - start) / 3600
}

/** Returns undefined for etcd. */
export function readRecentLoad(metrics: MetricsText | undefined): RecentLoad | undefined {
  const diskSyncs = metrics?.sum('keelson_recent_wal_fsyncs_count')
  if (diskSyncs === undefined) return undefined
  return {
    diskSyncs,
    diskP99Ms: diskSyncs === 0 ? null : 1000 * (metrics?.sum('keelson_recent_wal_fsync_p99_seconds') ?? 0),
    eventLoopPercent: 100 * (metrics?.sum('keelson_recent_event_loop_utilization_ratio') ?? 0),
  }
}

/** Keelson's release, such as `0.3.0`. Undefined for etcd, and without a metrics page. */
export function readRelease({ metrics }: MemberView): string | undefined {
  return metrics?.samples(checkedMetrics.memberInfo)[0]?.labels['version']
}

/** False if the page is another member's, which a load balancer can cause. */
export function isOwnPage(metrics: MetricsText, memberId: bigint): boolean {
  return (
    memberId === 0n || metrics.samples('etcd_server_id').every(({ labels }) => labels['server_id'] === hexId(memberId))
  )
}

/** Whether a member is connected to each peer, by peer ID. etcd omits a peer that it has never been connected to. */
export function readPeerLinks(metrics: MetricsText): ReadonlyMap<bigint, boolean> {
  return new Map(
    metrics
      .samples('etcd_network_active_peers')
      .flatMap(({ labels: { Remote: id = '' }, value }) =>
        /^[0-9a-f]+$/.test(id) ? [[BigInt(`0x${id}`), value > 0] as const] : [],
      ),
  )
}
