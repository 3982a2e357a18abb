/**
 * Defines every metric. A module either updates the metric's cell (`metrics.walFsync.observe(seconds)`) or keeps a
 * plain number that `server` connects (`metrics.connect({ hasLeader: () => ... })`).
 *
 * Metrics that exist in etcd keep etcd's names, labels and buckets, because dashboards and alerts depend on them. That
 * includes names that break Prometheus conventions, such as a gauge ending in `_total`. Other metrics start with
 * `keelson_` and follow the conventions: `_total` for counters, and the unit last.
 */

export interface Row<Kind extends 'counter' | 'gauge' | 'histogram', Labels extends readonly string[]> {
  readonly kind: Kind
  readonly name: string
  readonly help: string
  readonly labels: Labels
  /** A histogram's upper bounds. Empty for other kinds. */
  readonly buckets: readonly number[]
}

export type MetricRow = Row<'counter' | 'gauge' | 'histogram', readonly string[]>
export type CounterRow<Labels extends readonly string[]> = Row<'counter', Labels>
export type GaugeRow<Labels extends readonly string[]> = Row<'gauge', Labels>
type HistogramRow<Labels extends readonly string[]> = Row<'histogram', Labels>

export function counter(name: string, help: string): CounterRow<readonly []>
export function counter<const L extends readonly string[]>(name: string, help: string, labels: L): CounterRow<L>
export function counter(name: string, help: string, labels: readonly string[] = []): CounterRow<readonly string[]> {
  return { kind: 'counter', name, help, labels, buckets: [] }
}

export function gauge(name: string, help: string): GaugeRow<readonly []>
export function gauge<const L extends readonly string[]>(name: string, help: string, labels: L): GaugeRow<L>
export function gauge(name: string, help: string, labels: readonly string[] = []): GaugeRow<readonly string[]> {
  return { kind: 'gauge', name, help, labels, buckets: [] }
}

type Buckets = readonly number[]
export function histogram(name: string, help: string, buckets: Buckets): HistogramRow<readonly []>
export function histogram<const L extends readonly string[]>(
  name: string,
  help: string,
  buckets: Buckets,
  labels: L,
): HistogramRow<L>
export function histogram(
  name: string,
  help: string,
  buckets: Buckets,
  labels: readonly string[] = [],
): HistogramRow<readonly string[]> {
  return { kind: 'histogram', name, help, labels, buckets }
}

/** Returns `count` bucket bounds, each twice the previous one. */
export function doublingBuckets(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => first * 2 ** i)
}

const diskSeconds = doublingBuckets(0.001, 14)
/** Buckets for one stage of a write: 50 us to 13 s. */
const stageSeconds = doublingBuckets(0.00005, 19)
const applySeconds = doublingBuckets(0.0001, 20)
const snapshotSeconds = doublingBuckets(0.1, 10)

