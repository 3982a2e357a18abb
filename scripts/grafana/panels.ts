/**
 * The dashboard's panels, ordered from top to bottom as an on-call engineer needs them: the overview, members, client
 * requests, the heaviest clients, write latency, peer traffic, storage and process. The rows of optional features follow, collapsed.
 *
 * `queries` holds pairs of a PromQL expression and its legend. `queries.ts` expands selectors such as `$members`, and gives a
 * query whose legend has `{{member}}` one series for each member. Such a query must keep the labels of `target`.
 */
import { membersAndRoles, overview } from './overview.ts'
import { cluster, nameByTarget, ofActiveController, ofComponent, p99, rate, target } from './queries.ts'
import type { Panel, Row } from './types.ts'

const yesNo = { 0: { text: 'no', color: 'transparent' }, 1: { text: 'yes', color: 'blue' } }

/** @param metric a total of the last ten seconds */
function heaviestClients(title: string, metric: string, unit: string): Panel {
  return {
    title,
    unit,
    text: 'One heavy client also slows the disks and the other clients. `keelsonctl doctor` names it and its prefix, and `keelsonctl clients` shows more. With authentication, only the port of `--listen-metrics-urls` has these metrics.',
    queries: [[`topk(5, sum by (client, kind) (${metric}{$members}) > 0) / 10`, '{{client}} {{kind}}s']],
  }
}

