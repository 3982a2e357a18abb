# Like keelson.rules.test.yaml, for long situations. A coarse interval keeps them cheap, so each eval_time is a multiple of it.
rule_files: [keelson.rules.yaml]
evaluation_interval: 10m
# Recorded series expire between evaluations, so they must come first.
group_eval_order: [keelson-recording, keelson-etcd, keelson, keelson-archive, keelson-controller, keelson-regions, keelson-replica]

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
      - { series: 'keelson_member_sick_count{job="keelson",instance="a",condition="slow",cause="disk"}', values: 0x60 }
      - { series: 'keelson_member_sick_count{job="keelson",instance="b",condition="stalled",cause="disk"}', values: 1x60 }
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
          - { labels: '{alertname="KeelsonMemberSick", severity="warning", instance="b"}', value: 1 }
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
      - { series: 'keelson_controller_access_failing{job="keelson-controller",instance="x"}', values: 1x90 }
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
          - { labels: '{alertname="KeelsonAccessNotApplied", severity="warning"}', value: 1 }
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
        eval_time: 20m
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
      - { expr: ALERTS, eval_time: 30m, exp_samples: [] }

  - name: one archiver does not respond, and another has no pod
    interval: 1m
    input_series:
      - { series: 'up{job="keelson/down-archive",instance="a"}', values: 1 0x30 }
      - { series: 'keelson_archive_lag_seconds{job="keelson/down-archive",instance="a"}', values: 1 stale }
      - { series: 'up{job="keelson/gone-archive",instance="a"}', values: 1 stale }
      - { series: 'keelson_archive_lag_seconds{job="keelson/gone-archive",instance="a"}', values: 1 stale }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="KeelsonArchiveBehind", job="keelson/down-archive"}', value: 1 }
          - { labels: '{alertname="KeelsonArchiveBehind", job="keelson/gone-archive"}', value: 1 }

  - name: a member is not a scrape target, and its peers cannot reach it
    interval: 1m
    input_series:
      - { series: 'up{job="keelson",instance="a"}', values: 1x40 }
      - { series: 'up{job="keelson",instance="b"}', values: 1x40 }
      - { series: 'etcd_network_peer_sent_failures_total{job="keelson",instance="a",To="c"}', values: 0+60x40 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="etcdMembersDown"}', value: 1 }