const server = {
  hasLeader: gauge('etcd_server_has_leader', 'Whether this member has a leader: 1 or 0.'),
  isLeader: gauge('etcd_server_is_leader', 'Whether this member is the leader: 1 or 0.'),
  isLearner: gauge('etcd_server_is_learner', 'Whether this member is a learner: 1 or 0.'),
  leaderChanges: counter('etcd_server_leader_changes_seen_total', 'Leader changes seen by this member.'),
  heartbeatSendFailures: counter(
    'etcd_server_heartbeat_send_failures_total',
    'Heartbeats that this leader sent late, likely because its disk or CPU was overloaded.',
  ),
  proposalsCommitted: gauge('etcd_server_proposals_committed_total', 'Highest committed log index seen.'),
  proposalsApplied: gauge('etcd_server_proposals_applied_total', 'Highest applied log index.'),
  proposalsPending: gauge('etcd_server_proposals_pending', 'Proposals from this member that are waiting for a result.'),
  proposalsFailed: counter('etcd_server_proposals_failed_total', 'Proposals that failed or timed out.'),
  readIndexesFailed: counter(
    'etcd_server_read_indexes_failed_total',
    'Linearizable reads that failed to get a read index.',
  ),
  slowReadIndexes: counter(
    'etcd_server_slow_read_indexes_total',
    'Read index requests that were slow or had to be retried.',
  ),
  slowApply: counter(
    'etcd_server_slow_apply_total',
    'Requests that took longer than --warning-apply-duration to apply.',
  ),
  snapshotApplyInProgress: gauge(
    'etcd_server_snapshot_apply_in_progress_total',
    'Whether a received snapshot is being installed: 1 or 0.',
  ),
  learnerPromoteFailures: counter('etcd_server_learner_promote_failures', 'Failed learner promotions.', ['Reason']),
  learnerPromoteSuccesses: counter(
    'etcd_server_learner_promote_successes',
    'Learners promoted while this member was the leader.',
  ),
  quotaBackendBytes: gauge('etcd_server_quota_backend_bytes', 'Storage quota in bytes; negative if disabled.'),
  serverVersion: gauge('etcd_server_version', 'The etcd version whose API this member serves: always 1.', [
    'server_version',
  ]),
  serverGoVersion: gauge(
    'etcd_server_go_version',
    'The Node.js version of this member, under the metric name that etcd uses for Go: always 1.',
    ['server_go_version'],
  ),
  serverId: gauge('etcd_server_id', 'The ID of this member in hex: always 1.', ['server_id']),
  featureEnabled: gauge('etcd_server_feature_enabled', 'Whether a feature gate is enabled: 1 or 0.', ['name', 'stage']),
  clusterVersion: gauge('etcd_cluster_version', 'The cluster version: 1 for the current version.', ['cluster_version']),
  clientRequests: counter('etcd_server_client_requests_total', 'Client requests by type and client API version.', [
    'type',
    'client_api_version',
  ]),
  requestDuration: histogram(
    'etcd_server_request_duration_seconds',
    'Request latency, from arrival at the server to the result.',
    diskSeconds,
    ['type', 'success'],
  ),
  applyDuration: histogram('etcd_server_apply_duration_seconds', 'Time to apply one committed request.', applySeconds, [
    'version',
    'op',
    'success',
  ]),
  rangeDuration: histogram(
    'etcd_server_range_duration_seconds',
    'Read latency, from arrival to response.',
    applySeconds,
    ['success'],
  ),
  healthSuccess: counter('etcd_server_health_success', 'Health requests that reported healthy.'),
  healthFailures: counter('etcd_server_health_failures', 'Health requests that reported unhealthy.'),
  healthcheck: gauge('etcd_server_healthcheck', 'Last result of a health check: 1 or 0.', ['type', 'name']),
  healthchecks: counter('etcd_server_healthchecks_total', 'Health checks by result.', ['type', 'name', 'status']),
  leaseExpired: counter('etcd_debugging_server_lease_expired_total', 'Leases revoked because they expired.'),
  alarms: gauge('etcd_debugging_server_alarms', 'Active alarms: 1 for each.', ['server_id', 'alarm_type']),
  watchSendWatchStream: histogram(
    'etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds',
    'Time to send one batch of events to a watch stream.',
    diskSeconds,
  ),
  watchSendPerEvent: histogram(
    'etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds',
    'Time per event to send a batch to a watch stream.',
    diskSeconds,
  ),
  watchSendControl: histogram(
    'etcd_debugging_server_watch_send_loop_control_stream_duration_seconds',
    'Time to send one created, canceled or requested progress response.',
    diskSeconds,
  ),
  watchSendProgress: histogram(
    'etcd_debugging_server_watch_send_loop_progress_duration_seconds',
    'Time to send one periodic progress notification.',
    diskSeconds,
  ),
  authRevision: gauge('etcd_debugging_auth_revision', 'Current revision of the auth store.'),
}

