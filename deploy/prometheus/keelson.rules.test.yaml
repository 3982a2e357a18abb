# promtool test rules keelson.rules.test.yaml; test/deploy/prometheus.chart.test.ts runs it. Each group is one situation, and says
# all alerts that fire in it, so that one that is too eager shows as well as one that sleeps.
rule_files: [keelson.rules.yaml]
evaluation_interval: 1m

tests:
  - name: two of three members are down
    interval: 1m
    input_series:
      - { series: 'up{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'up{job="keelson",instance="b"}', values: 1x10 0x50 }
      - { series: 'up{job="keelson",instance="c"}', values: 1x10 0x50 }
      - { series: 'etcd_server_has_leader{job="keelson",instance="a"}', values: 1x10 0x50 }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1x60 }
    alert_rule_test:
      - alertname: etcdInsufficientMembers
        eval_time: 16m
        exp_alerts:
          - exp_labels: { job: keelson, severity: critical }
            exp_annotations:
              summary: The cluster may have lost its quorum, because at most half of its members can be scraped.
              description: 'keelson: only 1 members can be scraped, and none confirms a quorum.'
              remedy: |-
                1. Run `keelsonctl doctor`. If it finds a quorum and all members, the fault is between Prometheus and the members.
                2. If the member has exited, read its last `fatal` log line, and see docs/guides/operations.md#exit-codes. For the event `MemberDiverged`, follow docs/runbooks.md#members-have-different-data.
                3. If the member runs, check that the others can reach its peer URL. Look for DNS, firewall and TLS errors.
                4. Fix the cause and start the member, which catches up by itself. If its data is lost, follow docs/runbooks.md#replace-a-member.
              runbook_url: docs/runbooks.md#member-down
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="etcdInsufficientMembers"}', value: 1 }
          - { labels: '{alertname="etcdNoLeader"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="etcdInsufficientMembers"}', value: 1 }
          - { labels: '{alertname="etcdMembersDown"}', value: 1 }
          - { labels: '{alertname="etcdNoLeader"}', value: 1 }

  - name: an archiver falls behind
    interval: 1m
    input_series:
      - { series: 'keelson_archive_lag_seconds{job="keelson/well/keelson-archive"}', values: 10x10 }
      - { series: 'keelson_archive_lag_seconds{job="keelson/behind/keelson-archive"}', values: 0+60x10 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="KeelsonArchiveBehind", job="keelson/behind/keelson-archive"}', value: 1 }

  - name: a region is cut off, and still hears itself
    interval: 1m
    input_series:
      - { series: 'keelson_craft_region_up_count{job="keelson",instance="a",peer_region="east"}', values: 1x20 }
      - { series: 'keelson_craft_region_up_count{job="keelson",instance="b",peer_region="east"}', values: 1x20 }
      - { series: 'keelson_craft_region_up_count{job="keelson",instance="c",peer_region="east"}', values: 0x20 }
      - { series: 'keelson_craft_region_up_count{job="keelson",instance="a",peer_region="south"}', values: 0x20 }
      - { series: 'keelson_craft_region_up_count{job="keelson",instance="b",peer_region="south"}', values: 0x20 }
      - { series: 'keelson_craft_region_up_count{job="keelson",instance="c",peer_region="south"}', values: 1x20 }
      - { series: 'keelson_craft_region_lag_entries{job="keelson",instance="a",peer_region="south"}', values: 0+20000x20 }
    promql_expr_test:
      - expr: count by (alertname, peer_region) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KeelsonRegionAway", peer_region="south"}', value: 1 }
          - { labels: '{alertname="KeelsonRegionBehind", peer_region="south"}', value: 1 }

  - name: one member runs short of memory, another of connections
    interval: 1m
    input_series:
      - { series: 'keelson_memory_headroom_ratio{job="keelson",instance="a"}', values: 0.1x20 }
      - { series: 'keelson_memory_headroom_ratio{job="keelson",instance="b"}', values: 0.3x20 }
      - { series: 'keelson_connections_rejected_total{job="keelson",instance="a",kind="client"}', values: 7x20 }
      - { series: 'keelson_connections_rejected_total{job="keelson",instance="b",kind="client"}', values: 0+5x20 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KeelsonMemoryHeadroomLow", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonConnectionLimitReached", instance="b"}', value: 1 }

  - name: history is a problem only without compaction to fit, and current values always are
    interval: 1m
    input_series:
      - { series: 'keelson_compact_to_fit_enabled_count{job="keelson-off",instance="a"}', values: 0x20 }
      - { series: 'keelson_compact_to_fit_current_values_ratio{job="keelson-off",instance="a"}', values: 0x20 }
      - { series: 'keelson_memory_headroom_ratio{job="keelson-off",instance="a"}', values: 0.1x20 }
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson-off",instance="a"}', values: 700+10x20 }
      - { series: 'etcd_server_quota_backend_bytes{job="keelson-off",instance="a"}', values: 1000x20 }
      - { series: 'keelson_compact_to_fit_enabled_count{job="keelson-history",instance="a"}', values: 1x20 }
      - { series: 'keelson_compact_to_fit_current_values_ratio{job="keelson-history",instance="a"}', values: 0.5x20 }
      - { series: 'keelson_memory_headroom_ratio{job="keelson-history",instance="a"}', values: 0.1x20 }
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson-history",instance="a"}', values: 700+10x20 }
      - { series: 'etcd_server_quota_backend_bytes{job="keelson-history",instance="a"}', values: 1000x20 }
      - { series: 'keelson_compact_to_fit_enabled_count{job="keelson-values",instance="a"}', values: 1x20 }
      - { series: 'keelson_compact_to_fit_current_values_ratio{job="keelson-values",instance="a"}', values: 0.85x20 }
      - { series: 'keelson_memory_headroom_ratio{job="keelson-values",instance="a"}', values: 0.1x20 }
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson-values",instance="a"}', values: 700+10x20 }
      - { series: 'etcd_server_quota_backend_bytes{job="keelson-values",instance="a"}', values: 1000x20 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KeelsonHistoryCanStopWrites", job="keelson-off"}', value: 1 }
          - { labels: '{alertname="KeelsonMemoryHeadroomLow", job="keelson-off"}', value: 1 }
          - { labels: '{alertname="KeelsonMemoryHeadroomLow", job="keelson-values"}', value: 1 }
          - { labels: '{alertname="etcdExcessiveDatabaseGrowth", job="keelson-off"}', value: 1 }
          - { labels: '{alertname="etcdExcessiveDatabaseGrowth", job="keelson-values"}', value: 1 }

  - name: a prefix reaches 80% of a limit, once for all members and only for the limits that it has
    interval: 1m
    input_series:
      - { series: 'keelson_quota_used_bytes{job="keelson",instance="a",prefix="/full/"}', values: 80x10 }
      - { series: 'keelson_quota_limit_bytes{job="keelson",instance="a",prefix="/full/"}', values: 100x10 }
      - { series: 'keelson_quota_used_bytes{job="keelson",instance="b",prefix="/full/"}', values: 80x10 }
      - { series: 'keelson_quota_limit_bytes{job="keelson",instance="b",prefix="/full/"}', values: 100x10 }
      - { series: 'keelson_quota_used_keys_count{job="keelson",instance="a",prefix="/full/"}', values: 9x10 }
      - { series: 'keelson_quota_limit_keys_count{job="keelson",instance="a",prefix="/full/"}', values: 10x10 }
      - { series: 'keelson_quota_used_bytes{job="keelson",instance="a",prefix="/many/"}', values: 999x10 }
      - { series: 'keelson_quota_used_keys_count{job="keelson",instance="a",prefix="/many/"}', values: 12x10 }
      - { series: 'keelson_quota_limit_keys_count{job="keelson",instance="a",prefix="/many/"}', values: 10x10 }
      - { series: 'keelson_quota_used_bytes{job="keelson",instance="a",prefix="/well/"}', values: 79x10 }
      - { series: 'keelson_quota_limit_bytes{job="keelson",instance="a",prefix="/well/"}', values: 100x10 }
    promql_expr_test:
      - expr: count by (alertname, prefix, limit) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KeelsonPrefixQuotaNearlyFull", prefix="/full/", limit="bytes"}', value: 1 }
          - { labels: '{alertname="KeelsonPrefixQuotaNearlyFull", prefix="/full/", limit="keys"}', value: 1 }
          - { labels: '{alertname="KeelsonPrefixQuotaNearlyFull", prefix="/many/", limit="keys"}', value: 1 }

  - name: replicas lag or lose their source, while a waiting feed and a stopped former source are normal
    interval: 1m
    input_series:
      - { series: 'keelson_replica_lag_seconds{job="keelson/well",instance="a",remote="source"}', values: 0.05x10 }
      - { series: 'keelson_replica_remote_up_count{job="keelson/well",instance="a",remote="source"}', values: 1x10 }
      - { series: 'keelson_replica_lag_seconds{job="keelson/burst",instance="a",remote="source"}', values: 0 0 0 0 0 40 0 0 }
      - { series: 'keelson_replica_remote_up_count{job="keelson/burst",instance="a",remote="source"}', values: 1x10 }
      - { series: 'keelson_replica_lag_seconds{job="keelson/slow",instance="a",remote="target"}', values: 0+20x10 }
      - { series: 'keelson_replica_remote_up_count{job="keelson/slow",instance="a",remote="target"}', values: 1x10 }
      - { series: 'keelson_replica_lag_seconds{job="keelson/disconnected",instance="a",remote="source"}', values: 0x10 }
      - { series: 'keelson_replica_remote_up_count{job="keelson/disconnected",instance="a",remote="source"}', values: 0x10 }
      - { series: 'keelson_replica_remote_up_count{job="keelson/waiting",instance="a",remote="target"}', values: 0x10 }
      - { series: 'keelson_replica_remote_up_count{job="keelson/promoted",instance="a",remote="former_source"}', values: 0x10 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KeelsonReplicaBehind", job="keelson/slow"}', value: 1 }
          - { labels: '{alertname="KeelsonReplicaBehind", job="keelson/disconnected"}', value: 1 }

  - name: damage that lasts is critical, a repair is a warning, and an earlier repair is neither
    interval: 1m
    input_series:
      - { series: 'keelson_state_damaged_count{job="keelson",instance="restarted"}', values: 0 0 stale 0x7 }
      - { series: 'keelson_repairs_total{job="keelson",instance="restarted"}', values: 2 2 stale 2x7 }
      - { series: 'keelson_state_damaged_count{job="keelson",instance="waiting"}', values: 0 1x9 }
      - { series: 'keelson_state_damaged_count{job="keelson",instance="repairing"}', values: 0x6 1x3 }
      - { series: 'keelson_state_damaged_count{job="keelson",instance="repaired"}', values: 0 1 0x8 }
      - { series: 'keelson_repairs_total{job="keelson",instance="repaired"}', values: 0 0 1x8 }
      - { series: 'keelson_repairs_total{job="keelson",instance="old-0",pod="keelson-0"}', values: 0 0 stale }
      - { series: 'keelson_repairs_total{job="keelson",instance="new-0",pod="keelson-0"}', values: _ _ _ 1x6 }
      - { series: 'keelson_repairs_total{job="keelson",instance="old-1",pod="keelson-1"}', values: 1 1 stale }
      - { series: 'keelson_repairs_total{job="keelson",instance="new-1",pod="keelson-1"}', values: _ _ _ 1x6 }
      - { series: 'keelson_log_repairs_total{job="keelson",instance="log"}', values: 0 0 1x8 }
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="KeelsonStateDamaged", severity="critical", instance="waiting"}', value: 1 }
          - { labels: '{alertname="KeelsonDamageRepaired", severity="warning", instance="repaired"}', value: 1 }
          - { labels: '{alertname="KeelsonDamageRepaired", severity="warning", instance="log"}', value: 1 }
          - { labels: '{alertname="KeelsonDamageRepaired", severity="warning", instance="new-0"}', value: 1 }

  - name: kept data is one warning per member until it is removed
    interval: 1m
    input_series:
      - { series: 'keelson_kept_data_count{job="keelson",instance="both",kind="state"}', values: 1x9 }
      - { series: 'keelson_kept_data_count{job="keelson",instance="both",kind="member"}', values: 2x9 }
      - { series: 'keelson_kept_data_count{job="keelson",instance="removed",kind="state"}', values: 1x6 0x2 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="KeelsonDataKept", instance="both"}', value: 1 }

  - name: an audit log fails, drops lines or rejects requests
    interval: 1m
    input_series:
      - { series: 'keelson_audit_failing_count{job="keelson/well",instance="a"}', values: 0x10 }
      - { series: 'keelson_audit_dropped_lines_total{job="keelson/well",instance="a"}', values: 7x10 }
      - { series: 'keelson_audit_failing_count{job="keelson/full",instance="a"}', values: 1x10 }
      - { series: 'keelson_audit_dropped_lines_total{job="keelson/slow",instance="a"}', values: 0+5x10 }
      - { series: 'keelson_audit_rejected_requests_total{job="keelson/strict",instance="a"}', values: 0+5x10 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KeelsonAuditLogFailing", job="keelson/full"}', value: 1 }
          - { labels: '{alertname="KeelsonAuditLogFailing", job="keelson/slow"}', value: 1 }
          - { labels: '{alertname="KeelsonAuditLogFailing", job="keelson/strict"}', value: 1 }

  - name: a replica diverges, and a former source accepts writes
    interval: 1m
    input_series:
      - { series: 'keelson_replica_phase_info{job="keelson/well",instance="a",phase="following"}', values: 1x10 }
      - { series: 'keelson_replica_phase_info{job="keelson/diverged",instance="a",phase="diverged"}', values: 1x10 }
      - { series: 'keelson_replica_phase_info{job="keelson/diverged",instance="b",phase="diverged"}', values: 1x10 }
      - { series: 'keelson_replica_lost_revisions_count{job="keelson/fenced",instance="a",remote="former_source"}', values: 0x10 }
      - { series: 'keelson_replica_lost_revisions_count{job="keelson/written",instance="a",remote="former_source"}', values: 0 0 3x8 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="KeelsonReplicaDiverged", job="keelson/diverged"}', value: 1 }
          - { labels: '{alertname="KeelsonReplicaDiverged", job="keelson/written"}', value: 1 }

  - name: pending members count against the quorum, and pods that wait to join do not
    interval: 1m
    input_series:
      - { series: 'up{job="keelson/growing",instance="a"}', values: 1x10 }
      - { series: 'up{job="keelson/growing",instance="b"}', values: 0x10 }
      - { series: 'etcd_server_is_leader{job="keelson/growing",instance="a"}', values: 1x10 }
      - { series: 'up{job="keelson/unscraped",instance="a"}', values: 1x10 }
      - { series: 'up{job="keelson/unscraped",instance="b"}', values: 0x10 }
      - { series: 'etcd_server_has_leader{job="keelson/unscraped",instance="a"}', values: 1x10 }
      - { series: 'etcd_server_is_learner{job="keelson/unscraped",instance="a"}', values: 0x10 }
      - { series: 'up{job="keelson/one-left",instance="a"}', values: 1x10 }
      - { series: 'etcd_network_known_peers{job="keelson/one-left",instance="a",Local="1",Remote="1"}', values: 1x10 }
      - { series: 'etcd_network_known_peers{job="keelson/one-left",instance="a",Local="1",Remote="2"}', values: 1x10 }
      - { series: 'keelson_controller_lease_held{job="keelson/none-left-controller"}', values: 1x10 }
      - { series: 'keelson_controller_desired_replicas{job="keelson/none-left-controller"}', values: 3x10 }
      - { series: 'keelson_controller_quorum_margin{job="keelson/none-left-controller"}', values: -1x10 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="etcdInsufficientMembers", job="keelson/one-left"}', value: 1 }
          - { labels: '{alertname="etcdInsufficientMembers", job="keelson/none-left"}', value: 1 }

  - name: a rolling upgrade in which every pod transfers leadership is normal
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="old-2"}', values: 1 1 2 stale }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="old-1"}', values: 1 1 2 2 3 stale }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="old-0"}', values: 1 1 2 2 3 3 4 stale }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="new-2"}', values: _ _ _ 1 2 2 3x10 }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="new-1"}', values: _ _ _ _ _ 1 2x10 }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="new-0"}', values: _ _ _ _ _ _ _ 1x10 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 14m, exp_samples: [] }

  - name: unusable TLS files are reported, but not the moment between a new certificate and its key
    interval: 1m
    input_series:
      - { series: 'keelson_tls_unusable_updates_count{job="keelson",instance="a"}', values: 1x10 }
      - { series: 'keelson_tls_unusable_updates_count{job="keelson",instance="b"}', values: 0x5 1 0x3 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KeelsonTlsFilesUnusable", instance="a"}', value: 1 }

  - name: only the leading controller reports backups that the cluster does not continue
    interval: 1m
    input_series:
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="a"}', values: 1x10 }
      - { series: 'keelson_controller_backups_not_continued{job="keelson-controller",instance="a"}', values: 28x5 0x4 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="b"}', values: 0x10 }
      - { series: 'keelson_controller_backups_not_continued{job="keelson-controller",instance="b"}', values: 28x10 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="KeelsonBackupsNotContinued", severity="warning"}', value: 1 }
      - { expr: ALERTS, eval_time: 9m, exp_samples: [] }
