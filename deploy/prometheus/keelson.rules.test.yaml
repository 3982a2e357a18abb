# promtool test rules keelson.rules.test.yaml; test/deploy/prometheus.test.ts runs it. Each group is one situation, and says
# all alerts that fire in it, so that one that is too eager shows as well as one that sleeps.
rule_files: [keelson.rules.yaml]
evaluation_interval: 1m

tests:
  - name: all is well
    interval: 1m
    input_series:
      - { series: 'up{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'up{job="keelson",instance="b"}', values: 1x60 }
      - { series: 'up{job="keelson",instance="c"}', values: 1x60 }
      - { series: 'etcd_server_has_leader{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'etcd_network_peer_sent_failures_total{job="keelson",instance="a",To="b"}', values: 3x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Put",grpc_code="OK"}', values: 0+6000x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Put",grpc_code="Unavailable"}', values: 0+30x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Put",grpc_code="NotFound"}', values: 0+900x60 }
      - { series: 'etcd_server_request_duration_seconds_bucket{job="keelson",instance="a",type="Put",success="true",le="0.128"}', values: 0+600x60 }
      - { series: 'etcd_server_request_duration_seconds_bucket{job="keelson",instance="a",type="Put",success="true",le="+Inf"}', values: 0+600x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="a",le="0.064"}', values: 0+600x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="a",le="+Inf"}', values: 0+600x60 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="keelson",instance="a"}', values: 900000000x60 }
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson",instance="a"}', values: 800000000x60 }
      - { series: 'etcd_server_quota_backend_bytes{job="keelson",instance="a"}', values: 2147483648x60 }
      - { series: 'etcd_debugging_server_alarms{job="keelson",instance="a",server_id="1",alarm_type="NOSPACE"}', values: 0x60 }
      - { series: 'keelson_member_info{job="keelson",instance="a",cluster_id="1",member_id="1"}', values: 1x60 }
      - { series: 'keelson_member_info{job="keelson",instance="b",cluster_id="1",member_id="2"}', values: 1x60 }
      - { series: 'keelson_queue_depth_count{job="keelson",instance="a",queue="write-behind"}', values: 1000x60 }
      - { series: 'keelson_queue_limit_count{job="keelson",instance="a",queue="write-behind"}', values: 67108864x60 }
      - { series: 'nodejs_eventloop_lag_p99_seconds{job="keelson",instance="a"}', values: 0.012x60 }
      - { series: 'keelson_raft_peer_lag_entries{job="keelson",instance="a",To="b"}', values: 12x60 }
      - { series: 'keelson_rocksdb_stalls_total{job="keelson",instance="a"}', values: 4x60 }
      - { series: 'keelson_rocksdb_write_stopped_count{job="keelson",instance="a"}', values: 0x60 }
      - { series: 'keelson_tls_certificate_not_after_seconds{job="keelson",instance="a",file="cert.pem"}', values: 2592000x60 }
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="x"}', values: 1x60 }
      - { series: 'keelson_controller_voters{job="keelson-controller",instance="x"}', values: 3x60 }
      - { series: 'keelson_controller_membership_synced{job="keelson-controller",instance="x"}', values: 1x60 }
      - { series: 'keelson_controller_learners{job="keelson-controller",instance="x"}', values: 0x60 }
      - { series: 'keelson_controller_learner_lag_entries{job="keelson-controller",instance="x"}', values: 0x60 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="x"}', values: 1x60 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="y"}', values: 0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 50m
        exp_samples: []
      - expr: instance_method:grpc_server_failed:rate5m
        eval_time: 50m
        exp_samples:
          - { labels: 'instance_method:grpc_server_failed:rate5m{job="keelson",instance="a",grpc_method="Put"}', value: 0.5 }
      - expr: instance_queue:keelson_queue_depth:ratio < 0.0001
        eval_time: 50m
        exp_samples:
          - { labels: 'instance_queue:keelson_queue_depth:ratio{job="keelson",instance="a",queue="write-behind"}', value: 1.4901161193847656e-05 }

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
              summary: The cluster has lost quorum.
              description: 'keelson: only 1 members are up, so writes fail.'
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

  - name: elections follow each other, requests and proposals fail
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1+1x60 }
      - { series: 'etcd_server_proposals_failed_total{job="keelson",instance="a"}', values: 0+600x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Put",grpc_code="OK"}', values: 0+900x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Put",grpc_code="Unavailable"}', values: 0+100x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Range",grpc_code="OK"}', values: 0+980x60 }
      - { series: 'grpc_server_handled_total{job="keelson",instance="a",grpc_method="Range",grpc_code="Unavailable"}', values: 0+20x60 }
    promql_expr_test:
      - expr: count by (alertname, severity, grpc_method) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="etcdHighNumberOfLeaderChanges", severity="warning"}', value: 1 }
          - { labels: '{alertname="etcdHighNumberOfFailedProposals", severity="warning"}', value: 1 }
          - { labels: '{alertname="etcdHighNumberOfFailedGRPCRequests", severity="warning", grpc_method="Put"}', value: 1 }
          - { labels: '{alertname="etcdHighNumberOfFailedGRPCRequests", severity="warning", grpc_method="Range"}', value: 1 }
          - { labels: '{alertname="etcdHighNumberOfFailedGRPCRequests", severity="critical", grpc_method="Put"}', value: 1 }

  - name: everything is slow
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'etcd_server_request_duration_seconds_bucket{job="keelson",instance="a",type="Put",success="true",le="0.128"}', values: 0+500x60 }
      - { series: 'etcd_server_request_duration_seconds_bucket{job="keelson",instance="a",type="Put",success="true",le="0.512"}', values: 0+600x60 }
      - { series: 'etcd_server_request_duration_seconds_bucket{job="keelson",instance="a",type="Put",success="true",le="+Inf"}', values: 0+600x60 }
      - { series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="keelson",instance="a",To="b",le="0.1"}', values: 0x60 }
      - { series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="keelson",instance="a",To="b",le="0.2"}', values: 0+60x60 }
      - { series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="keelson",instance="a",To="b",le="+Inf"}', values: 0+60x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="a",le="0.512"}', values: 0x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="a",le="0.9"}', values: 0+60x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="a",le="+Inf"}', values: 0+60x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="b",le="1.024"}', values: 0x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="b",le="2.048"}', values: 0+60x60 }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson",instance="b",le="+Inf"}', values: 0+60x60 }
      - { series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="keelson",instance="a",le="0.256"}', values: 0x60 }
      - { series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="keelson",instance="a",le="0.512"}', values: 0+60x60 }
      - { series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="keelson",instance="a",le="+Inf"}', values: 0+60x60 }
      - { series: 'keelson_queue_depth_count{job="keelson",instance="a",queue="write-behind"}', values: 60000000x60 }
      - { series: 'keelson_queue_limit_count{job="keelson",instance="a",queue="write-behind"}', values: 67108864x60 }
      - { series: 'keelson_queue_depth_count{job="keelson",instance="a",queue="proposals"}', values: 95x60 }
      - { series: 'keelson_queue_limit_count{job="keelson",instance="a",queue="proposals"}', values: 100x60 }
      - { series: 'nodejs_eventloop_lag_p99_seconds{job="keelson",instance="a"}', values: 0.08x60 }
      - { series: 'keelson_raft_peer_lag_entries{job="keelson",instance="a",To="b"}', values: 7000x60 }
      - { series: 'keelson_rocksdb_stalls_total{job="keelson",instance="a"}', values: 4+1x60 }
      - { series: 'keelson_rocksdb_write_stopped_count{job="keelson",instance="b"}', values: 1x60 }
      - { series: 'keelson_disk_silence_seconds{job="keelson",instance="a"}', values: 1.9x60 }
      - { series: 'keelson_disk_silence_seconds{job="keelson",instance="b"}', values: 0+60x60 }
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="etcdGRPCRequestsSlow", severity="critical", instance="a"}', value: 1 }
          - { labels: '{alertname="etcdMemberCommunicationSlow", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="etcdHighFsyncDurations", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="etcdHighFsyncDurations", severity="warning", instance="b"}', value: 1 }
          - { labels: '{alertname="etcdHighFsyncDurations", severity="critical", instance="b"}', value: 1 }
          - { labels: '{alertname="etcdHighCommitDurations", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonApplyBacklog", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonDiskStalled", severity="critical", instance="b"}', value: 1 }
          - { labels: '{alertname="KeelsonEventLoopLag", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonMemberBehind", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonEngineStalls", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonEngineStalls", severity="warning", instance="b"}', value: 1 }

  - name: space runs out, except where there is no quota
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1x300 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="keelson",instance="a"}', values: 5000000000x300 }
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson",instance="a"}', values: 1990000000+200000x300 }
      - { series: 'etcd_server_quota_backend_bytes{job="keelson",instance="a"}', values: 2000000000x300 }
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson",instance="b"}', values: 1990000000+200000x300 }
      - { series: 'etcd_server_quota_backend_bytes{job="keelson",instance="b"}', values: -1x300 }
      - { series: 'etcd_debugging_server_alarms{job="keelson",instance="a",server_id="1",alarm_type="NOSPACE"}', values: 0x100 1x200 }
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 280m
        exp_samples:
          - { labels: '{alertname="etcdDatabaseQuotaLowSpace", severity="critical", instance="a"}', value: 1 }
          - { labels: '{alertname="etcdExcessiveDatabaseGrowth", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="etcdDatabaseHighFragmentationRatio", severity="warning", instance="a"}', value: 1 }
          - { labels: '{alertname="KeelsonAlarm", severity="critical", instance="a"}', value: 1 }

  - name: the membership is in trouble
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'keelson_member_info{job="keelson",instance="a",cluster_id="1",member_id="1"}', values: 1x60 }
      - { series: 'keelson_member_info{job="keelson",instance="b",cluster_id="2",member_id="2"}', values: 1x60 }
      - { series: 'keelson_tls_certificate_not_after_seconds{job="keelson",instance="a",file="cert.pem"}', values: 500000x90 }
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="x"}', values: 0x90 }
      - { series: 'keelson_controller_voters{job="keelson-controller",instance="x"}', values: 3x90 }
      - { series: 'keelson_controller_membership_synced{job="keelson-controller",instance="x"}', values: 0x90 }
      - { series: 'keelson_controller_held_seconds{job="keelson-controller",instance="x",reason="QuorumAtRisk"}', values: 0+60x90 }
      - { series: 'keelson_controller_learners{job="keelson-controller",instance="x"}', values: 1x90 }
      - { series: 'keelson_controller_learner_lag_entries{job="keelson-controller",instance="x"}', values: 100+5x90 }
      - { series: 'keelson_controller_replacements_total{job="keelson-controller",instance="x",cause="lost"}', values: 0x40 1x50 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="x"}', values: 1x30 0x60 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="KeelsonSplitBrain", severity="critical"}', value: 1 }
          - { labels: '{alertname="KeelsonQuorumAtRisk", severity="critical"}', value: 1 }
          - { labels: '{alertname="KeelsonMembershipNotSynced", severity="warning"}', value: 1 }
          - { labels: '{alertname="KeelsonScaleHeld", severity="warning"}', value: 1 }
          - { labels: '{alertname="KeelsonLearnerStuck", severity="warning"}', value: 1 }
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing", alertname=~"KeelsonMemberReplaced|KeelsonControllerDown|KeelsonCertificateExpires"})
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="KeelsonMemberReplaced", severity="info"}', value: 1 }
          - { labels: '{alertname="KeelsonControllerDown", severity="warning"}', value: 1 }
          - { labels: '{alertname="KeelsonCertificateExpires", severity="warning"}', value: 1 }

  - name: the controllers are gone
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="keelson",instance="a"}', values: 1x60 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="x"}', values: 1x20 stale }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="KeelsonControllerDown", severity="warning"}', value: 1 }

  # Each hour; one namespace for each thing that can become of them.
  - name: backups fail
    interval: 1m
    input_series:
      - { series: 'kube_cronjob_created{namespace="well",cronjob="keelson-backup"}', values: 0x240 }
      - { series: 'kube_cronjob_status_last_successful_time{namespace="well",cronjob="keelson-backup"}', values: 0+60x240 }
      - { series: 'kube_cronjob_status_last_schedule_time{namespace="well",cronjob="keelson-backup"}', values: 0+60x240 }
      - { series: 'kube_cronjob_next_schedule_time{namespace="well",cronjob="keelson-backup"}', values: 3600+60x240 }
      - { series: 'kube_cronjob_created{namespace="fail",cronjob="keelson-backup"}', values: 0x240 }
      - { series: 'kube_cronjob_status_last_successful_time{namespace="fail",cronjob="keelson-backup"}', values: 60x240 }
      - { series: 'kube_cronjob_status_last_schedule_time{namespace="fail",cronjob="keelson-backup"}', values: 0+60x240 }
      - { series: 'kube_cronjob_next_schedule_time{namespace="fail",cronjob="keelson-backup"}', values: 3600+60x240 }
      - { series: 'kube_cronjob_created{namespace="never-run",cronjob="keelson-backup"}', values: 0x240 }
      - { series: 'kube_cronjob_next_schedule_time{namespace="never-run",cronjob="keelson-backup"}', values: 3600x240 }
      - { series: 'kube_cronjob_created{namespace="suspended",cronjob="keelson-backup"}', values: 0x240 }
      - { series: 'kube_cronjob_status_last_successful_time{namespace="suspended",cronjob="keelson-backup"}', values: 60x240 }
      - { series: 'kube_cronjob_status_last_schedule_time{namespace="suspended",cronjob="keelson-backup"}', values: 0x240 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 170m
        exp_samples: []
      - expr: count by (alertname, severity, namespace) (ALERTS{alertstate="firing"})
        eval_time: 190m
        exp_samples:
          - { labels: '{alertname="KeelsonBackupStale", severity="warning", namespace="fail"}', value: 1 }
          - { labels: '{alertname="KeelsonBackupStale", severity="warning", namespace="never-run"}', value: 1 }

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

  - name: an archive has damage, a gap, an old base or no verification
    interval: 1m
    input_series:
      - { series: 'keelson_archive_damaged_files_count{job="keelson/well"}', values: 0x300 }
      - { series: 'keelson_archive_gaps_total{job="keelson/well"}', values: 0x300 }
      - { series: 'keelson_archive_last_gap_timestamp_seconds{job="keelson/well"}', values: 0x300 }
      - { series: 'keelson_archive_base_age_seconds{job="keelson/well"}', values: 600x300 }
      - { series: 'keelson_archive_base_interval_seconds{job="keelson/well"}', values: 600x300 }
      - { series: 'keelson_archive_verified_timestamp_seconds{job="keelson/well"}', values: 0+60x300 }
      - { series: 'keelson_archive_verify_interval_seconds{job="keelson/well"}', values: 600x300 }
      - { series: 'keelson_archive_verified_timestamp_seconds{job="keelson/unscheduled"}', values: 0x300 }
      - { series: 'keelson_archive_verify_interval_seconds{job="keelson/unscheduled"}', values: 0x300 }
      - { series: 'keelson_archive_damaged_files_count{job="keelson/ill"}', values: 1x300 }
      - { series: 'keelson_archive_gaps_total{job="keelson/ill"}', values: 1x300 }
      - { series: 'keelson_archive_last_gap_timestamp_seconds{job="keelson/ill"}', values: 1x300 }
      - { series: 'keelson_archive_base_age_seconds{job="keelson/ill"}', values: 0+60x300 }
      - { series: 'keelson_archive_base_interval_seconds{job="keelson/ill"}', values: 600x300 }
      - { series: 'keelson_archive_verified_timestamp_seconds{job="keelson/ill"}', values: 0x300 }
      - { series: 'keelson_archive_verify_interval_seconds{job="keelson/ill"}', values: 600x300 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="KeelsonArchiveDamaged", job="keelson/ill"}', value: 1 }
          - { labels: '{alertname="KeelsonArchiveGap", job="keelson/ill"}', value: 1 }
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - { labels: '{alertname="KeelsonArchiveDamaged", job="keelson/ill"}', value: 1 }
          - { labels: '{alertname="KeelsonArchiveBaseStale", job="keelson/ill"}', value: 1 }
          - { labels: '{alertname="KeelsonArchiveNotVerified", job="keelson/ill"}', value: 1 }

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

  - name: a standby controller with outdated gauges, a standby that is down, and a cluster scaled to 0 are normal
    interval: 1m
    input_series:
      - { series: 'up{job="keelson-controller",instance="x"}', values: 1x30 }
      - { series: 'up{job="keelson-controller",instance="z"}', values: 0x30 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="x"}', values: 1x30 }
      - { series: 'keelson_controller_desired_replicas{job="keelson-controller",instance="x"}', values: 0x30 }
      - { series: 'keelson_controller_membership_synced{job="keelson-controller",instance="x"}', values: 0x30 }
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="x"}', values: -1x30 }
      - { series: 'keelson_controller_last_success_timestamp_seconds{job="keelson-controller",instance="x"}', values: 1+60x30 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="y"}', values: 0x30 }
      - { series: 'keelson_controller_desired_replicas{job="keelson-controller",instance="y"}', values: 3x30 }
      - { series: 'keelson_controller_membership_synced{job="keelson-controller",instance="y"}', values: 0x30 }
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="y"}', values: -1x30 }
      - { series: 'keelson_controller_voters{job="keelson-controller",instance="y"}', values: 3x30 }
      - { series: 'keelson_controller_split_brain{job="keelson-controller",instance="y"}', values: 1x30 }
      - { series: 'keelson_controller_held_seconds{job="keelson-controller",instance="y",reason="quorum"}', values: 400x30 }
      - { series: 'keelson_controller_learners{job="keelson-controller",instance="y"}', values: 1x30 }
      - { series: 'keelson_controller_learner_lag_entries{job="keelson-controller",instance="y"}', values: 9x30 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }

  - name: one archiver does not respond, and another has no pod
    interval: 1m
    input_series:
      - { series: 'up{job="keelson/down-archive",instance="a"}', values: 1 0x30 }
      - { series: 'keelson_archive_lag_seconds{job="keelson/down-archive",instance="a"}', values: 1 stale }
      - { series: 'up{job="keelson/gone-archive",instance="a"}', values: 1 stale }
      - { series: 'keelson_archive_lag_seconds{job="keelson/gone-archive",instance="a"}', values: 1 stale }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="KeelsonArchiveBehind", job="keelson/down-archive"}', value: 1 }
          - { labels: '{alertname="KeelsonArchiveBehind", job="keelson/gone-archive"}', value: 1 }

  - name: pending members count against the quorum, and pods that wait to join do not
    interval: 1m
    input_series:
      - { series: 'up{job="keelson/growing",instance="a"}', values: 1x10 }
      - { series: 'up{job="keelson/growing",instance="b"}', values: 0x10 }
      - { series: 'etcd_server_is_leader{job="keelson/growing",instance="a"}', values: 1x10 }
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