const storage = {
  walFsync: histogram('etcd_disk_wal_fsync_duration_seconds', 'Latency of WAL fdatasync calls.', diskSeconds),
  walWrite: histogram(
    'etcd_disk_wal_write_duration_seconds',
    'Latency of WAL writes, including the sync, which is part of the same call.',
    diskSeconds,
  ),
  walWriteBytes: gauge('etcd_disk_wal_write_bytes_total', 'Bytes written to the WAL.'),
  backendCommit: histogram(
    'etcd_disk_backend_commit_duration_seconds',
    'Latency of writing applied state to the storage engine.',
    diskSeconds,
  ),
  backendRebalance: histogram(
    'etcd_debugging_disk_backend_commit_rebalance_duration_seconds',
    'Unused: measures a commit phase of bbolt, the storage engine of etcd.',
    diskSeconds,
  ),
  backendSpill: histogram(
    'etcd_debugging_disk_backend_commit_spill_duration_seconds',
    'Unused: measures a commit phase of bbolt, the storage engine of etcd.',
    diskSeconds,
  ),
  backendWrite: histogram(
    'etcd_debugging_disk_backend_commit_write_duration_seconds',
    'Latency of the write phase of a storage engine commit.',
    diskSeconds,
  ),
  backendDefrag: histogram(
    'etcd_disk_backend_defrag_duration_seconds',
    'Duration of one defragmentation.',
    doublingBuckets(0.1, 13),
  ),
  backendSnapshot: histogram(
    'etcd_disk_backend_snapshot_duration_seconds',
    'Time to read a snapshot from the storage engine.',
    doublingBuckets(0.01, 17),
  ),
  defragInflight: gauge('etcd_disk_defrag_inflight', 'Whether a defragmentation is running: 1 or 0.'),
  snapFsync: histogram('etcd_snap_fsync_duration_seconds', 'Latency of fsync for a snapshot marker.', diskSeconds),
  snapDbFsync: histogram(
    'etcd_snap_db_fsync_duration_seconds',
    'Latency of fsync for a received snapshot.',
    diskSeconds,
  ),
  snapDbSave: histogram(
    'etcd_snap_db_save_total_duration_seconds',
    'Time to save a received snapshot.',
    snapshotSeconds,
  ),
  snapMarshalling: histogram(
    'etcd_debugging_snap_save_marshalling_duration_seconds',
    'Time to encode a snapshot marker.',
    diskSeconds,
  ),
  snapSave: histogram(
    'etcd_debugging_snap_save_total_duration_seconds',
    'Time to save a snapshot marker.',
    diskSeconds,
  ),
  dbTotalSize: gauge('etcd_mvcc_db_total_size_in_bytes', 'Size of the storage engine on disk, in bytes.'),
  dbTotalSizeInUse: gauge(
    'etcd_mvcc_db_total_size_in_use_in_bytes',
    'Size of the live data in the storage engine, in bytes.',
  ),
  dbOpenReadTransactions: gauge('etcd_mvcc_db_open_read_transactions', 'Storage engine reads in progress.'),
  putTotal: counter('etcd_mvcc_put_total', 'Put operations, including those in transactions.'),
  deleteTotal: counter('etcd_mvcc_delete_total', 'Delete operations, each counted once.'),
  rangeTotal: counter('etcd_mvcc_range_total', 'Range operations, including internal ones.'),
  txnTotal: counter('etcd_mvcc_txn_total', 'Transactions with more than one operation.'),
  hashDuration: histogram(
    'etcd_mvcc_hash_duration_seconds',
    'Time to hash the whole storage engine.',
    doublingBuckets(0.01, 15),
  ),
  hashRevDuration: histogram(
    'etcd_mvcc_hash_rev_duration_seconds',
    'Time to hash the store at a revision.',
    doublingBuckets(0.01, 15),
  ),
  keysTotal: gauge('etcd_debugging_mvcc_keys_total', 'Live keys.'),
  currentRevision: gauge('etcd_debugging_mvcc_current_revision', 'The current revision.'),
  compactRevision: gauge(
    'etcd_debugging_mvcc_compact_revision',
    'Revision of the last compaction; -1 before the first.',
  ),
  totalPutSize: gauge(
    'etcd_debugging_mvcc_total_put_size_in_bytes',
    'Total size of all keys and values put, in bytes.',
  ),
  watchStreams: gauge('etcd_debugging_mvcc_watch_stream_total', 'Open watch streams.'),
  watchers: gauge('etcd_debugging_mvcc_watcher_total', 'Registered watchers.'),
  slowWatchers: gauge(
    'etcd_debugging_mvcc_slow_watcher_total',
    'Watchers that have fallen behind and are catching up from the store.',
  ),
  events: counter('etcd_debugging_mvcc_events_total', 'Events delivered to watchers.'),
  pendingEvents: gauge('etcd_debugging_mvcc_pending_events_total', 'Events waiting to be sent.'),
  indexCompactionPause: histogram(
    'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
    'Duration of one slice of key index compaction.',
    doublingBuckets(0.5, 14),
  ),
  dbCompactionPause: histogram(
    'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
    'Duration of one slice of deleting compacted rows.',
    doublingBuckets(1, 13),
  ),
  dbCompactionTotal: histogram(
    'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
    'Time to delete all rows of one compaction.',
    doublingBuckets(100, 14),
  ),
  dbCompactionLast: gauge('etcd_debugging_mvcc_db_compaction_last', 'Unix time of the last compaction, in seconds.'),
  dbCompactionKeys: counter('etcd_debugging_mvcc_db_compaction_keys_total', 'Rows deleted by compactions.'),
  leaseGranted: counter('etcd_debugging_lease_granted_total', 'Leases granted.'),
  leaseRevoked: counter('etcd_debugging_lease_revoked_total', 'Leases revoked, including expired leases.'),
  leaseRenewed: counter('etcd_debugging_lease_renewed_total', 'Lease renewals seen by this leader.'),
  leaseTtl: histogram('etcd_debugging_lease_ttl_total', 'TTLs of granted leases, in seconds.', doublingBuckets(1, 24)),
}

