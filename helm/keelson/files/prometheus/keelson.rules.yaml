# Recording rules and alerts for clusters whose scrape job name contains `keelson`. See docs/guides/monitoring.md for setup.
# Alerts whose names start with etcd use the names, metrics and thresholds of etcd's alerts. Comments note any differences.
# A cluster is the series that differ only in the labels of a pod and its node. If your targets have another such label, add it to
# each list that has `nodename`. The chart does that for its own relabelings.
# Give every series a job selector. The chart narrows these selectors to one release: see templates/monitoring/_rules.tpl.
groups:
  - name: keelson-recording
    rules:
      - record: instance_method:grpc_server_handled:rate5m
        expr: sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*keelson.*"}[5m]))
      # Only codes that indicate a server problem. NotFound, InvalidArgument and similar codes are normal responses.
      - record: instance_method:grpc_server_failed:rate5m
        expr: >-
          sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*keelson.*",
          grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
      - record: instance_type:etcd_server_request_duration_seconds:p50_5m
        expr: >-
          histogram_quantile(0.5, sum without (success)
          (rate(etcd_server_request_duration_seconds_bucket{job=~".*keelson.*"}[5m])))
      - record: instance_type:etcd_server_request_duration_seconds:p99_5m
        expr: >-
          histogram_quantile(0.99, sum without (success)
          (rate(etcd_server_request_duration_seconds_bucket{job=~".*keelson.*"}[5m])))
      - record: instance:keelson_raft_queue_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(keelson_raft_queue_duration_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance:keelson_raft_append_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(keelson_raft_append_duration_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance:keelson_raft_commit_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(keelson_raft_commit_duration_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance:keelson_raft_apply_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(keelson_raft_apply_duration_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance:etcd_disk_wal_fsync_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance:etcd_disk_backend_commit_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance_peer:etcd_network_peer_round_trip_time_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*keelson.*"}[5m]))
      - record: instance:keelson_event_loop_active:ratio_rate5m
        expr: rate(keelson_event_loop_active_seconds_total{job=~".*keelson.*"}[5m])
      - record: instance_queue:keelson_queue_depth:ratio
        expr: keelson_queue_depth_count{job=~".*keelson.*"} / (keelson_queue_limit_count{job=~".*keelson.*"} > 0)

  - name: keelson-etcd
    rules:
      # A pending pod is not a scrape target, so only its peers miss it. The first `> 0` keeps a count of 0 from hiding theirs.
      - alert: etcdMembersDown
        expr: >-
          max without (endpoint) (
            sum without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
            (up{job=~".*keelson.*", job!~".*-(controller|archive)"} == bool 0) > 0
          or
            count without (To) (
              sum without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
              (rate(etcd_network_peer_sent_failures_total{job=~".*keelson.*"}[2m])) > 0.01
            )
          ) > 0
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: Members are down.
          description: '{{ $labels.job }}: {{ $value }} members are unreachable from Prometheus or from their peers.'
          runbook_url: docs/runbooks.md#member-down
      # etcd's alert counts only scrape targets. But a pod that waits to join is a target and not a member, and Prometheus may
      # fail to scrape a healthy member, so a leader overrules the count. So does a follower, if it is able to campaign and would forget a lost leader.
      # A pending pod is a member and not a target, so the member list also counts. If no target is left, the controller reports the loss.
      - alert: etcdInsufficientMembers
        expr: >-
          (sum without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (up{job=~".*keelson.*", job!~".*-(controller|archive)"})
          <= count without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (up{job=~".*keelson.*", job!~".*-(controller|archive)"}) / 2
          or sum without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (up{job=~".*keelson.*", job!~".*-(controller|archive)"})
          <= max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (sum without (Local, Remote) (etcd_network_known_peers{job=~".*keelson.*"})) / 2)
          unless max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (etcd_server_is_leader{job=~".*keelson.*"} == 1
          or (etcd_server_has_leader{job=~".*keelson.*"} == 1 and etcd_server_is_learner{job=~".*keelson.*"} == 0
          unless keelson_state_damaged_count{job=~".*keelson.*"} > 0 unless keelson_disk_silence_seconds{job=~".*keelson.*"} > 2))
          or (0 * label_replace(count by (namespace, job) (keelson_controller_quorum_margin{job=~".*keelson.*"} < 0
          and keelson_controller_desired_replicas{job=~".*keelson.*"} > 0 and keelson_controller_lease_held{job=~".*keelson.*"} == 1),
          "job", "$1", "job", "(.*)-controller") unless on (namespace, job) up{job=~".*keelson.*", job!~".*-(controller|archive)"})
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: The cluster may have lost quorum.
          description: '{{ $labels.job }}: only {{ $value }} members can be scraped, and none confirms a quorum.'
          runbook_url: docs/runbooks.md#member-down
      # Unlike etcd's alert, this one gives a restarted member two more minutes to find the leader, if the cluster has one.
      - alert: etcdNoLeader
        expr: >-
          etcd_server_has_leader{job=~".*keelson.*"} == 0
          unless (time() - process_start_time_seconds{job=~".*keelson.*"} < 120
          and ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          etcd_server_is_leader{job=~".*keelson.*"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A member has no leader.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} has no leader, so its clients cannot write.'
          runbook_url: docs/runbooks.md#no-leader
      # Unlike etcd's alert, this one allows one change for each target that has gone, because a rolling upgrade transfers leadership.
      - alert: etcdHighNumberOfLeaderChanges
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (increase(etcd_server_leader_changes_seen_total{job=~".*keelson.*"}[15m]))
          - (count without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(etcd_server_leader_changes_seen_total{job=~".*keelson.*"}[15m]))
          - count without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (etcd_server_leader_changes_seen_total{job=~".*keelson.*"})) >= 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader changes frequently.
          description: '{{ $labels.job }}: {{ $value }} unplanned leader changes in 15 minutes. Check disk latency, CPU load and the network.'
          runbook_url: docs/runbooks.md#frequent-leader-changes
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: 100 * instance_method:grpc_server_failed:rate5m{job=~".*keelson.*"} / instance_method:grpc_server_handled:rate5m{job=~".*keelson.*"} > 1
        for: 10m
        labels: { severity: warning }
        annotations: &failing
          summary: Requests fail.
          description: '{{ $labels.job }}: {{ $value }}% of {{ $labels.grpc_method }} requests fail on {{ or $labels.pod $labels.instance }}.'
          runbook_url: docs/runbooks.md#failed-requests
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: 100 * instance_method:grpc_server_failed:rate5m{job=~".*keelson.*"} / instance_method:grpc_server_handled:rate5m{job=~".*keelson.*"} > 5
        for: 5m
        labels: { severity: critical }
        annotations: *failing
      # etcd's alert uses grpc_server_handling_seconds, which needs --metrics=extensive. This metric is always exported.
      - alert: etcdGRPCRequestsSlow
        expr: instance_type:etcd_server_request_duration_seconds:p99_5m{job=~".*keelson.*"} > 0.15
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Requests are slow.
          description: '{{ $labels.job }}: {{ $labels.type }} p99 latency on {{ or $labels.pod $labels.instance }} is {{ $value }} s.'
          runbook_url: docs/runbooks.md#slow-requests
      - alert: etcdMemberCommunicationSlow
        expr: instance_peer:etcd_network_peer_round_trip_time_seconds:p99_5m{job=~".*keelson.*"} > 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Peer communication is slow.
          description: '{{ $labels.job }}: p99 round-trip time from {{ or $labels.pod $labels.instance }} to member {{ $labels.To }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.To | query }} ({{ first . | label "name" }}){{ end }} is {{ $value }} s.'
          runbook_url: docs/runbooks.md#slow-requests
      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*keelson.*"}[15m]) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Proposals fail.
          description: '{{ $labels.job }}: {{ $value }} proposals per second fail on {{ or $labels.pod $labels.instance }}.'
          runbook_url: docs/runbooks.md#failed-requests
      - alert: etcdHighFsyncDurations
        expr: instance:etcd_disk_wal_fsync_duration_seconds:p99_5m{job=~".*keelson.*"} > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: &fsync
          summary: WAL fsync is slow.
          description: '{{ $labels.job }}: fsync p99 on {{ or $labels.pod $labels.instance }} is {{ $value }} s.'
          runbook_url: docs/runbooks.md#slow-disk
      - alert: etcdHighFsyncDurations
        expr: instance:etcd_disk_wal_fsync_duration_seconds:p99_5m{job=~".*keelson.*"} > 1
        for: 10m
        labels: { severity: critical }
        annotations: *fsync
      - alert: etcdHighCommitDurations
        expr: instance:etcd_disk_backend_commit_duration_seconds:p99_5m{job=~".*keelson.*"} > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Storage engine writes are slow.
          description: '{{ $labels.job }}: storage write p99 on {{ or $labels.pod $labels.instance }} is {{ $value }} s.'
          runbook_url: docs/runbooks.md#slow-disk
      # Keelson's quota applies to the size in use. etcd's alert uses the total file size.
      - alert: etcdDatabaseQuotaLowSpace
        expr: >-
          100 * last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"}[5m])
          / (last_over_time(etcd_server_quota_backend_bytes{job=~".*keelson.*"}[5m]) > 0) > 95
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The database is close to its quota.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} uses {{ $value }}% of its quota. At 100% it rejects writes.'
          runbook_url: docs/runbooks.md#quota-nearly-full
      - alert: KeelsonHistoryCanStopWrites
        expr: >-
          (
          etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"} / (etcd_server_quota_backend_bytes{job=~".*keelson.*"} > 0) > 0.75
          or 1 - keelson_memory_headroom_ratio{job=~".*keelson.*"} > 0.75
          ) and keelson_compact_to_fit_enabled_count{job=~".*keelson.*"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Old revisions can fill the store and stop its writes.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} uses {{ $value | humanizePercentage }} of its quota or memory budget. Set --compact-to-fit=always to remove the oldest history in time.'
          runbook_url: docs/runbooks.md#history-can-stop-writes
      # All members report the same usage, so each prefix fires once for each of its limits.
      - alert: KeelsonPrefixQuotaNearlyFull
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (
          label_replace(keelson_quota_used_bytes{job=~".*keelson.*"} / keelson_quota_limit_bytes{job=~".*keelson.*"}, "limit", "bytes", "", "")
          or label_replace(keelson_quota_used_keys_count{job=~".*keelson.*"} / keelson_quota_limit_keys_count{job=~".*keelson.*"}, "limit", "keys", "", "")
          ) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A prefix is close to its quota.
          description: '{{ $labels.job }}: {{ $labels.prefix }} uses {{ $value | humanizePercentage }} of its limit on {{ $labels.limit }}. At 100% its writes are rejected.'
          runbook_url: docs/runbooks.md#prefix-quota-nearly-full
      # History that --compact-to-fit will remove does not count.
      - alert: KeelsonMemoryHeadroomLow
        expr: >-
          keelson_memory_headroom_ratio{job=~".*keelson.*"} < 0.2
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          0 < max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_compact_to_fit_current_values_ratio{job=~".*keelson.*"}) < 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The memory budget is nearly used up.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} has {{ $value | humanizePercentage }} left; at 0 it rejects writes.'
          runbook_url: docs/runbooks.md#memory-nearly-full
      - alert: KeelsonConnectionLimitReached
        expr: increase(keelson_connections_rejected_total{job=~".*keelson.*"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A member rejects new connections.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} has reached its limit of {{ $labels.kind }} connections.'
          runbook_url: docs/runbooks.md#connection-limit-reached
      # With --compact-to-fit, growth matters only once the leader has found that it comes from the current values.
      - alert: etcdExcessiveDatabaseGrowth
        expr: >-
          predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"}[4h], 4 * 60 * 60)
          > (etcd_server_quota_backend_bytes{job=~".*keelson.*"} > 0)
          unless (
          keelson_compact_to_fit_enabled_count{job=~".*keelson.*"} == 1
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_compact_to_fit_current_values_ratio{job=~".*keelson.*"}) >= 0.75
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The database will reach its quota within four hours.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} will reach its quota at the growth rate of the last four hours.'
          runbook_url: docs/runbooks.md#quota-nearly-full
      - alert: etcdDatabaseHighFragmentationRatio
        expr: >-
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"}[5m])
          / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*keelson.*"}[5m]) < 0.5
          and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"} > 104857600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More than half of the database's disk space is unused.
          description: '{{ $labels.job }}: {{ $value | humanizePercentage }} of the database files on {{ or $labels.pod $labels.instance }} is in use.'
          runbook_url: docs/runbooks.md#unused-disk-space

  - name: keelson
    rules:
      # Each member has its own wait, so a long rollout does not raise this alert. etcdMembersDown counts members, and must wait longer.
      # The minutes need not be consecutive, because a member in a crash loop returns briefly.
      - alert: KeelsonMemberAway
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, Local)
          (etcd_network_active_peers{job=~".*keelson.*"}) == 0
          and count_over_time((max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, Local)
          (etcd_network_active_peers{job=~".*keelson.*"}) == 0)[20m:30s]) > 20
        labels: { severity: warning }
        annotations:
          summary: A member has been away for ten of the last twenty minutes.
          description: '{{ $labels.job }}: no other member is connected to member {{ $labels.Remote }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.Remote | query }} ({{ first . | label "name" }}){{ end }}.'
          runbook_url: docs/runbooks.md#member-down
      - alert: KeelsonAlarm
        expr: etcd_debugging_server_alarms{job=~".*keelson.*", alarm_type=~"NOSPACE|CORRUPT"} == 1
        labels: { severity: critical }
        annotations:
          summary: An alarm is active.
          description: '{{ $labels.job }}: {{ $labels.alarm_type }} for member {{ $labels.server_id }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.server_id | query }} ({{ first . | label "name" }}){{ end }}.'
          runbook_url: docs/runbooks.md#alarm-raised
      # If a scrape job is deleted, its series stay for five minutes. So only members that were scraped after the latest start of a
      # member count, and a reinstalled cluster is not compared with its predecessor.
      - alert: KeelsonSplitBrain
        expr: >-
          keelson_controller_split_brain{job=~".*keelson.*"} > 0 and keelson_controller_lease_held{job=~".*keelson.*"} == 1
          or count without (cluster_id) (count without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, member_id, name, version)
          (keelson_member_info{job=~".*keelson.*"} unless timestamp(keelson_member_info{job=~".*keelson.*"})
          < on (namespace, job) group_left () max by (namespace, job) (process_start_time_seconds{job=~".*keelson.*"}))) > 1
        labels: { severity: critical }
        annotations:
          summary: One scrape job contains several clusters.
          description: '{{ $labels.job }}: the members report different cluster IDs.'
          runbook_url: docs/runbooks.md#split-brain
      - alert: KeelsonStateDamaged
        expr: keelson_state_damaged_count{job=~".*keelson.*"} == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A member has damaged data.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} found damage over 5 minutes ago, and has not repaired it.'
          runbook_url: docs/runbooks.md#damaged-files
      # A new pod is a new instance, and may finish a repair before its first scrape. The last term compares it with its predecessor.
      - alert: KeelsonDamageRepaired
        expr: >-
          increase(keelson_repairs_total{job=~".*keelson.*"}[1h]) > 0
          or increase(keelson_log_repairs_total{job=~".*keelson.*"}[1h]) > 0
          or keelson_repairs_total{job=~".*keelson.*"}
          - ignoring (instance, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          group_left ()
          min without (instance, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (min_over_time(keelson_repairs_total{job=~".*keelson.*", pod!=""}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: A member has repaired damaged files.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} repaired itself in the last hour. Check its disk.'
          runbook_url: docs/runbooks.md#damaged-files
      - alert: KeelsonDataKept
        expr: sum without (kind) (keelson_kept_data_count{job=~".*keelson.*"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A member keeps data that may hold writes that the cluster lacks.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} keeps data that only an operator deletes.'
          runbook_url: docs/runbooks.md#kept-data
      # After this time the member transfers leadership, or its clients move to other members.
      - alert: KeelsonDiskStalled
        expr: keelson_disk_silence_seconds{job=~".*keelson.*"} > 2
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: A disk is not responding.
          description: '{{ $labels.job }}: no disk operation has completed on {{ or $labels.pod $labels.instance }} for {{ $value | humanizeDuration }}.'
          runbook_url: docs/runbooks.md#stalled-disk
      - alert: KeelsonMemberSick
        expr: keelson_member_sick_count{job=~".*keelson.*"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A member is stalled, cut off or slow.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} is {{ $labels.condition }}, and the cause is its {{ $labels.cause }}.'
          runbook_url: docs/runbooks.md#sick-member
      - alert: KeelsonApplyBacklog
        expr: instance_queue:keelson_queue_depth:ratio{job=~".*keelson.*", queue=~"write-behind|apply-backlog"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Applying entries lags behind the Raft log.
          description: '{{ $labels.job }}: the {{ $labels.queue }} queue on {{ or $labels.pod $labels.instance }} is {{ $value | humanizePercentage }} full.'
          runbook_url: docs/runbooks.md#slow-disk
      # Half of the default --heartbeat-interval.
      - alert: KeelsonEventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds{job=~".*keelson.*"} > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Event loop lag is high.
          description: '{{ $labels.job }}: event loop lag p99 on {{ or $labels.pod $labels.instance }} is {{ $value }} s, which delays heartbeats.'
          runbook_url: docs/runbooks.md#slow-requests
      # Beyond --snapshot-catchup-entries (5000), the leader reads the entries from disk, or sends a snapshot.
      - alert: KeelsonMemberBehind
        expr: keelson_raft_peer_lag_entries{job=~".*keelson.*"} > 5000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A follower is lagging.
          description: '{{ $labels.job }}: member {{ $labels.To }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.To | query }} ({{ first . | label "name" }}){{ end }} is {{ $value }} entries behind.'
          runbook_url: docs/runbooks.md#member-behind
      - alert: KeelsonEngineStalls
        expr: >-
          increase(keelson_rocksdb_stalls_total{job=~".*keelson.*"}[10m]) > 0
          or keelson_rocksdb_write_stopped_count{job=~".*keelson.*"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: RocksDB is stalling writes.
          description: '{{ $labels.job }}: RocksDB compaction on {{ or $labels.pod $labels.instance }} cannot keep up with writes.'
          runbook_url: docs/runbooks.md#slow-disk
      - alert: KeelsonAuditLogFailing
        expr: >-
          keelson_audit_failing_count{job=~".*keelson.*"} > 0
          or increase(keelson_audit_dropped_lines_total{job=~".*keelson.*"}[5m]) > 0
          or increase(keelson_audit_rejected_requests_total{job=~".*keelson.*"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A member cannot write its audit log.
          description: '{{ $labels.job }}: the audit log of {{ or $labels.pod $labels.instance }} is slow or failing, so lines are dropped or requests are rejected.'
          runbook_url: docs/runbooks.md#audit-log-failing
      - alert: KeelsonCertificateExpires
        expr: keelson_tls_certificate_not_after_seconds{job=~".*keelson.*"} - time() < 7 * 24 * 60 * 60
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: A certificate expires within a week.
          description: '{{ $labels.job }}: {{ $labels.file }} on {{ or $labels.pod $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: docs/runbooks.md#certificate-expiring
      - alert: KeelsonTlsFilesUnusable
        expr: keelson_tls_unusable_updates_count{job=~".*keelson.*"} > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Changed TLS files cannot be used.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} still uses its previous certificate, CAs and revocation list, and may not start again.'
          runbook_url: docs/runbooks.md#tls-files-unusable
      # A suspended CronJob has no interval and no next run. The extra hour allows for a backup in progress. The second half uses
      # kube-state-metrics, for a release whose controller is disabled or may not read the CronJob.
      - alert: KeelsonBackupStale
        expr: >-
          (time() - (max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(keelson_controller_backup_last_success_timestamp_seconds{job=~".*keelson.*"}[2m])) > 0
          or max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(keelson_controller_backup_enabled_timestamp_seconds{job=~".*keelson.*"}[2m])))
          > 2 * max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(keelson_controller_backup_interval_seconds{job=~".*keelson.*"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, cronjob, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type="Hibernated", status="True"}[2m]))
          or (time() - (kube_cronjob_status_last_successful_time{cronjob=~".*keelson.*-backup"}
          or kube_cronjob_created{cronjob=~".*keelson.*-backup"})
          > 2 * (kube_cronjob_next_schedule_time{cronjob=~".*keelson.*-backup"}
          - (kube_cronjob_status_last_schedule_time{cronjob=~".*keelson.*-backup"}
          or kube_cronjob_created{cronjob=~".*keelson.*-backup"}))
          unless on (namespace, cronjob) last_over_time(keelson_controller_backup_interval_seconds{job=~".*keelson.*"}[2m]))
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The latest backup is too old.
          description: '{{ $labels.namespace }}/{{ $labels.cronjob }}: the last successful backup is {{ $value | humanizeDuration }} old.'
          runbook_url: docs/runbooks.md#stale-backup

  - name: keelson-archive
    rules:
      # An archiver without a running pod has no `up` series.
      - alert: KeelsonArchiveBehind
        expr: >-
          keelson_archive_lag_seconds{job=~".*keelson.*"} > 120 or up{job=~".*keelson.*-archive"} == 0
          or (max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(keelson_archive_lag_seconds{job=~".*keelson.*"}[1h]))
          unless on (namespace, job) (keelson_archive_lag_seconds{job=~".*keelson.*"} or up{job=~".*keelson.*-archive"}))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The archive is missing recent changes.
          description: '{{ $labels.job }}: the archiver is down or more than two minutes behind.'
          runbook_url: docs/runbooks.md#archive-behind
      - alert: KeelsonArchiveDamaged
        expr: keelson_archive_damaged_files_count{job=~".*keelson.*"} > 0
        labels: { severity: warning }
        annotations:
          summary: The archive has missing or damaged files.
          description: '{{ $labels.job }}: some archived points cannot be restored (damaged files: {{ $value }}).'
          runbook_url: docs/runbooks.md#archive-damaged
      - alert: KeelsonArchiveGap
        expr: time() - keelson_archive_last_gap_timestamp_seconds{job=~".*keelson.*"} < 3600 and keelson_archive_gaps_total{job=~".*keelson.*"} > 0
        labels: { severity: warning }
        annotations:
          summary: The archive has lost revisions.
          description: '{{ $labels.job }}: the archiver found a gap {{ $value | humanizeDuration }} ago.'
          runbook_url: docs/runbooks.md#archive-gap
      - alert: KeelsonArchiveBaseStale
        expr: keelson_archive_base_age_seconds{job=~".*keelson.*"} > 1.5 * keelson_archive_base_interval_seconds{job=~".*keelson.*"}
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The newest base snapshot of the archive is too old.
          description: '{{ $labels.job }}: the newest base snapshot is {{ $value | humanizeDuration }} old.'
          runbook_url: docs/runbooks.md#stale-archive-base
      - alert: KeelsonArchiveNotVerified
        expr: time() - keelson_archive_verified_timestamp_seconds{job=~".*keelson.*"} > 2 * (keelson_archive_verify_interval_seconds{job=~".*keelson.*"} > 0)
        for: 3h
        labels: { severity: warning }
        annotations:
          summary: The archive has not been verified recently.
          description: '{{ $labels.job }}: no recent point of the archive has been verified.'
          runbook_url: docs/runbooks.md#archive-not-verified

  # Only the holder of the Lease observes the cluster. The gauges of a standby are 0 or outdated.
  - name: keelson-controller
    rules:
      # The margin of three or four voters is 0 for a whole rolling upgrade, because Prometheus misses the few seconds between two pods.
      # The wait allows two minutes for each pod. The last value bridges a change of the active controller. A member in a crash loop would
      # restart the wait at each return, so brief returns stop counting once the margin has been 0 for half of the last hour.
      - alert: KeelsonQuorumAtRisk
        expr: >-
          last_over_time(min without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_controller_quorum_margin{job=~".*keelson.*"}
          and keelson_controller_voters{job=~".*keelson.*"} > 2 and keelson_controller_lease_held{job=~".*keelson.*"} == 1)[2m:15s]) < 1
          or (min_over_time(min without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_controller_quorum_margin{job=~".*keelson.*"}
          and keelson_controller_voters{job=~".*keelson.*"} > 2 and keelson_controller_lease_held{job=~".*keelson.*"} == 1)[4m:30s]) < 1
          and count_over_time((min without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_controller_quorum_margin{job=~".*keelson.*"}
          and keelson_controller_voters{job=~".*keelson.*"} > 2 and keelson_controller_lease_held{job=~".*keelson.*"} == 1) < 1)[1h:30s]) > 60)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: One more failure would lose quorum.
          description: '{{ $labels.job }}: {{ $value }} more voters are active than a quorum needs.'
          runbook_url: docs/runbooks.md#quorum-at-risk
      # No healthy rollout has a negative margin, so this rule does not wait for one to finish.
      - alert: KeelsonQuorumAtRisk
        expr: >-
          keelson_controller_quorum_margin{job=~".*keelson.*"} < 0 and keelson_controller_voters{job=~".*keelson.*"} > 2
          and keelson_controller_lease_held{job=~".*keelson.*"} == 1
        for: 2m
        labels: { severity: critical, quorum: lost }
        annotations:
          summary: Fewer voters are active than a quorum needs.
          description: '{{ $labels.job }}: the controller sees no active quorum.'
          runbook_url: docs/runbooks.md#quorum-at-risk
      # A cluster that is scaled to 0 keeps its members on purpose.
      - alert: KeelsonMembershipNotSynced
        expr: >-
          keelson_controller_membership_synced{job=~".*keelson.*"} == 0 and keelson_controller_lease_held{job=~".*keelson.*"} == 1
          unless (keelson_controller_desired_replicas{job=~".*keelson.*"} == 0
          and keelson_controller_last_success_timestamp_seconds{job=~".*keelson.*"} > 0)
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The membership does not match the replica count.
          description: '{{ $labels.job }}: the mismatch has lasted 15 minutes. The StatefulSet events show what the controller is waiting for.'
          runbook_url: docs/runbooks.md#scaling-does-not-finish
      - alert: KeelsonAccessNotApplied
        expr: >-
          keelson_controller_access_failing{job=~".*keelson.*"} == 1 and keelson_controller_lease_held{job=~".*keelson.*"} == 1
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A declared user, password, role or quota cannot be applied.
          description: '{{ $labels.job }}: the condition AccessSynced and the StatefulSet events give the reason.'
          runbook_url: docs/runbooks.md#declared-access-not-applied
      - alert: KeelsonBackupsNotContinued
        expr: >-
          keelson_controller_backups_not_continued{job=~".*keelson.*"} > 0 and keelson_controller_lease_held{job=~".*keelson.*"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: This cluster does not continue the backups in its target.
          description: '{{ $labels.job }}: {{ $value }} snapshots are from a history that this cluster has not replaced. It may have lost its data, or share its target.'
          runbook_url: docs/runbooks.md#backups-not-continued
      - alert: KeelsonScaleHeld
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_controller_held_seconds{job=~".*keelson.*"}
          and ignoring (reason) keelson_controller_lease_held{job=~".*keelson.*"} == 1) > 300
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        labels: { severity: warning }
        annotations:
          summary: A membership change is blocked.
          description: '{{ $labels.job }}: blocked for {{ $value }} s by {{ $labels.reason }}.'
          runbook_url: docs/runbooks.md#scaling-does-not-finish
      - alert: KeelsonLearnerStuck
        expr: >-
          keelson_controller_learners{job=~".*keelson.*"} > 0 and keelson_controller_lease_held{job=~".*keelson.*"} == 1
          and delta(keelson_controller_learner_lag_entries{job=~".*keelson.*"}[10m]) >= 0
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A learner is not catching up.
          description: '{{ $labels.job }}: the lag of the learner has not decreased for ten minutes.'
          runbook_url: docs/runbooks.md#scaling-does-not-finish
      - alert: KeelsonMemberReplaced
        expr: increase(keelson_controller_replacements_total{job=~".*keelson.*"}[1h]) > 0
        labels: { severity: info }
        annotations:
          summary: A member was replaced.
          description: '{{ $labels.job }}: the cause was {{ $labels.cause }}.'
          runbook_url: docs/runbooks.md#member-replaced
      # The next alerts follow the controller's conditions. The last value bridges a change of the active controller, and a change
      # of the reason does not restart the wait. A paused or hibernated release raises none of them.
      - alert: KeelsonUnavailable
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          (last_over_time(keelson_controller_condition{job=~".*keelson.*", type="Available", status="False", reason!="Restoring"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The release is not available.
          description: '{{ $labels.job }}: the controller finds no leader. The condition Available gives the reason.'
          runbook_url: docs/runbooks.md#release-unavailable-or-degraded
      # Members that are away and a lost quorum have their own alerts.
      - alert: KeelsonDegraded
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          (last_over_time(keelson_controller_condition{job=~".*keelson.*", type="Degraded", status="True", reason!~"MemberAway|QuorumLost"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A pod cannot run its member.
          description: '{{ $labels.job }}: the condition Degraded names the pod and the cause.'
          runbook_url: docs/runbooks.md#release-unavailable-or-degraded
      - alert: KeelsonCertificatesNotSynced
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          (last_over_time(keelson_controller_condition{job=~".*keelson.*", type="CertificatesSynced", status="False"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A CA was replaced, or a certificate is not issued.
          description: '{{ $labels.job }}: connections will fail when the certificates are renewed or expire. The condition CertificatesSynced gives the remedy.'
          runbook_url: docs/runbooks.md#certificates-not-synced
      - alert: KeelsonVolumesNotSynced
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          (last_over_time(keelson_controller_condition{job=~".*keelson.*", type="VolumesSynced", status="False"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The volumes do not match the values.
          description: '{{ $labels.job }}: the condition VolumesSynced names the claim and the cause.'
          runbook_url: docs/runbooks.md#volume-does-not-grow
      - alert: KeelsonRestoreBlocked
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          (last_over_time(keelson_controller_condition{job=~".*keelson.*", type="Restoring", reason=~"RestoreFailed|RestoreHeld"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A restore has failed or is blocked.
          description: '{{ $labels.job }}: the cluster does not serve. The condition Restoring gives the remedy.'
          runbook_url: docs/runbooks.md#release-does-not-settle
      - alert: KeelsonNotSettled
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          (last_over_time(keelson_controller_condition{job=~".*keelson.*", type="Settled", reason="Progressing"}[2m]))
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"Paused|Hibernated", status="True"}[2m])
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type=~"MembershipSynced|VolumesSynced", status="False"}[2m])
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: A change of the release does not finish.
          description: '{{ $labels.job }}: the condition Settled names the step or the pod.'
          runbook_url: docs/runbooks.md#release-does-not-settle
      # A controller whose passes fail keeps exporting its last conditions.
      - alert: KeelsonControllerFailing
        expr: >-
          increase(keelson_controller_reconcile_total{job=~".*keelson.*", result="error"}[5m]) > 0
          and ignoring (result) changes(keelson_controller_last_success_timestamp_seconds{job=~".*keelson.*"}[5m]) == 0
          and ignoring (result) keelson_controller_lease_held{job=~".*keelson.*"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The controller cannot reconcile.
          description: '{{ $labels.job }}: every pass of {{ or $labels.pod $labels.instance }} fails, so its conditions are outdated. Its log gives the error.'
          runbook_url: docs/runbooks.md#controller-down
      - alert: KeelsonBackupFailed
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(keelson_controller_backup_failing{job=~".*keelson.*"}[2m])) == 1
          unless ignoring (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone, cronjob, type, status, reason)
          last_over_time(keelson_controller_condition{job=~".*keelson.*", type="Hibernated", status="True"}[2m])
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A backup has failed.
          description: '{{ $labels.namespace }}/{{ $labels.cronjob }}: a backup has failed, and none has succeeded since.'
          runbook_url: docs/runbooks.md#stale-backup
      # A cluster without a controller has no such series, so it does not trigger this alert.
      - alert: KeelsonControllerDown
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_controller_lease_held{job=~".*keelson.*"}) < 1
          or max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (last_over_time(keelson_controller_lease_held{job=~".*keelson.*"}[1h]))
          unless max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_controller_lease_held{job=~".*keelson.*"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: No controller is active.
          description: '{{ $labels.job }}: no controller holds the Lease. The cluster keeps serving, but it cannot be scaled.'
          runbook_url: docs/runbooks.md#controller-down
  # Only members with --enable-c-raft have these series.
  - name: keelson-regions
    rules:
      - alert: KeelsonRegionAway
        expr: >-
          avg without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_craft_region_up_count{job=~".*keelson.*"}) <= 0.5
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: A region is unreachable.
          description: '{{ $labels.job }}: at least half of the members have no contact with the leader of region {{ $labels.peer_region }}.'
          runbook_url: docs/runbooks.md#region-down
      - alert: KeelsonRegionBehind
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_craft_region_lag_entries{job=~".*keelson.*"}) > 50000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A region is lagging.
          description: '{{ $labels.job }}: {{ $labels.peer_region }} is {{ $value }} entries behind.'
          runbook_url: docs/runbooks.md#region-behind
  # Only clusters that follow, feed or guard another cluster have these series.
  - name: keelson-replica
    rules:
      # Kubernetes compacts after five minutes, and a replica cannot catch up across a compaction, so this alert fires early.
      # A feed that is waiting for its target and a former source have no lag series, so they do not trigger it.
      - alert: KeelsonReplicaBehind
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_replica_lag_seconds{job=~".*keelson.*"} > 10
          or keelson_replica_lag_seconds{job=~".*keelson.*"} and keelson_replica_remote_up_count{job=~".*keelson.*"} == 0)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A replica is lagging or disconnected.
          description: '{{ $labels.job }}: the {{ $labels.remote }} is unreachable or the copy is slow. The lag is {{ $value | humanizeDuration }}.'
          runbook_url: docs/runbooks.md#replica-behind
      - alert: KeelsonReplicaDiverged
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_replica_phase_info{job=~".*keelson.*", phase=~"diverged|feed_stopped"}
          or keelson_replica_lost_revisions_count{job=~".*keelson.*"} > 0)
        labels: { severity: critical }
        annotations:
          summary: A cluster and its source have different histories.
          description: >-
            {{ $labels.job }}: {{ if eq $labels.phase "diverged" }}the replica has stopped copying{{ else if $labels.phase
            }}the feed has stopped and must be started again{{ else }}the former source has
            {{ $value }} revisions that this cluster lacks{{ end }}.
          runbook_url: docs/runbooks.md#replica-diverged