export const rows: readonly Row[] = [
  overview,
  membersAndRoles,
  {
    title: 'Client requests',
    panels: [
      {
        title: 'Requests',
        unit: 'reqps',
        queries: [
          ['sum by (grpc_method) (rate(grpc_server_handled_total{$members}[$__rate_interval])) > 0', '{{grpc_method}}'],
        ],
      },
      {
        title: 'Request latency',
        unit: 's',
        queries: [
          [
            'histogram_quantile(0.5, sum by (le, type) (rate(etcd_server_request_duration_seconds_bucket{$members}[$__rate_interval])))',
            '{{type}} p50',
          ],
          [
            'histogram_quantile(0.99, sum by (le, type) (rate(etcd_server_request_duration_seconds_bucket{$members}[$__rate_interval])))',
            '{{type}} p99',
          ],
        ],
      },
      {
        title: 'Errors',
        unit: 'reqps',
        queries: [
          [
            'sum by (grpc_code) (rate(grpc_server_handled_total{$members,grpc_code!="OK"}[$__rate_interval])) > 0',
            '{{grpc_code}}',
          ],
        ],
      },
      {
        title: 'Watches and streams',
        queries: [
          ['etcd_debugging_mvcc_watcher_total{$members}', '{{member}} watchers'],
          ['etcd_debugging_mvcc_watch_stream_total{$members}', '{{member}} streams'],
          ['etcd_debugging_mvcc_slow_watcher_total{$members}', '{{member}} slow watchers'],
        ],
      },
      {
        title: 'Watch events',
        queries: [
          [rate('etcd_debugging_mvcc_events_total'), '{{member}}'],
          ['etcd_debugging_mvcc_pending_events_total{$members}', '{{member}} waiting'],
        ],
      },
      {
        title: 'Leases',
        text: 'Leases granted, renewed (on the leader) and expired per second.',
        queries: [
          [rate('etcd_debugging_lease_granted_total'), '{{member}} granted'],
          [rate('etcd_debugging_lease_renewed_total'), '{{member}} renewed'],
          [rate('etcd_debugging_server_lease_expired_total'), '{{member}} expired'],
        ],
      },
      {
        title: 'Client traffic',
        unit: 'Bps',
        queries: [
          [rate('etcd_network_client_grpc_received_bytes_total'), '{{member}} in'],
          [rate('etcd_network_client_grpc_sent_bytes_total'), '{{member}} out'],
        ],
      },
    ],
  },
  {
    title: 'Heaviest clients',
    panels: [
      heaviestClients('Requests by client', 'keelson_top_client_requests_count', 'reqps'),
      heaviestClients('Bytes by client', 'keelson_top_client_traffic_bytes', 'Bps'),
      heaviestClients('Scanned keys by client', 'keelson_top_client_scanned_keys_count', 'cps'),
    ],
  },
  {
    title: 'Write latency',
    panels: [
      {
        title: 'Write stages on the leader, p99',
        unit: 's',
        stacked: true,
        w: 12,
        text: 'Queue, commit and apply run in sequence. The leader appends in parallel with the followers, during commit.',
        queries: [
          [p99('keelson_raft_queue_duration_seconds', cluster), 'queue'],
          [p99('keelson_raft_commit_duration_seconds', cluster), 'commit'],
          [p99('keelson_raft_apply_duration_seconds', cluster), 'apply'],
        ],
      },
      {
        title: 'Disks, p99',
        unit: 's',
        w: 12,
        queries: [
          [p99('keelson_raft_append_duration_seconds'), '{{member}} append'],
          [p99('etcd_disk_wal_fsync_duration_seconds'), '{{member}} WAL fsync'],
          [p99('etcd_disk_backend_commit_duration_seconds'), '{{member}} engine write'],
        ],
      },
      {
        title: 'Proposals',
        unit: 'ops',
        queries: [
          [rate('etcd_server_proposals_committed_total'), '{{member}} committed'],
          [rate('keelson_early_commits_total'), '{{member}} committed early'],
          [rate('etcd_server_proposals_applied_total'), '{{member}} applied'],
          [rate('etcd_server_proposals_failed_total'), '{{member}} failed'],
        ],
      },
      { title: 'Proposals waiting', queries: [['etcd_server_proposals_pending{$members}', '{{member}}']] },
      {
        title: 'Entries per batch',
        text: 'Mean number of entries per WAL sync and per apply.',
        queries: [
          [`${rate('keelson_wal_batch_entries_sum')} / ${rate('keelson_wal_batch_entries_count')}`, '{{member}} log'],
          [
            `${rate('keelson_apply_batch_entries_sum')} / ${rate('keelson_apply_batch_entries_count')}`,
            '{{member}} apply',
          ],
        ],
      },
    ],
  },
  {
    title: 'Peer traffic',
    panels: [
      {
        title: 'Round trip, p99',
        unit: 's',
        queries: [[p99('etcd_network_peer_round_trip_time_seconds', `${target}, To`), '{{member}} to {{To}}']],
      },
      {
        title: 'Replication lag',
        unit: 'short',
        text: 'Entries that a member is missing, according to the leader.',
        queries: [['keelson_raft_peer_lag_entries{$members}', '{{To}}']],
      },
      { title: 'In-flight appends', queries: [['keelson_raft_peer_inflight_count{$members}', 'to {{To}}']] },
      {
        title: 'Failures',
        queries: [
          [rate('etcd_network_peer_sent_failures_total'), '{{member}} to {{To}}'],
          [`sum by (${target}, To) (${rate('keelson_peer_dropped_messages_total')})`, '{{member}} to {{To}}, dropped'],
        ],
      },
      {
        title: 'Traffic',
        unit: 'Bps',
        queries: [[rate('etcd_network_peer_sent_bytes_total'), '{{member}} to {{To}}']],
      },
      {
        title: 'Snapshot transfers',
        unit: 'bytes',
        text: 'Bytes sent and received of the latest snapshot. The slope is the throughput.',
        queries: [
          ['keelson_snapshot_sent_bytes{$members}', '{{member}} to {{To}}'],
          ['keelson_snapshot_received_bytes{$members}', '{{member}} from {{From}}'],
        ],
      },
      {
        title: 'Term and elections',
        queries: [
          ['keelson_raft_term{$members}', '{{member}} term'],
          [
            `sum by (${target}) (increase(keelson_raft_elections_total{$members}[$__rate_interval]))`,
            '{{member}} elections',
          ],
        ],
      },
    ],
  },
  {
    title: 'Storage',
    panels: [
      {
        title: 'Size',
        unit: 'bytes',
        queries: [
          ['etcd_mvcc_db_total_size_in_bytes{$members}', '{{member}} on disk'],
          ['etcd_mvcc_db_total_size_in_use_in_bytes{$members}', '{{member}} in use'],
          ['min(etcd_server_quota_backend_bytes{$members} > 0)', 'quota'],
        ],
      },
      {
        title: 'Memory budget',
        unit: 'percentunit',
        text: 'The share that keys, revisions, leases and users take. Writes stop at 100%.',
        queries: [['1 - keelson_memory_headroom_ratio{$members}', '{{member}}']],
      },
      {
        title: 'Keys and revisions',
        queries: [
          ['max by (job) (etcd_debugging_mvcc_keys_total{$members})', 'keys'],
          [
            'max by (job) (etcd_debugging_mvcc_current_revision{$members} - (etcd_debugging_mvcc_compact_revision{$members} > 0))',
            'revisions kept',
          ],
        ],
      },
      {
        title: 'RocksDB levels',
        unit: 'bytes',
        stacked: true,
        queries: [['sum by (level) (keelson_rocksdb_level_bytes{$members})', 'level {{level}}']],
      },
      {
        title: 'RocksDB compaction',
        text: 'Fraction of time spent compacting.',
        unit: 'percentunit',
        queries: [[rate('keelson_rocksdb_compaction_seconds_total'), '{{member}}']],
      },
      {
        title: 'Pending compaction bytes',
        unit: 'bytes',
        queries: [['keelson_rocksdb_pending_compaction_bytes{$members}', '{{member}}']],
      },
      {
        title: 'Stalls',
        queries: [
          ['increase(keelson_rocksdb_stalls_total{$members}[$__rate_interval])', '{{member}}'],
          ['keelson_rocksdb_write_stopped_count{$members}', '{{member}} stopped'],
        ],
      },
      {
        title: 'Write-behind buffer',
        unit: 'bytes',
        queries: [['keelson_write_behind_bytes{$members}', '{{member}}']],
      },
      { title: 'Compacted rows', queries: [[rate('etcd_debugging_mvcc_db_compaction_keys_total'), '{{member}}']] },
      {
        title: 'Value cache hit ratio',
        unit: 'percentunit',
        queries: [
          [
            `${rate('keelson_value_cache_hits_total')} / (${rate('keelson_value_cache_hits_total')} + ${rate('keelson_value_cache_misses_total')})`,
            '{{member}}',
          ],
        ],
      },
      {
        title: 'Defragmentation',
        mappings: yesNo,
        type: 'state-timeline',
        queries: [['etcd_disk_defrag_inflight{$members}', '{{member}}']],
      },
      { title: 'WAL segments', queries: [['keelson_wal_segments_count{$members}', '{{member}}']] },
    ],
  },
  {
    title: 'Process',
    panels: [
      {
        title: 'Event loop lag, p99',
        unit: 's',
        queries: [['nodejs_eventloop_lag_p99_seconds{$members}', '{{member}}']],
      },
      {
        title: 'Event loop utilization',
        unit: 'percentunit',
        queries: [[rate('keelson_event_loop_active_seconds_total'), '{{member}}']],
      },
      { title: 'CPU', unit: 'percentunit', queries: [[rate('process_cpu_seconds_total'), '{{member}}']] },
      {
        title: 'Memory',
        unit: 'bytes',
        queries: [
          ['process_resident_memory_bytes{$members}', '{{member}} resident'],
          ['nodejs_heap_size_used_bytes{$members}', '{{member}} heap'],
          ['nodejs_external_memory_bytes{$members}', '{{member}} external'],
          ['keelson_value_cache_bytes{$members}', '{{member}} values'],
        ],
      },
      {
        title: 'Garbage collection',
        unit: 'percentunit',
        text: 'Fraction of time spent in garbage collection.',
        queries: [[rate('nodejs_gc_duration_seconds_sum'), '{{member}} {{kind}}']],
      },
      { title: 'File descriptors', queries: [['os_fd_used{$members}', '{{member}}']] },
      {
        title: 'Queue utilization',
        unit: 'percentunit',
        queries: [
          ['keelson_queue_depth_count{$members} / (keelson_queue_limit_count{$members} > 0)', '{{member}} {{queue}}'],
        ],
      },
      {
        title: 'Queue-full events',
        queries: [['increase(keelson_queue_full_total{$members}[$__rate_interval])', '{{member}} {{queue}}']],
      },
    ],
  },
  {
    title: 'Backups and archive',
    isCollapsed: true,
    panels: [
      {
        title: 'Age of the last good snapshot',
        unit: 's',
        text: "Empty without the chart's scheduled backups.",
        queries: [
          [
            `time() - (${ofComponent('keelson_controller_backup_last_success_timestamp_seconds{$controllers}')} > 0)`,
            '{{job}}',
          ],
        ],
      },
      {
        title: 'Archive lag',
        unit: 's',
        text: 'Empty without an archiver.',
        queries: [[ofComponent('keelson_archive_lag_seconds{$archivers}'), '{{job}}']],
      },
      {
        title: 'Age of the archive',
        unit: 's',
        queries: [
          [ofComponent('keelson_archive_base_age_seconds{$archivers}'), 'newest base'],
          [
            `time() - (${ofComponent('keelson_archive_verified_timestamp_seconds{$archivers}')} > 0)`,
            'newest verified point',
          ],
        ],
      },
    ],
  },
  {
    title: 'Fast path',
    isCollapsed: true,
    panels: [
      {
        title: 'Fast path open',
        unit: 'short',
        text: 'Always 0 without --enable-fast-path. `keelsonctl endpoint status -w table` shows why it is closed.',
        queries: [['keelson_fast_open{$members}', '{{member}}']],
      },
      {
        title: 'Writes at followers, by path',
        unit: 'ops',
        queries: [
          [`sum by (result) (${rate('keelson_fast_proposals_total')})`, '{{result}}'],
          [`sum(${rate('keelson_fast_commits_total')})`, 'committed by votes'],
        ],
      },
      {
        title: 'Commit on the leader, fast and classic, p99',
        unit: 's',
        queries: [
          [p99('keelson_fast_commit_seconds'), '{{member}} fast'],
          [p99('keelson_raft_commit_duration_seconds'), '{{member}} classic'],
        ],
      },
      {
        title: 'Fast path closed, by reason',
        unit: 'ops',
        queries: [[`sum by (reason) (${rate('keelson_fast_closed_total')})`, '{{reason}}']],
      },
      {
        title: 'Fast votes',
        unit: 'ops',
        queries: [[`sum by (result) (${rate('keelson_fast_votes_total')})`, '{{result}}']],
      },
      {
        title: 'Writes resent, skipped and recovered',
        unit: 'ops',
        text: 'Expected around a leader change. At other times it indicates a bad link or a slow disk.',
        queries: [
          [`sum(${rate('keelson_proposal_retries_total')})`, 'resent'],
          [`max(${rate('keelson_proposal_copies_skipped_total')})`, 'copies skipped'],
          [`sum(${rate('keelson_fast_recovered_total')})`, 'recovered'],
        ],
      },
    ],
  },
  {
    title: 'Regions',
    isCollapsed: true,
    panels: [
      {
        title: 'Members that can reach each region',
        text: 'Empty without --enable-c-raft.',
        queries: [['sum by (peer_region) (keelson_craft_region_up_count{$members})', '{{peer_region}}']],
      },
      {
        title: 'Region leaders (speakers)',
        type: 'state-timeline',
        mappings: yesNo,
        queries: [['keelson_craft_speaker_count{$members}', '{{region}} {{member}}']],
      },
      {
        title: 'Entries behind',
        queries: [['max by (peer_region) (keelson_craft_region_lag_entries{$members})', '{{peer_region}}']],
      },
      {
        title: 'Sent to other regions',
        unit: 'Bps',
        queries: [[`sum by (region) (${rate('keelson_craft_sent_bytes_total')})`, '{{region}}']],
      },
      {
        title: 'Commit within a region, p99',
        unit: 's',
        queries: [[p99('keelson_craft_local_commit_seconds'), '{{member}}']],
      },
      { title: 'Writes per batch, p99', queries: [[p99('keelson_craft_batch_entries'), '{{member}}']] },
    ],
  },
  {
    title: 'Quotas by prefix',
    isCollapsed: true,
    panels: [
      {
        title: 'Fullest quotas',
        unit: 'percentunit',
        text: 'Empty unless a prefix has a quota.',
        queries: [
          [
            'topk(10, max by (prefix) (keelson_quota_used_bytes{$members} / keelson_quota_limit_bytes{$members}))',
            '{{prefix}} bytes',
          ],
          [
            'topk(10, max by (prefix) (keelson_quota_used_keys_count{$members} / keelson_quota_limit_keys_count{$members}))',
            '{{prefix}} keys',
          ],
        ],
      },
      {
        title: 'Writes rejected by a quota',
        queries: [
          [
            'topk(10, sum by (prefix, limit) (rate(keelson_quota_rejections_total{$members}[$__rate_interval])))',
            '{{prefix}} {{limit}}',
          ],
        ],
      },
    ],
  },
  {
    title: 'Replica',
    isCollapsed: true,
    panels: [
      {
        title: 'Replica phase',
        type: 'state-timeline',
        mappings: yesNo,
        text: 'Empty unless the cluster follows, feeds or guards another cluster.',
        queries: [
          ['max by (phase) (keelson_replica_phase_info{$members})', '{{phase}}'],
          ['max by (remote) (keelson_replica_remote_up_count{$members})', '{{remote}} reachable'],
        ],
      },
      {
        title: 'Replica lag',
        unit: 's',
        queries: [['max by (remote) (keelson_replica_lag_seconds{$members})', '{{remote}}']],
      },
      {
        title: 'Revisions not copied',
        queries: [
          ['max by (remote) (keelson_replica_lag_revisions_count{$members})', '{{remote}}'],
          ['max by (remote) (keelson_replica_lost_revisions_count{$members})', '{{remote}}'],
        ],
      },
      {
        title: 'Other clients of the source',
        text: 'All kinds must be 0 before a promotion.',
        queries: [['max by (kind) (keelson_replica_source_clients_count{$members})', '{{kind}}']],
      },
    ],
  },
  {
    title: 'Membership controller',
    isCollapsed: true,
    panels: [
      {
        title: 'Conditions',
        type: 'table',
        w: 24,
        queries: [['max by (job, type, status, reason) (keelson_controller_condition{$controllers} == 1)']],
        columns: { job: 'job', type: 'condition', status: 'status', reason: 'reason' },
        hide: ['Time', 'Value'],
      },
      {
        title: 'Desired and actual members',
        text: 'Empty if no controller manages the members.',
        queries: [
          [ofActiveController('keelson_controller_desired_replicas'), 'wanted'],
          [ofActiveController('keelson_controller_voters'), 'voters'],
          [ofActiveController('keelson_controller_learners'), 'learners'],
          [ofActiveController('keelson_controller_members_away'), 'away'],
          [ofActiveController('keelson_controller_quorum_margin'), 'quorum margin'],
        ],
      },
      {
        title: 'Changes',
        queries: [
          [
            'sum by (type, result) (increase(keelson_controller_changes_total{$controllers}[$__rate_interval]))',
            '{{type}} {{result}}',
          ],
        ],
      },
      {
        title: 'Blocked changes, by reason',
        unit: 's',
        queries: [[ofActiveController('keelson_controller_held_seconds', 'reason'), '{{reason}}']],
      },
      {
        title: 'Passes',
        queries: [
          ['sum by (result) (rate(keelson_controller_reconcile_total{$controllers}[$__rate_interval]))', '{{result}}'],
          [
            'sum by (verb, resource, code) (rate(keelson_controller_kube_api_errors_total{$controllers}[$__rate_interval]))',
            '{{verb}} {{resource}} {{code}}',
          ],
        ],
      },
      { title: 'Learner lag', queries: [[ofActiveController('keelson_controller_learner_lag_entries'), 'entries']] },
      {
        title: 'Lease holder',
        type: 'state-timeline',
        mappings: yesNo,
        queries: [
          [`max by (${cluster}, name) (${nameByTarget('keelson_controller_lease_held{$controllers}')})`, '{{name}}'],
        ],
      },
    ],
  },
]