const network = {
  clientReceivedBytes: counter('etcd_network_client_grpc_received_bytes_total', 'Bytes received from gRPC clients.'),
  clientSentBytes: counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes sent to gRPC clients.'),
  streamFailures: counter('etcd_network_server_stream_failures_total', 'Client streams that failed.', ['Type', 'API']),
  knownPeers: gauge('etcd_network_known_peers', 'Known members: 1 for each current member, including this one.', [
    'Local',
    'Remote',
  ]),
  activePeers: gauge('etcd_network_active_peers', 'Whether both streams to a peer are open: 1 or 0.', [
    'Local',
    'Remote',
  ]),
  disconnectedPeers: counter('etcd_network_disconnected_peers_total', 'Number of times that a peer disconnected.', [
    'Local',
    'Remote',
  ]),
  peerSentBytes: counter('etcd_network_peer_sent_bytes_total', 'Bytes sent to a peer, including snapshots.', ['To']),
  peerReceivedBytes: counter(
    'etcd_network_peer_received_bytes_total',
    'Bytes received from a peer, including snapshots; From is 0 for unidentified senders.',
    ['From'],
  ),
  peerSentFailures: counter(
    'etcd_network_peer_sent_failures_total',
    'Failed connections to a peer, and messages dropped because the send queue was full.',
    ['To'],
  ),
  peerReceivedFailures: counter(
    'etcd_network_peer_received_failures_total',
    'Connections from a peer that sent corrupt data or timed out, and rejected requests.',
    ['From'],
  ),
  peerRoundTrip: histogram(
    'etcd_network_peer_round_trip_time_seconds',
    'Round-trip time of probes to a peer.',
    doublingBuckets(0.0001, 16),
    ['To'],
  ),
  snapshotSendSuccess: counter('etcd_network_snapshot_send_success', 'Snapshots sent to and installed by a peer.', [
    'To',
  ]),
  snapshotSendFailures: counter('etcd_network_snapshot_send_failures', 'Snapshots that could not be sent to a peer.', [
    'To',
  ]),
  snapshotSendInflights: gauge('etcd_network_snapshot_send_inflights_total', 'Snapshots being sent.', ['To']),
  snapshotSendDuration: histogram(
    'etcd_network_snapshot_send_total_duration_seconds',
    'Time to send a snapshot, until it is installed or abandoned.',
    snapshotSeconds,
    ['To'],
  ),
  snapshotReceiveSuccess: counter('etcd_network_snapshot_receive_success', 'Snapshots received and installed.', [
    'From',
  ]),
  snapshotReceiveFailures: counter(
    'etcd_network_snapshot_receive_failures',
    'Incoming snapshots that were interrupted or invalid.',
    ['From'],
  ),
  snapshotReceiveInflights: gauge('etcd_network_snapshot_receive_inflights_total', 'Snapshots being received.', [
    'From',
  ]),
  snapshotReceiveDuration: histogram(
    'etcd_network_snapshot_receive_total_duration_seconds',
    'Time to receive and install a snapshot.',
    snapshotSeconds,
    ['From'],
  ),
}

/** Metrics for etcd components that Keelson lacks. They are exported as 0 for tools that expect etcd's full list. */
export const absentMetrics = {
  storeExpires: counter('etcd_debugging_store_expires_total', 'Always 0: Keelson has no v2 store.'),
  storeWatchRequests: counter('etcd_debugging_store_watch_requests_total', 'Always 0: Keelson has no v2 store.'),
  storeWatchers: gauge('etcd_debugging_store_watchers', 'Always 0: Keelson has no v2 store.'),
  proxyCacheHits: gauge('etcd_grpc_proxy_cache_hits_total', 'Always 0: the Keelson proxy has no cache.'),
  proxyCacheKeys: gauge('etcd_grpc_proxy_cache_keys_total', 'Always 0: the Keelson proxy has no cache.'),
  proxyCacheMisses: gauge('etcd_grpc_proxy_cache_misses_total', 'Always 0: the Keelson proxy has no cache.'),
}

/** Updated by `keelson grpc-proxy`. Members export them as 0, as in etcd. */
const proxy = {
  proxyWatchersCoalescing: gauge(
    'etcd_grpc_proxy_watchers_coalescing_total',
    'Watchers of `keelson grpc-proxy` that share an upstream watch with another watcher.',
  ),
  proxyEventsCoalescing: counter(
    'etcd_grpc_proxy_events_coalescing_total',
    'Event batches that `keelson grpc-proxy` delivered from a shared upstream watch.',
  ),
}

const grpcLabels = ['grpc_type', 'grpc_service', 'grpc_method'] as const
const grpc = {
  grpcStarted: counter('grpc_server_started_total', 'RPCs started.', grpcLabels),
  grpcHandled: counter('grpc_server_handled_total', 'RPCs completed, by status code.', [...grpcLabels, 'grpc_code']),
  grpcReceived: counter('grpc_server_msg_received_total', 'Messages received from clients.', grpcLabels),
  grpcSent: counter('grpc_server_msg_sent_total', 'Messages sent to clients.', grpcLabels),
}

