/**
 * The dashboard's panels, ordered from top to bottom as an on-call engineer needs them: availability, members, client
 * requests, write latency, peer traffic, storage, process and membership.
 *
 * `queries` holds pairs of a PromQL expression and its legend. `$members` expands to the label selectors that the
 * dashboard variables choose, and `$controllers` to the selectors for the controllers of those clusters.
 */
const yesNo = { 0: { text: 'no' }, 1: { text: 'yes' } }
const p99 = (metric) =>
  `histogram_quantile(0.99, sum by (le, instance) (rate(${metric}_bucket{$members}[$__rate_interval])))`
const rate = (metric) => `rate(${metric}{$members}[$__rate_interval])`
/** A gauge of the active controller, as one series across failovers. A standby does not observe the cluster. */
const ofActiveController = (metric) =>
  `max without (instance, pod) (${metric}{$controllers} and on (job, instance) keelson_controller_lease_held{$controllers} == 1)`

export const annotations = [
  { name: 'leader change', color: 'orange', expr: 'changes(etcd_server_leader_changes_seen_total{$members}[1m]) > 0' },
  { name: 'restart', color: 'red', expr: 'changes(process_start_time_seconds{$members}[1m]) > 0' },
]

export const rows = [
  {
    title: 'Availability',
    panels: [
      {
        title: 'Members with a leader',
        type: 'stat',
        w: 4,
        h: 4,
        queries: [['sum(etcd_server_has_leader{$members})']],
      },
      {
        title: 'Leaders',
        type: 'stat',
        w: 4,
        h: 4,
        text: 'Should be 1, except briefly during an election.',
        queries: [['sum(etcd_server_is_leader{$members})']],
      },
      {
        title: 'Members responding',
        type: 'stat',
        w: 4,
        h: 4,
        queries: [['count(etcd_server_has_leader{$members}) or vector(0)']],
      },
      {
        title: 'Leader changes, 1 d',
        type: 'stat',
        w: 4,
        h: 4,
        queries: [['max(increase(etcd_server_leader_changes_seen_total{$members}[1d]))']],
      },
      {
        title: 'Alarms',
        type: 'stat',
        w: 4,
        h: 4,
        queries: [['sum(max without (instance, pod) (etcd_debugging_server_alarms{$members})) or vector(0)']],
      },
      {
        title: 'Earliest certificate expiry',
        type: 'stat',
        w: 4,
        h: 4,
        unit: 's',
        text: 'Empty without TLS.',
        queries: [['min(keelson_tls_certificate_not_after_seconds{$members}) - time()']],
      },
    ],
  },
  {
    title: 'Members and roles',
    panels: [
      {
        title: 'Members',
        type: 'table',
        w: 24,
        h: 6,
        queries: [
          ['max by (instance, name, member_id, version) (keelson_member_info{$members})'],
          ['max by (instance) (etcd_server_is_leader{$members})'],
          ['max by (instance) (etcd_server_is_learner{$members})'],
          ['max by (instance) (keelson_raft_term{$members})'],
          ['max by (instance) (etcd_server_proposals_applied_total{$members})'],
          [
            'max by (instance) (etcd_server_proposals_committed_total{$members} - etcd_server_proposals_applied_total{$members})',
          ],
          ['max by (instance) (etcd_mvcc_db_total_size_in_bytes{$members})'],
        ],
        columns: {
          'Value #B': 'leader',
          'Value #C': 'learner',
          'Value #D': 'term',
          'Value #E': 'applied',
          'Value #F': 'lag',
          'Value #G': 'bytes',
        },
        hide: ['Time', 'Time 1', 'Time 2', 'Time 3', 'Time 4', 'Time 5', 'Time 6', 'Time 7', 'Value #A'],
      },
      {
        title: 'Who leads',
        type: 'state-timeline',
        w: 24,
        h: 6,
        mappings: yesNo,
        queries: [['etcd_server_is_leader{$members}', '{{instance}}']],
      },
    ],
  },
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
          ['sum by (instance) (etcd_debugging_mvcc_watcher_total{$members})', '{{instance}} watchers'],
          ['sum by (instance) (etcd_debugging_mvcc_watch_stream_total{$members})', '{{instance}} streams'],
          ['sum by (instance) (etcd_debugging_mvcc_slow_watcher_total{$members})', '{{instance}} slow watchers'],
        ],
      },
      {
        title: 'Watch events',
        queries: [
          [rate('etcd_debugging_mvcc_events_total'), '{{instance}}'],
          ['etcd_debugging_mvcc_pending_events_total{$members}', '{{instance}} waiting'],
        ],
      },
      {
        title: 'Leases',
        text: 'Leases granted, renewed (on the leader) and expired per second.',
        queries: [
          [rate('etcd_debugging_lease_granted_total'), '{{instance}} granted'],
          [rate('etcd_debugging_lease_renewed_total'), '{{instance}} renewed'],
          [rate('etcd_debugging_server_lease_expired_total'), '{{instance}} expired'],
        ],
      },
      {
        title: 'Client traffic',
        unit: 'Bps',
        queries: [
          [rate('etcd_network_client_grpc_received_bytes_total'), '{{instance}} in'],
          [rate('etcd_network_client_grpc_sent_bytes_total'), '{{instance}} out'],
        ],
      },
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
          [p99('keelson_raft_queue_duration_seconds').replace('le, instance', 'le'), 'queue'],
          [p99('keelson_raft_commit_duration_seconds').replace('le, instance', 'le'), 'commit'],
          [p99('keelson_raft_apply_duration_seconds').replace('le, instance', 'le'), 'apply'],
        ],
      },
      {
        title: 'Disks, p99',
        unit: 's',
        w: 12,
        queries: [
          [p99('keelson_raft_append_duration_seconds'), '{{instance}} append'],
          [p99('etcd_disk_wal_fsync_duration_seconds'), '{{instance}} WAL fsync'],
          [p99('etcd_disk_backend_commit_duration_seconds'), '{{instance}} engine write'],
        ],
      },
      {
        title: 'Proposals',
        unit: 'ops',
        queries: [
          [rate('etcd_server_proposals_committed_total'), '{{instance}} committed'],
          [rate('etcd_server_proposals_applied_total'), '{{instance}} applied'],
          [rate('etcd_server_proposals_failed_total'), '{{instance}} failed'],
        ],
      },
      { title: 'Proposals waiting', queries: [['etcd_server_proposals_pending{$members}', '{{instance}}']] },
      {
        title: 'Entries per batch',
        text: 'Mean number of entries per WAL sync and per apply.',
        queries: [
          [`${rate('keelson_wal_batch_entries_sum')} / ${rate('keelson_wal_batch_entries_count')}`, '{{instance}} log'],
          [
            `${rate('keelson_apply_batch_entries_sum')} / ${rate('keelson_apply_batch_entries_count')}`,
            '{{instance}} apply',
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
        queries: [
          [
            'histogram_quantile(0.99, sum by (le, instance, To) (rate(etcd_network_peer_round_trip_time_seconds_bucket{$members}[$__rate_interval])))',
            '{{instance}} to {{To}}',
          ],
        ],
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
          [rate('etcd_network_peer_sent_failures_total'), '{{instance}} to {{To}}'],
          [rate('keelson_peer_dropped_messages_total'), '{{instance}} to {{To}}, dropped'],
        ],
      },
      {
        title: 'Traffic',
        unit: 'Bps',
        queries: [[rate('etcd_network_peer_sent_bytes_total'), '{{instance}} to {{To}}']],
      },
      {
        title: 'Snapshot transfers',
        unit: 'bytes',
        text: 'Bytes sent and received of the latest snapshot. The slope is the throughput.',
        queries: [
          ['keelson_snapshot_sent_bytes{$members}', '{{instance}} to {{To}}'],
          ['keelson_snapshot_received_bytes{$members}', '{{instance}} from {{From}}'],
        ],
      },
      {
        title: 'Term and elections',
        queries: [
          ['keelson_raft_term{$members}', '{{instance}} term'],
          ['increase(keelson_raft_elections_total{$members}[$__rate_interval])', '{{instance}} elections'],
        ],
      },
    ],
  },
  {
    title: 'Fast path',
    panels: [
      {
        title: 'Fast path open',
        unit: 'short',
        text: 'Always 0 without --enable-fast-path. `keelsonctl endpoint status -w table` shows why it is closed.',
        queries: [['keelson_fast_open{$members}', '{{instance}}']],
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
          [p99('keelson_fast_commit_seconds'), '{{instance}} fast'],
          [p99('keelson_raft_commit_duration_seconds'), '{{instance}} classic'],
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
    title: 'Storage',
    panels: [
      {
        title: 'Size',
        unit: 'bytes',
        queries: [
          ['etcd_mvcc_db_total_size_in_bytes{$members}', '{{instance}} on disk'],
          ['etcd_mvcc_db_total_size_in_use_in_bytes{$members}', '{{instance}} in use'],
          ['min(etcd_server_quota_backend_bytes{$members} > 0)', 'quota'],
        ],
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
        queries: [[rate('keelson_rocksdb_compaction_seconds_total'), '{{instance}}']],
      },
      {
        title: 'Pending compaction bytes',
        unit: 'bytes',
        queries: [['keelson_rocksdb_pending_compaction_bytes{$members}', '{{instance}}']],
      },
      {
        title: 'Stalls',
        queries: [
          ['increase(keelson_rocksdb_stalls_total{$members}[$__rate_interval])', '{{instance}}'],
          ['keelson_rocksdb_write_stopped_count{$members}', '{{instance}} stopped'],
        ],
      },
      {
        title: 'Write-behind buffer',
        unit: 'bytes',
        queries: [['keelson_write_behind_bytes{$members}', '{{instance}}']],
      },
      { title: 'Compacted rows', queries: [[rate('etcd_debugging_mvcc_db_compaction_keys_total'), '{{instance}}']] },
      {
        title: 'Value cache hit ratio',
        unit: 'percentunit',
        queries: [
          [
            `${rate('keelson_value_cache_hits_total')} / (${rate('keelson_value_cache_hits_total')} + ${rate('keelson_value_cache_misses_total')})`,
            '{{instance}}',
          ],
        ],
      },
      {
        title: 'Defragmentation',
        mappings: yesNo,
        type: 'state-timeline',
        queries: [['etcd_disk_defrag_inflight{$members}', '{{instance}}']],
      },
      { title: 'WAL segments', queries: [['keelson_wal_segments_count{$members}', '{{instance}}']] },
    ],
  },
  {
    title: 'Process',
    panels: [
      {
        title: 'Event loop lag, p99',
        unit: 's',
        queries: [['nodejs_eventloop_lag_p99_seconds{$members}', '{{instance}}']],
      },
      {
        title: 'Event loop utilization',
        unit: 'percentunit',
        queries: [[rate('keelson_event_loop_active_seconds_total'), '{{instance}}']],
      },
      { title: 'CPU', unit: 'percentunit', queries: [[rate('process_cpu_seconds_total'), '{{instance}}']] },
      {
        title: 'Memory',
        unit: 'bytes',
        queries: [
          ['process_resident_memory_bytes{$members}', '{{instance}} resident'],
          ['nodejs_heap_size_used_bytes{$members}', '{{instance}} heap'],
          ['nodejs_external_memory_bytes{$members}', '{{instance}} external'],
          ['keelson_value_cache_bytes{$members}', '{{instance}} values'],
        ],
      },
      {
        title: 'Garbage collection',
        unit: 'percentunit',
        text: 'Fraction of time spent in garbage collection.',
        queries: [
          [
            'sum by (instance, kind) (rate(nodejs_gc_duration_seconds_sum{$members}[$__rate_interval]))',
            '{{instance}} {{kind}}',
          ],
        ],
      },
      { title: 'File descriptors', queries: [['os_fd_used{$members}', '{{instance}}']] },
      {
        title: 'Queue utilization',
        unit: 'percentunit',
        queries: [
          ['keelson_queue_depth_count{$members} / (keelson_queue_limit_count{$members} > 0)', '{{instance}} {{queue}}'],
        ],
      },
      {
        title: 'Queue-full events',
        queries: [['increase(keelson_queue_full_total{$members}[$__rate_interval])', '{{instance}} {{queue}}']],
      },
    ],
  },
  {
    title: 'Regions',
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
        queries: [['keelson_craft_speaker_count{$members}', '{{region}} {{instance}}']],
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
        queries: [[p99('keelson_craft_local_commit_seconds'), '{{instance}}']],
      },
      { title: 'Writes per batch, p99', queries: [[p99('keelson_craft_batch_entries'), '{{instance}}']] },
    ],
  },
  {
    title: 'Quotas by prefix',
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
    panels: [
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
        queries: [[ofActiveController('keelson_controller_held_seconds'), '{{reason}}']],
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
        queries: [['keelson_controller_lease_held{$controllers}', '{{instance}}']],
      },
    ],
  },
]
