# Recording rules and alerts for clusters whose scrape job name contains `keelson`. See docs/guides/monitoring.md for setup.
# Alerts whose names start with etcd use the names, metrics and thresholds of etcd's alerts. Comments note any differences.
# A cluster is the series that differ only in the labels of a pod and its node. If your targets have another such label, add it to
# each list that has `nodename`. The chart does that for its own relabelings.
# Give every series a job selector. The chart narrows these selectors to one release: see templates/monitoring/_rules.tpl.
# A `summary` states the condition with its threshold. A `remedy` has the steps, and alerts with one `runbook_url` share it.
# `npm run generate -- docs` writes both into docs/runbooks.md.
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
          summary: Prometheus or the other members cannot reach a member.
          description: '{{ $labels.job }}: {{ $value }} members are unreachable from Prometheus or from their peers.'
          remedy: &member-down |-
            1. Run `keelsonctl doctor`. If it finds a quorum and all members, the fault is between Prometheus and the members.
            2. If the member has exited, read its last `fatal` log line, and see docs/guides/operations.md#exit-codes. For the event `MemberDiverged`, follow docs/runbooks.md#members-have-different-data.
            3. If the member runs, check that the others can reach its peer URL. Look for DNS, firewall and TLS errors.
            4. Fix the cause and start the member, which catches up by itself. If its data is lost, follow docs/runbooks.md#replace-a-member.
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
          summary: The cluster may have lost its quorum, because at most half of its members can be scraped.
          description: '{{ $labels.job }}: only {{ $value }} members can be scraped, and none confirms a quorum.'
          remedy: *member-down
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
          remedy: |-
            1. Run `keelsonctl doctor` with the endpoints of all members. An election needs a majority of the voters.
            2. If only one member has no leader, repair its network connection to the others.
            3. If a majority is down, start those members. If a majority runs, check the peer network and look for stalled disks.
            4. Only if a majority cannot be recovered, follow docs/runbooks.md#quorum-lost-permanently.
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
          summary: The leader has changed at least 4 times in 15 minutes.
          description: '{{ $labels.job }}: {{ $value }} unplanned leader changes in 15 minutes. Check disk latency, CPU load and the network.'
          remedy: |-
            The usual cause is that the leader's heartbeats arrive late.

            1. Compare `nodejs_eventloop_lag_p99_seconds` and `etcd_network_peer_round_trip_time_seconds` with `--heartbeat-interval`.
            2. If the event loop lags, remove CPU throttling or reduce the load.
            3. Check the members for restarts and stalled disks.
            4. If the network is slow, raise `--heartbeat-interval` and `--election-timeout`, to the same values on all members.
          runbook_url: docs/runbooks.md#frequent-leader-changes
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: 100 * instance_method:grpc_server_failed:rate5m{job=~".*keelson.*"} / instance_method:grpc_server_handled:rate5m{job=~".*keelson.*"} > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More than 1% of the requests for one method fail.
          description: &failing '{{ $labels.job }}: {{ $value }}% of {{ $labels.grpc_method }} requests fail on {{ or $labels.pod $labels.instance }}.'
          remedy: &failed-requests |-
            1. Group `grpc_server_handled_total` by `grpc_code`. For the text of a client's error, see docs/reference/errors.md.
            2. For `ResourceExhausted`, check the quota with `keelsonctl doctor`. If `keelson_queue_full_total` names a full queue instead, reduce the load.
            3. For `Unavailable`, whatever its message is, follow docs/runbooks.md#no-connection-available.
            4. For `DeadlineExceeded`, follow docs/runbooks.md#slow-requests.
          runbook_url: docs/runbooks.md#failed-requests
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: 100 * instance_method:grpc_server_failed:rate5m{job=~".*keelson.*"} / instance_method:grpc_server_handled:rate5m{job=~".*keelson.*"} > 5
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: More than 5% of the requests for one method fail.
          description: *failing
          remedy: *failed-requests
          runbook_url: docs/runbooks.md#failed-requests
      # etcd's alert uses grpc_server_handling_seconds, which needs --metrics=extensive. This metric is always exported.
      - alert: etcdGRPCRequestsSlow
        expr: instance_type:etcd_server_request_duration_seconds:p99_5m{job=~".*keelson.*"} > 0.15
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The p99 latency of requests is above 150 ms.
          description: '{{ $labels.job }}: {{ $labels.type }} p99 latency on {{ or $labels.pod $labels.instance }} is {{ $value }} s.'
          remedy: &slow-requests |-
            1. Run `keelsonctl doctor` as a user with the root role, and read its findings from the top. The dashboard's row "Heaviest clients" and the console also show the load.
            2. If one client is heavy, follow docs/runbooks.md#one-client-overloads-the-cluster. Such a client also makes the disks look slow.
            3. If fsync is slow without such a client, follow docs/runbooks.md#slow-disk. If peer round trips are slow, check the network and the peer's event loop.
            4. If the rate of `keelson_event_loop_active_seconds_total` is near 1, the main thread, which serves all requests, is saturated. Reduce large range requests, or spread the clients over the members.
            5. For latency by stage, traces and CPU profiles, see docs/guides/monitoring.md#find-the-cause-of-slow-requests.
          runbook_url: docs/runbooks.md#slow-requests
      - alert: etcdMemberCommunicationSlow
        expr: instance_peer:etcd_network_peer_round_trip_time_seconds:p99_5m{job=~".*keelson.*"} > 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The p99 round trip to a peer is above 150 ms.
          description: '{{ $labels.job }}: p99 round-trip time from {{ or $labels.pod $labels.instance }} to member {{ $labels.To }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.To | query }} ({{ first . | label "name" }}){{ end }} is {{ $value }} s.'
          remedy: *slow-requests
          runbook_url: docs/runbooks.md#slow-requests
      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*keelson.*"}[15m]) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: More than 5 proposals fail per second.
          description: '{{ $labels.job }}: {{ $value }} proposals per second fail on {{ or $labels.pod $labels.instance }}.'
          remedy: *failed-requests
          runbook_url: docs/runbooks.md#failed-requests
      - alert: etcdHighFsyncDurations
        expr: instance:etcd_disk_wal_fsync_duration_seconds:p99_5m{job=~".*keelson.*"} > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The p99 latency of WAL fsync is above 500 ms.
          description: &fsync '{{ $labels.job }}: fsync p99 on {{ or $labels.pod $labels.instance }} is {{ $value }} s.'
          remedy: &slow-disk |-
            1. Rule out a heavy client with `keelsonctl doctor`, above all if every member's disk is slow.
            2. A leader whose disk is much slower than its peers' disks transfers the leadership by itself. Run `keelsonctl move-leader` only if `doctor` advises it, because a move to an equally slow member gains nothing.
            3. Move other workloads off the disk, and check the volume's IOPS limit. If `keelson_rocksdb_pending_compaction_bytes` keeps growing, the disk cannot sustain the write throughput.
            4. Use a faster disk. On servers, you can follow docs/runbooks.md#move-the-raft-log-to-another-disk. On Kubernetes, see docs/guides/capacity.md#change-the-storage-class.
          runbook_url: docs/runbooks.md#slow-disk
      - alert: etcdHighFsyncDurations
        expr: instance:etcd_disk_wal_fsync_duration_seconds:p99_5m{job=~".*keelson.*"} > 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The p99 latency of WAL fsync is above 1 second.
          description: *fsync
          remedy: *slow-disk
          runbook_url: docs/runbooks.md#slow-disk
      - alert: etcdHighCommitDurations
        expr: instance:etcd_disk_backend_commit_duration_seconds:p99_5m{job=~".*keelson.*"} > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The p99 latency of storage engine writes is above 250 ms.
          description: '{{ $labels.job }}: storage write p99 on {{ or $labels.pod $labels.instance }} is {{ $value }} s.'
          remedy: *slow-disk
          runbook_url: docs/runbooks.md#slow-disk
      # Keelson's quota applies to the size in use. etcd's alert uses the total file size.
      - alert: etcdDatabaseQuotaLowSpace
        expr: >-
          100 * last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"}[5m])
          / (last_over_time(etcd_server_quota_backend_bytes{job=~".*keelson.*"}[5m]) > 0) > 95
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The database uses more than 95% of its quota.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} uses {{ $value }}% of its quota. At 100% it rejects writes.'
          remedy: &quota-nearly-full |-
            1. Find the largest prefixes with `keelsonctl weigh /`, and delete the keys that you do not need.
            2. Deletes free no space until they are compacted, so run `keelsonctl compaction REVISION` with the revision from `keelsonctl endpoint status -w json`. A compaction cannot be undone, so save a snapshot first if you may need the history.
            3. To keep the data instead, raise the quota: see docs/guides/capacity.md#space-quota.
            4. To prevent a recurrence, see docs/guides/capacity.md#compact-to-fit (Beta).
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
          summary: The store uses more than 75% of its quota or memory budget, and compaction to fit is off.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} uses {{ $value | humanizePercentage }} of its quota or memory budget. Set --compact-to-fit=always to remove the oldest history in time.'
          remedy: |-
            1. Run `keelsonctl weigh /`, which shows how much of each prefix is history. If the current values take the space instead, follow docs/runbooks.md#quota-nearly-full.
            2. If you may need the oldest revisions, start an archive or save a snapshot, because a compaction cannot be undone.
            3. Restart one member at a time with `KEELSON_COMPACT_TO_FIT=always` (Beta), or upgrade the chart with `--set compactToFit=always`. Do not also pass the flag `--compact-to-fit`, because a member does not start with both. See docs/guides/capacity.md#compact-to-fit.
            4. Check that `keelson_compact_to_fit_enabled_count` is 1 on all members. An existing NOSPACE alarm clears a few seconds after the first compaction.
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
          summary: A prefix uses at least 80% of its quota.
          description: '{{ $labels.job }}: {{ $labels.prefix }} uses {{ $value | humanizePercentage }} of its limit on {{ $labels.limit }}. At 100% its writes are rejected.'
          remedy: |-
            A client gets `keelson: quota exceeded` at the limit. Writes under other prefixes are not affected.

            1. Run `keelsonctl quota list`, and `keelsonctl weigh PREFIX` to see which keys take the space. A prefix such as `#2` in the alert is a position in that list.
            2. Delete the keys that the tenant no longer needs. This frees the prefix's quota at once, without a compaction.
            3. Otherwise raise the limit with `keelsonctl quota set`, and repeat in that command the limits that should stay the same. Check that `--quota-backend-bytes` has room for the new limit.
            4. If clients get `write rate quota exceeded`, compare the rate of `keelson_quota_written_bytes_total` with the limit. Slow the client down, or raise the quota's `--write-bytes-per-second`.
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
          summary: Less than 20% of the memory budget is left.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} has {{ $value | humanizePercentage }} left; at 0 it rejects writes.'
          remedy: |-
            A member keeps an index of all keys and revisions in memory, and raises NOSPACE when that data has used up its memory budget.

            1. Delete unneeded keys in several small ranges, and compact. This frees all ranges but the last, because a compaction at revision N does not free the keys that were deleted at N. A compaction cannot be undone.
            2. Compact again after further writes, to free the last range.
            3. If that is not enough, give all members more memory, and run `keelsonctl alarm disarm` if the alarm is raised. See docs/guides/capacity.md#memory.
          runbook_url: docs/runbooks.md#memory-nearly-full
      - alert: KeelsonConnectionLimitReached
        expr: increase(keelson_connections_rejected_total{job=~".*keelson.*"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A member rejects new connections.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} has reached its limit of {{ $labels.kind }} connections.'
          remedy: |-
            1. List the connections with `ss -tnp`, and fix or restart any client that leaks them. The alert's label `kind` names the limit.
            2. If the connections are legitimate, raise the member's limit of open files (`LimitNOFILE`, `ulimit -n`), or add a gRPC proxy.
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
          summary: The database will reach its quota within 4 hours.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} will reach its quota at the growth rate of the last four hours.'
          remedy: *quota-nearly-full
          runbook_url: docs/runbooks.md#quota-nearly-full
      - alert: etcdDatabaseHighFragmentationRatio
        expr: >-
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"}[5m])
          / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*keelson.*"}[5m]) < 0.5
          and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*keelson.*"} > 104857600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More than 50% of the database's disk space is unused, and more than 100 MiB is in use.
          description: '{{ $labels.job }}: {{ $value | humanizePercentage }} of the database files on {{ or $labels.pod $labels.instance }} is in use.'
          remedy: |-
            Members reclaim the space in the background, so wait after a large compaction. If the space stays unused, run `keelsonctl defrag --rolling`.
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
          remedy: *member-down
          runbook_url: docs/runbooks.md#member-down
      - alert: KeelsonAlarm
        expr: etcd_debugging_server_alarms{job=~".*keelson.*", alarm_type=~"NOSPACE|CORRUPT"} == 1
        labels: { severity: critical }
        annotations:
          summary: A NOSPACE or CORRUPT alarm is active, so the cluster rejects writes.
          description: '{{ $labels.job }}: {{ $labels.alarm_type }} for member {{ $labels.server_id }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.server_id | query }} ({{ first . | label "name" }}){{ end }}.'
          remedy: |-
            1. Run `keelsonctl doctor`, which shows the alarm type and the member. For NOSPACE, it also names the limit that was reached.
            2. For NOSPACE, follow docs/runbooks.md#quota-nearly-full or docs/runbooks.md#memory-nearly-full. The alarm clears by itself about five seconds after a compaction leaves a tenth of both limits free, and needs no `defrag`.
            3. Run `keelsonctl alarm disarm` for NOSPACE only if you have raised a limit instead of compacting, or if the members run with `--auto-disarm-nospace=false`.
            4. Do not disarm a CORRUPT alarm yet, because it may be the fence of a promoted standby. Follow docs/runbooks.md#corrupt-alarm.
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
          summary: The members of one scrape job report different cluster IDs.
          description: '{{ $labels.job }}: the members report different cluster IDs.'
          remedy: |-
            Check that the scrape job does not simply cover two separate clusters. Otherwise delete nothing, and save a snapshot of each cluster before you choose one.
          runbook_url: docs/runbooks.md#split-brain
      - alert: KeelsonStateDamaged
        expr: keelson_state_damaged_count{job=~".*keelson.*"} == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A member has damaged data.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} found damage over 5 minutes ago, and has not repaired it.'
          remedy: &damaged-files |-
            Do not restart the member, because its state may not open again. Start all other members, so that it can repair itself from the leader, and follow the `advice` in its latest warning or error. Check its disk, and replace the disk if damage recurs.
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
          summary: A member has repaired damaged files in the last hour.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} repaired itself in the last hour. Check its disk.'
          remedy: *damaged-files
          runbook_url: docs/runbooks.md#damaged-files
      - alert: KeelsonDataKept
        expr: sum without (kind) (keelson_kept_data_count{job=~".*keelson.*"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A member keeps data that may hold writes that the cluster lacks.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} keeps data that only an operator deletes.'
          remedy: |-
            List the directories with `keelsonctl kept list --data-dir DIR` on that member. Delete a directory only after you have saved it, or know that nobody needs its writes.
          runbook_url: docs/runbooks.md#kept-data
      # After this time the member transfers leadership, or its clients move to other members.
      - alert: KeelsonDiskStalled
        expr: keelson_disk_silence_seconds{job=~".*keelson.*"} > 2
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: A disk has completed no operation for more than 2 seconds.
          description: '{{ $labels.job }}: no disk operation has completed on {{ or $labels.pod $labels.instance }} for {{ $value | humanizeDuration }}.'
          remedy: |-
            The member transfers the leadership by itself, and sends its clients to the other members. The latency histograms do not show a stall, but `keelson_disk_silence_seconds` shows how long it has lasted.

            1. Confirm that another member leads, and that the clients have moved.
            2. Check the volume, its network connection and the kernel log. The member resumes without a restart when the disk responds.
            3. If the volume does not recover and the other members have a quorum, follow docs/runbooks.md#replace-a-member.
          runbook_url: docs/runbooks.md#stalled-disk
      - alert: KeelsonMemberSick
        expr: keelson_member_sick_count{job=~".*keelson.*"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A member is stalled, cut off, isolated or slow.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} is {{ $labels.condition }}, and the cause is its {{ $labels.cause }}.'
          remedy: |-
            As long as the other members are healthy, Keelson moves the leadership and the clients to them. See docs/guides/sick-member.md.

            1. Postpone maintenance on the other members. If one of them stopped, the quorum would depend on the sick member.
            2. Run `keelsonctl doctor`, which names the cause and what to check, and remove that cause. The member returns to service without a restart, and a slow member does so after 30 seconds or more.
            3. If the machine cannot be fixed and the other members have a quorum, follow docs/runbooks.md#replace-a-member.
          runbook_url: docs/runbooks.md#sick-member
      - alert: KeelsonApplyBacklog
        expr: instance_queue:keelson_queue_depth:ratio{job=~".*keelson.*", queue=~"write-behind|apply-backlog"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A queue of entries that wait to be applied or stored is more than 80% full.
          description: '{{ $labels.job }}: the {{ $labels.queue }} queue on {{ or $labels.pod $labels.instance }} is {{ $value | humanizePercentage }} full.'
          remedy: *slow-disk
          runbook_url: docs/runbooks.md#slow-disk
      # Half of the default --heartbeat-interval.
      - alert: KeelsonEventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds{job=~".*keelson.*"} > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The p99 lag of the event loop is above 50 ms.
          description: '{{ $labels.job }}: event loop lag p99 on {{ or $labels.pod $labels.instance }} is {{ $value }} s, which delays heartbeats.'
          remedy: *slow-requests
          runbook_url: docs/runbooks.md#slow-requests
      # Beyond --snapshot-catchup-entries (5000), the leader reads the entries from disk, or sends a snapshot.
      - alert: KeelsonMemberBehind
        expr: keelson_raft_peer_lag_entries{job=~".*keelson.*"} > 5000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A follower is more than 5,000 entries behind.
          description: '{{ $labels.job }}: member {{ $labels.To }}{{ with printf "last_over_time(keelson_member_info{job=%q, member_id=%q}[1d])" $labels.job $labels.To | query }} ({{ first . | label "name" }}){{ end }} is {{ $value }} entries behind.'
          remedy: |-
            The leader sends a snapshot if it no longer has the missing log entries. Members keep 64 to 256 MiB of log, or a quarter of the store if that is more. They keep less when the disk is nearly full, and none with C-Raft.

            1. Wait while `keelson_raft_peer_lag_entries` falls or `keelson_snapshot_sent_bytes` rises. An interrupted transfer usually continues from the files that have already arrived.
            2. If the leader logs `no space for a snapshot` or `that member needs another snapshot`, follow that line's advice.
            3. If the member keeps falling behind, give it a faster disk, CPU or link. Each must sustain more than the cluster's write throughput.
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
          remedy: *slow-disk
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
          remedy: |-
            With `--audit-log-on-failure=reject`, requests fail with `this member cannot write its audit log`, and Go clients report `there is no connection available` for writes.

            1. If the member logs `cannot write the audit log`, follow that line's `advice`.
            2. Otherwise the output is too slow, and `keelson_audit_queue_bytes` is high. Check the disk or the program that reads stdout. `keelsonctl clients` shows whether one client causes most of the lines.
            3. If the load is normal, restart the members one at a time with a lower `--audit-log-level` or a faster output.
          runbook_url: docs/runbooks.md#audit-log-failing
      - alert: KeelsonCertificateExpires
        expr: keelson_tls_certificate_not_after_seconds{job=~".*keelson.*"} - time() < 7 * 24 * 60 * 60
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: A certificate expires within 7 days, or has expired.
          description: '{{ $labels.job }}: {{ $labels.file }} on {{ or $labels.pod $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          remedy: |-
            1. Renew the certificate in the alert's label `file`. Members reload it without a restart: see docs/guides/security.md#rotating-certificates.
            2. If the controller or cert-manager should have renewed it, read that program's log. Some issuers do not renew the peer certificate, because it reuses its key: see docs/guides/kubernetes-certificates.md#issuers-that-refuse-a-reused-key.
            3. Confirm that `keelson_tls_certificate_not_after_seconds` has increased.
          runbook_url: docs/runbooks.md#certificate-expiring
      - alert: KeelsonTlsFilesUnusable
        expr: keelson_tls_unusable_updates_count{job=~".*keelson.*"} > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A changed certificate, key, CA or revocation list cannot be used.
          description: '{{ $labels.job }}: {{ or $labels.pod $labels.instance }} still uses its previous certificate, CAs and revocation list, and may not start again.'
          remedy: |-
            The member keeps using its previous files, so it still admits clients that you have just revoked.

            1. Correct the file that the log line `changed TLS files are unusable` names, or put the previous file back. Do not restart the member before that, because it may not start.
            2. Confirm that `keelson_tls_unusable_updates_count` is 0. The member checks the files at each scrape of its metrics.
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
          summary: No backup has succeeded for 2 schedule intervals.
          description: '{{ $labels.namespace }}/{{ $labels.cronjob }}: the last successful backup is {{ $value | humanizeDuration }} old.'
          remedy: &stale-backup |-
            1. Run `kubectl keelson k8s status`, which shows the last success and the error of the latest Job.
            2. Fix the cause, such as invalid credentials or a low `backup.timeoutSeconds`. Backups also fail while a release is scaled to 0. For a full volume, follow docs/runbooks.md#backup-volume-full.
            3. Run `kubectl keelson backup`, and confirm that it succeeds.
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
          summary: The archiver is down, or more than 2 minutes behind.
          description: '{{ $labels.job }}: the archiver is down or more than two minutes behind.'
          remedy: |-
            A disaster would lose the recent changes. `keelsonctl archive list ARCHIVE` shows the last time that can be restored.

            1. Confirm that the archiver runs. Its log, `/status` on its metrics port and `kubectl keelson k8s status` name the request that fails.
            2. Fix the cause, such as rejected credentials or a cluster without a leader. The archiver then catches up by itself.
            3. If the volume is full, enlarge it, restart the archiver with a lower `--keep`, or run `keelsonctl archive prune ARCHIVE --keep 2`. Run a prune with `--dry-run` first, because it also deletes the archived data of a cluster that this one has replaced.
            4. If the archiver reports another archiver, another cluster or a fence, follow its message. If you have promoted no standby, the fence is the alarm of a member that has since been removed: see docs/runbooks.md#corrupt-alarm.
          runbook_url: docs/runbooks.md#archive-behind
      - alert: KeelsonArchiveDamaged
        expr: keelson_archive_damaged_files_count{job=~".*keelson.*"} > 0
        labels: { severity: warning }
        annotations:
          summary: The archive has missing or damaged files.
          description: '{{ $labels.job }}: some archived points cannot be restored (damaged files: {{ $value }}).'
          remedy: |-
            The damaged generation cannot be restored beyond the damaged file. If it was the newest generation, the archiver has already started a new one.

            1. Run `keelsonctl archive verify ARCHIVE`, which names each damaged file and the last point before it that can be restored.
            2. Find the cause, such as a failing disk, or a lifecycle rule of the bucket that deletes objects or moves them to cold storage.
            3. If the bucket keeps old versions of its objects, or the volume has a backup, put the file back. The alert resolves at the next verification or restart.
            4. Otherwise the alert resolves when the generation expires. `keelsonctl archive prune` can delete the generation sooner, but also deletes all older generations.
          runbook_url: docs/runbooks.md#archive-damaged
      - alert: KeelsonArchiveGap
        expr: time() - keelson_archive_last_gap_timestamp_seconds{job=~".*keelson.*"} < 3600 and keelson_archive_gaps_total{job=~".*keelson.*"} > 0
        labels: { severity: warning }
        annotations:
          summary: The archive has lost revisions in the last hour.
          description: '{{ $labels.job }}: the archiver found a gap {{ $value | humanizeDuration }} ago.'
          remedy: |-
            The archiver has started again from a new base snapshot, and the missed revisions cannot be restored.

            1. Read the reason in the log line `the archive has a gap`. `keelsonctl archive list ARCHIVE` shows the period.
            2. If the cluster compacted the revisions before the archiver had read them, keep more history. The history must cover the longest outage of the archiver, and the time that a base snapshot takes to save.
            3. If the cluster's data differs from the archive's, the cluster was restored or has lost its data. The archived data from before the gap then does not expire by itself: see docs/guides/backup.md#retention.
          runbook_url: docs/runbooks.md#archive-gap
      - alert: KeelsonArchiveBaseStale
        expr: keelson_archive_base_age_seconds{job=~".*keelson.*"} > 1.5 * keelson_archive_base_interval_seconds{job=~".*keelson.*"}
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The newest base snapshot of the archive is older than 1.5 times its interval.
          description: '{{ $labels.job }}: the newest base snapshot is {{ $value | humanizeDuration }} old.'
          remedy: |-
            Until the archiver completes a new base snapshot, restores take longer, and old generations do not expire.

            1. If the archiver logs `cannot save a base`, make room for one more snapshot in the archive. If the archive is encrypted, also make room in `TMPDIR`.
            2. Otherwise the archiver is too far behind to switch to the new base. Follow docs/runbooks.md#archive-behind.
          runbook_url: docs/runbooks.md#stale-archive-base
      - alert: KeelsonArchiveNotVerified
        expr: time() - keelson_archive_verified_timestamp_seconds{job=~".*keelson.*"} > 2 * (keelson_archive_verify_interval_seconds{job=~".*keelson.*"} > 0)
        for: 3h
        labels: { severity: warning }
        annotations:
          summary: The newest verified point of the archive is older than 2 verification intervals.
          description: '{{ $labels.job }}: no recent point of the archive has been verified.'
          remedy: |-
            1. If the archiver logs `cannot verify the archive`, restore its read access, such as `s3:GetObject`, to the file that the line names. The archiver tries again each minute.
            2. If a verification takes longer than the interval, raise `--verify-every` or lower `--keep`.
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
          remedy: &quorum-at-risk |-
            A voter is active if it is steadily connected to the leader, responds, and has nearly all of the log. A rolling upgrade does not raise this alert if each pod returns within two minutes.

            1. Pause node drains and upgrades.
            2. Find the inactive voters. `kubectl keelson k8s status` shows them as the controller sees them, and `kubectl keelson doctor` as the members see them.
            3. Bring the pods back, as the events `PodFailing`, `PodMissing` and `PodUnreachable` say. Delete nothing for `PodUnreachable`, which means that the members work.
            4. If a node is permanently lost together with its volume, and `doctor` confirms a quorum, follow docs/runbooks.md#replace-a-member.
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
          remedy: *quorum-at-risk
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
          remedy: &scaling-does-not-finish |-
            1. Read the events of the StatefulSet, which say what the controller is waiting for.
            2. For `ScaleHeld`, bring the inactive voters back. The controller removes a voter or promotes a learner only if an active quorum exists both before and after the change.
            3. For a pending or failing pod, read `kubectl describe pod`. For a learner that does not catch up, follow docs/runbooks.md#member-behind.
            4. If scaling does not finish and no alert fires, check for the condition `Paused`, and remove the annotation `keelson/paused`.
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
          remedy: |-
            The user, role or quota stays as it was.

            1. Read the condition `AccessSynced` in `kubectl keelson k8s status`, and correct the Secret or the value that it names.
            2. If root's password differs from the one in its Secret, correct the Secret soon, because backups cannot log in until then.
            3. If the API server responds with 403 under `rbac.create=false`, give the controller `get` on each user's Secret, and `create` and `patch` for the generated Secrets, including `NAME-root-copy`.
            4. If the ConfigMaps of a large declaration are missing or outdated, apply the chart again. A restored cluster serves no client until then.
          runbook_url: docs/runbooks.md#declared-access-not-applied
      - alert: KeelsonBackupsNotContinued
        expr: >-
          keelson_controller_backups_not_continued{job=~".*keelson.*"} > 0 and keelson_controller_lease_held{job=~".*keelson.*"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: This cluster does not continue the backups in its target.
          description: '{{ $labels.job }}: {{ $value }} snapshots are from a history that this cluster has not replaced. It may have lost its data, or share its target.'
          remedy: |-
            Leave the snapshots in place, because they may be the last copy of their data. Read the log of the latest backup Job, which names each file and the reason, and check whether the cluster has come back empty or shares its target with another cluster.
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
          summary: A membership change has been blocked for more than 5 minutes.
          description: '{{ $labels.job }}: blocked for {{ $value }} s by {{ $labels.reason }}.'
          remedy: *scaling-does-not-finish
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
          remedy: *scaling-does-not-finish
          runbook_url: docs/runbooks.md#scaling-does-not-finish
      - alert: KeelsonMemberReplaced
        expr: increase(keelson_controller_replacements_total{job=~".*keelson.*"}[1h]) > 0
        labels: { severity: info }
        annotations:
          summary: The controller has replaced a member in the last hour.
          description: '{{ $labels.job }}: the cause was {{ $labels.cause }}.'
          remedy: |-
            The alert's label `cause` gives the reason, such as a lost volume, a damaged Raft log, or repairs that kept failing. You need not repair anything.

            1. Confirm with `kubectl keelson k8s status` that all members are voters.
            2. If the replacement was unexpected, investigate the node and its storage. After damage, the new member uses the same volume. To leave a failing disk, follow docs/runbooks.md#replace-a-member.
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
          summary: The release is not available, because the controller finds no leader.
          description: '{{ $labels.job }}: the controller finds no leader. The condition Available gives the reason.'
          remedy: &release-unavailable-or-degraded |-
            1. Read the reason of the conditions `Available` and `Degraded` in `kubectl keelson k8s status`.
            2. For `NotBootstrapped`, `PodFailing` or `PodMissing`, fix the cause in the message, such as an image, a Secret or a volume that is missing.
            3. For `NoLeader` or `QuorumLost`, follow docs/runbooks.md#no-leader. For any other reason, follow the message, and delete no volume before you have read it.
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
          summary: A pod cannot start, is missing, has lost its data, or cannot connect to its peers.
          description: '{{ $labels.job }}: the condition Degraded names the pod and the cause.'
          remedy: *release-unavailable-or-degraded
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
          remedy: |-
            The members still use their current certificates, but connections will fail when these are renewed or expire.

            1. Run `kubectl keelson doctor`, which names the Secret or the Certificate, and the remedy.
            2. To bring back a lost CA (`AuthorityNotKept`), copy `data` from your saved copy of its Secret into the live Secret with `kubectl edit`. `kubectl create` fails, because the Secret already exists again, with a new CA.
            3. Without a saved copy, finish the replacement of the CA: see docs/guides/kubernetes-certificates.md#replace-a-ca or docs/guides/kubernetes-certificates.md#replace-a-ca-under-cert-manager.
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
          remedy: |-
            1. Read the cause and the remedy in the event `VolumeChangeBlocked`, or in the condition `VolumesSynced` of `kubectl keelson k8s status`. Restart pods only one at a time.
            2. If the driver expands only detached volumes, scale to 0, wait until `kubectl get pv` shows the new size, and scale back. To avoid this outage, see docs/guides/capacity.md#change-the-storage-class.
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
          remedy: &release-does-not-settle |-
            1. Run `kubectl keelson k8s status`, which names the step or the pod in the conditions `Settled` and `Restoring`.
            2. Read `kubectl describe pod` and the log of that pod. If new values caused the fault, roll them back.
            3. For a restore, follow the condition's message. The old data is kept.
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
          summary: A rollout or another change of the release does not finish.
          description: '{{ $labels.job }}: the condition Settled names the step or the pod.'
          remedy: *release-does-not-settle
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
          remedy: &controller-down |-
            The cluster keeps serving, but members cannot join or leave.

            1. Do not scale down until a controller runs.
            2. Read the status and the logs of the controller pods. Restore their access to the API server, and check the controller's Role.
            3. If the cluster lost its quorum because it was scaled down during the outage, scale it back up. The volumes are intact.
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
          summary: A backup has failed, and none has succeeded since.
          description: '{{ $labels.namespace }}/{{ $labels.cronjob }}: a backup has failed, and none has succeeded since.'
          remedy: *stale-backup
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
          remedy: *controller-down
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
          summary: At least 50% of the members cannot reach a region.
          description: '{{ $labels.job }}: at least half of the members have no contact with the leader of region {{ $labels.peer_region }}.'
          remedy: |-
            Run `keelsonctl region list` against a member of the affected region. Repair the links between the regions, or start enough members to restore that region's majority.
          runbook_url: docs/runbooks.md#region-down
      - alert: KeelsonRegionBehind
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_craft_region_lag_entries{job=~".*keelson.*"}) > 50000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A region is more than 50,000 entries behind.
          description: '{{ $labels.job }}: {{ $labels.peer_region }} is {{ $value }} entries behind.'
          remedy: |-
            Watch `keelson_craft_region_lag_entries`, and wait if the region is receiving a snapshot. Otherwise check the bandwidth between the regions, and the disks of the affected region: see docs/runbooks.md#slow-disk.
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
          summary: A standby or the target of a feed is disconnected, or more than 10 seconds behind.
          description: '{{ $labels.job }}: the {{ $labels.remote }} is unreachable or the copy is slow. The lag is {{ $value | humanizeDuration }}.'
          remedy: |-
            While a standby cannot reach its source, writes and linearizable reads at the standby fail.

            1. Run `keelsonctl replica status`, which shows the lag, the time of the last contact, the leader's error and the remedy.
            2. Fix the cause soon. Copying resumes by itself unless the source has compacted the missing revisions, and a Kubernetes API server compacts within minutes.
            3. Before you conclude that the source is lost, check it from its clients' side, because it may still serve them while only the standby is cut off. If the source is permanently lost, promote the standby with `keelsonctl replica promote --source-lost`: see docs/guides/standby.md#after-a-disaster.
          runbook_url: docs/runbooks.md#replica-behind
      - alert: KeelsonReplicaDiverged
        expr: >-
          max without (instance, pod, node, nodename, node_name, kubernetes_node, zone, availability_zone, topology_kubernetes_io_zone)
          (keelson_replica_phase_info{job=~".*keelson.*", phase=~"diverged|feed_stopped"}
          or keelson_replica_lost_revisions_count{job=~".*keelson.*"} > 0)
        labels: { severity: critical }
        annotations:
          summary: A cluster and its source have different timelines, or a feed has stopped.
          description: >-
            {{ $labels.job }}: {{ if eq $labels.phase "diverged" }}the replica has stopped copying{{ else if $labels.phase
            }}the feed has stopped and must be started again{{ else }}the former source has
            {{ $value }} revisions that this cluster lacks{{ end }}.
          remedy: |-
            Run `keelsonctl replica status`, which shows whether a feed has stopped, the standby has diverged, or the former source has writes that this cluster lacks. Do not rebuild a standby yet: if the source was wiped or restored, the standby may have the only good copy.
          runbook_url: docs/runbooks.md#replica-diverged