/** Exported only with `--metrics=extensive`. */
export const extensiveMetricTable = {
  grpcHandling: histogram(
    'grpc_server_handling_seconds',
    'RPC latency, from start to completion.',
    [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    grpcLabels,
  ),
}

const keelson = {
  queueDepth: gauge('keelson_queue_depth_count', 'Current depth of a bounded queue, in the unit of that queue.', [
    'queue',
  ]),
  queueLimit: gauge(
    'keelson_queue_limit_count',
    'Capacity of a bounded queue, beyond which its overflow policy applies.',
    ['queue'],
  ),
  queueFull: counter(
    'keelson_queue_full_total',
    'Number of times that a bounded queue was full and its overflow policy applied.',
    ['queue'],
  ),
  connections: gauge('keelson_connections_open_count', 'Open incoming connections.', ['kind']),
  connectionsLimit: gauge(
    'keelson_connections_limit_count',
    'Maximum number of incoming connections, derived from the open file limit.',
    ['kind'],
  ),
  connectionsRejected: counter(
    'keelson_connections_rejected_total',
    'Connections closed because the limit was reached.',
    ['kind'],
  ),
  memoryHeadroom: gauge(
    'keelson_memory_headroom_ratio',
    'Unused fraction of the memory budget for keys, revisions, leases and users. At 0 the member raises NOSPACE.',
  ),
  noSpaceLimit: gauge(
    'keelson_nospace_limit_info',
    'Always 1. For each NOSPACE alarm, the member and the limit that raised it: quota or memory.',
    ['server_id', 'limit'],
  ),
  autoDisarmEnabled: gauge(
    'keelson_auto_disarm_nospace_enabled_count',
    'Whether this member clears a NOSPACE alarm by itself after a compaction (--auto-disarm-nospace).',
  ),
  compactToFitEnabled: gauge(
    'keelson_compact_to_fit_enabled_count',
    'Whether --compact-to-fit applies to this store, so that history cannot stop writes.',
  ),
  compactToFitCompactions: counter(
    'keelson_compact_to_fit_compactions_total',
    'Compactions that this member has made as leader for --compact-to-fit, by the limit that was near: quota or memory.',
    ['limit'],
  ),
  compactToFitRevisions: counter(
    'keelson_compact_to_fit_removed_revisions_total',
    'Revisions that those compactions have made unreadable.',
  ),
  compactToFitCurrentValues: gauge(
    'keelson_compact_to_fit_current_values_ratio',
    'Fraction of the quota or the memory budget that no compaction can free. 0 except on a leader that is close to a compaction to fit: from 80% of the quota, and from 80% of the memory budget or earlier.',
  ),
  memoryDataBytes: gauge('keelson_memory_data_bytes', 'Estimated memory used by keys, revisions, leases and users.'),
  memoryLimitBytes: gauge('keelson_memory_limit_bytes', 'Memory limit from which the member sizes its pools.'),
  memoryPoolBytes: gauge('keelson_memory_pool_bytes', 'Memory held for each use.', ['pool']),
  memoryPoolLimitBytes: gauge(
    'keelson_memory_pool_limit_bytes',
    'Memory set aside for each use. Requests, uploads, responses and large reads share theirs and may borrow more, up to the limit of the transfers queue. The value cache may borrow free memory.',
    ['pool'],
  ),
  memoryWaiting: gauge('keelson_memory_waiting_requests_count', 'Requests and streams that are waiting for memory.'),
  valueCacheBytes: gauge('keelson_value_cache_bytes', 'Size of the value cache, in bytes.'),
  valueCacheHits: counter('keelson_value_cache_hits_total', 'Values served from the cache.'),
  valueCacheMisses: counter('keelson_value_cache_misses_total', 'Values read from the storage engine.'),
  writeBehindBytes: gauge('keelson_write_behind_bytes', 'Bytes applied but not yet written to the storage engine.'),
  engineFlushedIndex: gauge('keelson_engine_flushed_index', 'Highest log index written to the storage engine.'),
  engineSyncedIndex: gauge('keelson_engine_synced_index', 'Highest log index that is durable in the storage engine.'),
  peerDroppedMessages: counter(
    'keelson_peer_dropped_messages_total',
    'Messages to a peer dropped because the queue was full or connecting took too long; Raft resends them.',
    ['To'],
  ),
  memberInfo: gauge('keelson_member_info', 'Identity of this member: always 1.', [
    'cluster_id',
    'member_id',
    'name',
    'version',
  ]),
  certificateNotBefore: gauge(
    'keelson_tls_certificate_not_before_seconds',
    'Unix time from which a certificate presented by this member is valid.',
    ['file'],
  ),
  certificateNotAfter: gauge(
    'keelson_tls_certificate_not_after_seconds',
    'Unix time at which a certificate presented by this member expires.',
    ['file'],
  ),
  tlsUnusableUpdates: gauge(
    'keelson_tls_unusable_updates_count',
    'Sets of TLS files (client, peer) with a changed certificate, key, CA or revocation list that cannot be used. The previous files stay in effect.',
  ),
  tlsSharedCa: gauge(
    'keelson_tls_shared_ca_count',
    'Whether the peer port accepts every certificate from a CA that the client port also uses.',
  ),
  directoryMismatches: gauge(
    'keelson_peer_directory_mismatches_count',
    'Running peers that this member rejects, because one of the two is on the wrong data directory.',
  ),
  raftTerm: gauge('keelson_raft_term', 'The Raft term of this member.'),
  raftElections: counter('keelson_raft_elections_total', 'Elections started by this member, excluding pre-votes.'),
  raftFirstIndex: gauge('keelson_raft_log_first_index', 'Index of the first Raft log entry held in memory.'),
  raftLastIndex: gauge('keelson_raft_log_last_index', 'Index of the last Raft log entry, committed or not.'),
  stateDamaged: gauge(
    'keelson_state_damaged_count',
    'Whether this member has found damage in its state that is not yet repaired: 1 or 0.',
  ),
  repairInProgress: gauge(
    'keelson_repair_in_progress_count',
    "Whether this member is replacing its damaged state with a peer's: 1 or 0.",
  ),
  repairs: counter('keelson_repairs_total', 'Completed repairs of this data directory. A restart does not reset it.'),
  memberCondition: gauge(
    'keelson_member_condition_info',
    "Always 1. The label is the member's worst condition, such as healthy, damaged, halted, stateless or disputed.",
    ['condition'],
  ),
  memberSick: gauge(
    'keelson_member_sick_count',
    'Whether this member is stalled, cutOff, isolated or slow, by cause (disk, link or cpu): 1 or 0.',
    ['condition', 'cause'],
  ),
  quorumRoundTrip: gauge(
    'keelson_quorum_round_trip_seconds',
    'Recent round-trip time to the nearest quorum, or 0 without one.',
  ),
  leaderPriority: gauge('keelson_leader_priority_info', "Always 1. The label is this member's leader priority.", [
    'priority',
  ]),
  leaderTransfers: counter(
    'keelson_leader_transfers_total',
    'Times that this member has given up the leadership, by reason: slow, overloaded or preference.',
    ['reason'],
  ),
  keptData: gauge(
    'keelson_kept_data_count',
    'Directories that may hold the only copy of some writes: replaced states (state) and former members (member).',
    ['kind'],
  ),
  keptDataBytes: gauge('keelson_kept_data_bytes', 'Size of the kept data, which only an operator deletes, in bytes.', [
    'kind',
  ]),
  diskSilence: gauge(
    'keelson_disk_silence_seconds',
    'Time since the disk last completed an operation, while operations are pending.',
  ),
  raftQueueWait: histogram(
    'keelson_raft_queue_duration_seconds',
    'Time that the oldest proposal of a batch waited before reaching the Raft core.',
    stageSeconds,
  ),
  raftAppend: histogram(
    'keelson_raft_append_duration_seconds',
    'Time for entries to get from the Raft core to the local disk, including waiting for the previous write.',
    stageSeconds,
  ),
  raftCommit: histogram(
    'keelson_raft_commit_duration_seconds',
    'Time on the leader for a batch of local or forwarded proposals to get from the Raft core to a quorum.',
    stageSeconds,
  ),
  raftApply: histogram(
    'keelson_raft_apply_duration_seconds',
    'Time to apply one batch of committed entries.',
    stageSeconds,
  ),
  raftPeerLag: gauge(
    'keelson_raft_peer_lag_entries',
    'Number of log entries by which a peer lags behind this leader.',
    ['To'],
  ),
  raftPeerInflight: gauge(
    'keelson_raft_peer_inflight_count',
    'Unacknowledged append messages from this leader to a peer.',
    ['To'],
  ),
  raftPeerState: gauge(
    'keelson_raft_peer_state_info',
    'Replication state of a peer on this leader (probe, replicate or snapshot): 1 for the current state.',
    ['To', 'state'],
  ),
  proposalRetries: counter('keelson_proposal_retries_total', 'Proposals from this member that were sent again.'),
  proposalCopiesSkipped: counter(
    'keelson_proposal_copies_skipped_total',
    'Log entries skipped because their proposal was already applied or was abandoned.',
  ),
  earlyCommitEnabled: gauge('keelson_early_commit_enabled', 'Whether this member runs with early commit: 1 or 0.'),
  earlyCommits: counter(
    'keelson_early_commits_total',
    'Entries that this member committed as a follower, before the leader reported the commit. Not counted with C-Raft.',
  ),
  directReads: counter(
    'keelson_direct_read_rounds_total',
    'Rounds of linearizable reads that this member confirmed itself as a follower.',
  ),
  fastOpen: gauge('keelson_fast_open', 'Whether the fast path is open on this member: 1 or 0.'),
  fastClosed: counter('keelson_fast_closed_total', 'Number of times that this leader closed the fast path.', [
    'reason',
  ]),
  fastProposals: counter(
    'keelson_fast_proposals_total',
    'Proposals from this follower with the fast path enabled, by result: fast, classic, lost_slot, or dropped on a term change.',
    ['result'],
  ),
  fastVotes: counter(
    'keelson_fast_votes_total',
    'Fast vote requests received, by result: cast, repeated, occupied or not_ready.',
    ['result'],
  ),
  fastCommits: counter(
    'keelson_fast_commits_total',
    'Entries that this leader committed by the votes of the fast path.',
  ),
  fastCommit: histogram(
    'keelson_fast_commit_seconds',
    'Time from the arrival of a fast proposal at this leader to its commit.',
    stageSeconds,
  ),
  fastSlots: gauge('keelson_fast_slots', 'Uncommitted fast proposals that this member holds outside its log.'),
  fastRecovered: counter(
    'keelson_fast_recovered_total',
    'Entries recovered from slots when this member was elected, by kind: decided or voted.',
    ['kind'],
  ),
  fastEvidenceKept: counter(
    'keelson_fast_evidence_kept_total',
    'Fast entries that moved into slots when the log was truncated.',
  ),
  snapshotSentBytes: gauge(
    'keelson_snapshot_sent_bytes',
    'Bytes sent of the current or most recent snapshot to a peer.',
    ['To'],
  ),
  snapshotReceivedBytes: gauge(
    'keelson_snapshot_received_bytes',
    'Bytes received of the current or most recent snapshot from a peer.',
    ['From'],
  ),
  rocksdbLevelFiles: gauge('keelson_rocksdb_level_files_count', 'Number of files in a RocksDB level.', ['level']),
  rocksdbLevelBytes: gauge('keelson_rocksdb_level_bytes', 'Total size of the files in a RocksDB level, in bytes.', [
    'level',
  ]),
  rocksdbCompactions: counter('keelson_rocksdb_compactions_total', 'RocksDB compactions and flushes.'),
  rocksdbCompactionSeconds: counter(
    'keelson_rocksdb_compaction_seconds_total',
    'Time spent in RocksDB compactions and flushes.',
  ),
  rocksdbRunningCompactions: gauge('keelson_rocksdb_running_compactions_count', 'RocksDB compactions in progress.'),
  rocksdbRunningFlushes: gauge('keelson_rocksdb_running_flushes_count', 'RocksDB flushes in progress.'),
  rocksdbPendingCompaction: gauge(
    'keelson_rocksdb_pending_compaction_bytes',
    'Estimated bytes that RocksDB must rewrite to bring all levels to their target size.',
  ),
  rocksdbStalls: counter('keelson_rocksdb_stalls_total', 'Number of times that RocksDB slowed or stopped writes.'),
  rocksdbWriteStopped: gauge('keelson_rocksdb_write_stopped_count', 'Whether RocksDB has stopped writes: 1 or 0.'),
  rocksdbDelayedRate: gauge(
    'keelson_rocksdb_delayed_write_rate_bytes',
    'Write throughput to which RocksDB is throttled, in bytes per second; 0 if not throttled.',
  ),
  rocksdbMemTables: gauge('keelson_rocksdb_mem_tables_bytes', 'Size of the unflushed RocksDB memtables, in bytes.'),
  rocksdbImmutableMemTables: gauge(
    'keelson_rocksdb_immutable_mem_tables_count',
    'Immutable RocksDB memtables waiting to be flushed.',
  ),
  rocksdbBlockCache: gauge('keelson_rocksdb_block_cache_bytes', 'Size of the RocksDB block cache, in bytes.'),
  scrubCompleted: gauge(
    'keelson_scrub_last_completed_timestamp_seconds',
    'Unix time at which the last complete scrub of the current state finished; 0 if there was none.',
  ),
  scrubVerified: counter(
    'keelson_scrub_verified_bytes_total',
    'Size of the files that scrubs have verified, in bytes.',
  ),
  logRepairs: counter(
    'keelson_log_repairs_total',
    "Damaged files of the Raft log or of RocksDB's log that the running member has replaced.",
  ),
  eventLoopActive: counter(
    'keelson_event_loop_active_seconds_total',
    'Time for which the event loop was busy; the rate of this counter is the utilization.',
  ),
  recentEventLoop: gauge(
    'keelson_recent_event_loop_utilization_ratio',
    'Fraction of the last minute for which the event loop was busy. For tools that scrape once, such as keelsonctl doctor.',
  ),
  recentLeaderChanges: gauge(
    'keelson_recent_leader_changes_count',
    'Leader changes seen by this member in the last hour.',
  ),
  recentFsyncs: gauge('keelson_recent_wal_fsyncs_count', 'WAL fdatasync calls in the last minute.'),
  recentFsyncP99: gauge(
    'keelson_recent_wal_fsync_p99_seconds',
    'The p99 latency of the WAL fdatasync calls in the last minute; 0 if there were none.',
  ),
  walSegments: gauge('keelson_wal_segments_count', 'Number of WAL segment files.'),
  walEntriesPerSync: histogram('keelson_wal_batch_entries', 'Entries written per fdatasync.', doublingBuckets(1, 14)),
  applyEntriesPerBatch: histogram('keelson_apply_batch_entries', 'Entries applied per batch.', doublingBuckets(1, 14)),
}

/** These have series only on members with `--enable-c-raft`. */
// biome-ignore format: a table
const regions = {
  craftSpeaker: gauge('keelson_craft_speaker_count', 'Whether this member is the region leader (speaker): 1 or 0.', ['region']),
  craftTerm: gauge('keelson_craft_term_count', 'Raft term of the local and global groups.', ['region', 'tier']),
  craftCommit: gauge('keelson_craft_committed_entries', 'Commit index of the local and global logs.', ['region', 'tier']),
  craftOutboxEntries: gauge('keelson_craft_outbox_entries', 'Writes waiting to be batched on the region leader.', ['region']),
  craftOutboxBytes: gauge('keelson_craft_outbox_bytes', 'Bytes of writes waiting to be batched on the region leader.', ['region']),
  craftBatchEntries: histogram('keelson_craft_batch_entries', 'Writes per batch proposed by the region.', doublingBuckets(1, 11), ['region']),
  craftLocalCommit: histogram('keelson_craft_local_commit_seconds', 'Time from a write by the region leader (global entries, term or vote) until a majority of its region has stored it.', doublingBuckets(0.0005, 14), ['region']),
  craftReadConfirm: histogram('keelson_craft_read_confirm_seconds', 'Time for the region to confirm its leader for a read.', doublingBuckets(0.0005, 14), ['region']),
  craftSentBytes: counter('keelson_craft_sent_bytes_total', 'Bytes of Raft messages sent to other regions.', ['region']),
  craftRefused: counter('keelson_craft_refused_messages_total', 'Messages rejected because they were malformed or came from a member with a different topology.', ['region']),
  craftRegionUp: gauge('keelson_craft_region_up_count', 'Whether a message from the leader of that region arrived within the global election timeout: 1 or 0.', ['peer_region']),
  craftRegionLag: gauge('keelson_craft_region_lag_entries', 'Entries committed here beyond the index that the other region last reported.', ['peer_region']),
}

/** These have series only while the cluster follows, feeds or guards another cluster. */
// biome-ignore format: a table
const replica = {
  replicaPhase: gauge('keelson_replica_phase_info', 'Phase of a cluster that has a remote cluster (following, fencing, primary, feeding, demoting or diverged), or feed_stopped after a feed has failed: 1 for the current phase.', ['phase']),
  replicaRemoteUp: gauge('keelson_replica_remote_up_count', 'Whether this leader can use the remote cluster (source, target or former_source): 1 or 0.', ['remote']),
  replicaLag: gauge('keelson_replica_lag_seconds', 'Time by which the copy is behind the primary, on the leader.', ['remote']),
  replicaLagRevisions: gauge('keelson_replica_lag_revisions_count', 'Revisions by which the copy is behind the primary as of the last contact, on the leader.', ['remote']),
  replicaClients: gauge('keelson_replica_source_clients_count', 'Use of the source by other clients when this leader last counted, by kind: watch_streams, keep_alive_streams or ranges.', ['kind']),
  replicaLostRevisions: gauge('keelson_replica_lost_revisions_count', 'Revisions that the former source has beyond the promoted revision, on the leader.', ['remote']),
}

// biome-ignore format: a table
const activity = {
  topClientRequests: gauge('keelson_top_client_requests_count', "Requests in the last 10 seconds, by kind (read or write), for this member's 10 heaviest clients.", ['client', 'kind']),
  topClientBytes: gauge('keelson_top_client_traffic_bytes', "Bytes of requests, responses and events in the last 10 seconds, for this member's 10 heaviest clients.", ['client', 'kind']),
  topClientScanned: gauge('keelson_top_client_scanned_keys_count', "Keys that the ranges of the last 10 seconds visited, for this member's 10 heaviest clients.", ['client', 'kind']),
  topClientWait: gauge('keelson_top_client_wait_seconds', "Total time that the requests of the last 10 seconds waited for responses, for this member's 10 heaviest clients.", ['client', 'kind']),
  topClientConnections: gauge('keelson_top_client_connections_count', "Open connections of this member's 10 heaviest clients.", ['client']),
  topClientWatchers: gauge('keelson_top_client_watchers_count', "Watchers of this member's 10 heaviest clients.", ['client']),
  auditLines: counter('keelson_audit_written_lines_total', 'Lines written to the audit log.'),
  auditDropped: counter('keelson_audit_dropped_lines_total', 'Audit lines dropped because the output was slow or failing.'),
  auditRejected: counter('keelson_audit_rejected_requests_total', 'Requests rejected because the audit log was slow or failing, with --audit-log-on-failure=reject.'),
  auditQueueBytes: gauge('keelson_audit_queue_bytes', 'Audit lines that wait to be written. The limit is 16 MiB.'),
  auditFailing: gauge('keelson_audit_failing_count', 'Whether the last write to the audit log failed: 1 or 0.'),
}

/** These have one series for each quota. */
// biome-ignore format: a table
const quotas = {
  quotaUsedBytes: gauge('keelson_quota_used_bytes', 'Size of the current keys and values under a prefix that has a quota.', ['prefix']),
  quotaLimitBytes: gauge('keelson_quota_limit_bytes', 'Limit on the size of the current keys and values under a prefix.', ['prefix']),
  quotaUsedKeys: gauge('keelson_quota_used_keys_count', 'Current keys under a prefix that has a quota.', ['prefix']),
  quotaLimitKeys: gauge('keelson_quota_limit_keys_count', 'Limit on the number of current keys under a prefix.', ['prefix']),
  quotaWrittenBytes: counter('keelson_quota_written_bytes_total', 'Bytes put through all members under a prefix that has a write rate limit.', ['prefix']),
  quotaLimitRate: gauge('keelson_quota_write_rate_limit_bytes', 'Limit on the bytes put each second under a prefix, through all members.', ['prefix']),
  quotaRejections: counter('keelson_quota_rejections_total', "Writes of this member's clients that a quota rejected, by limit: bytes, keys or rate.", ['prefix', 'limit']),
}

/** All metrics, keyed by the name used in code. */
export const metricTable = {
  ...server,
  ...storage,
  ...network,
  ...absentMetrics,
  ...proxy,
  ...grpc,
  ...keelson,
  ...activity,
  ...regions,
  ...replica,
  ...quotas,
}

/** The metrics that `keelson grpc-proxy` exports. */
export const proxyMetricTable = { ...proxy, ...grpc, tlsUnusableUpdates: keelson.tlsUnusableUpdates }
