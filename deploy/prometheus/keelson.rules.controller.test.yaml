# The alerts that follow the controller's conditions and backup metrics. Each job is one release.
rule_files: [keelson.rules.yaml]
evaluation_interval: 1m

tests:
  - name: each condition that stays bad raises one alert, unless the release is paused or hibernated
    interval: 1m
    input_series:
      - { series: 'keelson_controller_condition{job="keelson/down",instance="a",type="Available",status="False",reason="NotBootstrapped"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/pod",instance="a",type="Degraded",status="True",reason="PodFailing"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/ca",instance="a",type="CertificatesSynced",status="False",reason="AuthorityNotKept"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/ca",instance="a",type="Settled",status="False",reason="Degraded"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/volume",instance="a",type="VolumesSynced",status="False",reason="Growing"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/volume",instance="a",type="Settled",status="False",reason="Progressing"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/restore",instance="a",type="Available",status="False",reason="Restoring"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/restore",instance="a",type="Restoring",status="True",reason="RestoreFailed"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/rollout",instance="a",type="Degraded",status="True",reason="MemberAway"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/rollout",instance="a",type="Settled",status="False",reason="Progressing"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/paused",instance="a",type="Paused",status="True",reason="Annotation"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/paused",instance="a",type="CertificatesSynced",status="False",reason="AuthorityNotKept"}', values: 1x70 }
      - { series: 'keelson_controller_lease_held{job="keelson/paused",instance="a"}', values: 1x70 }
      - { series: 'keelson_controller_membership_synced{job="keelson/paused",instance="a"}', values: 0x70 }
      - { series: 'keelson_controller_access_failing{job="keelson/paused",instance="a"}', values: 1x70 }
      - { series: 'keelson_controller_held_seconds{job="keelson/paused",instance="a",reason="quorum"}', values: 0+60x70 }
      - { series: 'keelson_controller_condition{job="keelson/asleep",instance="a",type="Hibernated",status="True",reason="ReplicasZero"}', values: 1x70 }
      - { series: 'keelson_controller_condition{job="keelson/asleep",instance="a",type="Available",status="False",reason="Hibernated"}', values: 1x70 }
      - { series: 'keelson_controller_backup_failing{job="keelson/asleep",instance="a",cronjob="k-backup"}', values: 1x70 }
      - { series: 'keelson_controller_backup_last_success_timestamp_seconds{job="keelson/asleep",instance="a",cronjob="k-backup"}', values: 1x70 }
      - { series: 'keelson_controller_backup_interval_seconds{job="keelson/asleep",instance="a",cronjob="k-backup"}', values: 60x70 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: [] }
      - expr: count by (alertname, job) (ALERTS)
        eval_time: 65m
        exp_samples: &conditions
          - { labels: '{alertname="KeelsonUnavailable", job="keelson/down"}', value: 1 }
          - { labels: '{alertname="KeelsonDegraded", job="keelson/pod"}', value: 1 }
          - { labels: '{alertname="KeelsonCertificatesNotSynced", job="keelson/ca"}', value: 1 }
          - { labels: '{alertname="KeelsonVolumesNotSynced", job="keelson/volume"}', value: 1 }
          - { labels: '{alertname="KeelsonRestoreBlocked", job="keelson/restore"}', value: 1 }
          - { labels: '{alertname="KeelsonNotSettled", job="keelson/rollout"}', value: 1 }
      - { expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: 65m, exp_samples: *conditions }

  - name: another controller or another reason does not restart the wait, and a remedy resolves the alert
    interval: 1m
    input_series:
      - { series: 'keelson_controller_condition{job="keelson",instance="a",type="Available",status="False",reason="NoLeader"}', values: 1x5 stale }
      - { series: 'keelson_controller_condition{job="keelson",instance="b",type="Available",status="False",reason="QuorumLost"}', values: _x7 1x5 stale }
      - { series: 'keelson_controller_backup_failing{job="keelson",instance="a",cronjob="k-backup"}', values: 1x5 stale }
      - { series: 'keelson_controller_backup_failing{job="keelson",instance="b",cronjob="k-backup"}', values: _x7 1x5 0x5 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="KeelsonUnavailable"}', value: 1 }
          - { labels: '{alertname="KeelsonBackupFailed"}', value: 1 }
      - { expr: ALERTS, eval_time: 16m, exp_samples: [] }

  - name: a controller whose passes all fail is reported, and one with some errors is not
    interval: 1m
    input_series:
      - { series: 'keelson_controller_lease_held{job="keelson/all",instance="a"}', values: 1x20 }
      - { series: 'keelson_controller_reconcile_total{job="keelson/all",instance="a",result="error"}', values: 0+1x20 }
      - { series: 'keelson_controller_last_success_timestamp_seconds{job="keelson/all",instance="a"}', values: 0x20 }
      - { series: 'keelson_controller_lease_held{job="keelson/some",instance="a"}', values: 1x20 }
      - { series: 'keelson_controller_reconcile_total{job="keelson/some",instance="a",result="error"}', values: 0+1x20 }
      - { series: 'keelson_controller_last_success_timestamp_seconds{job="keelson/some",instance="a"}', values: 0+60x20 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KeelsonControllerFailing", job="keelson/all"}', value: 1 }

  - name: a backup is stale after two intervals, also if none has succeeded, and kube-state-metrics adds no second alert
    interval: 1m
    input_series:
      - { series: 'keelson_controller_backup_last_success_timestamp_seconds{job="keelson",instance="a",cronjob="keelson-old-backup"}', values: 1x80 }
      - { series: 'keelson_controller_backup_interval_seconds{job="keelson",instance="a",cronjob="keelson-old-backup"}', values: 300x80 }
      - { series: 'kube_cronjob_created{cronjob="keelson-old-backup"}', values: 0x80 }
      - { series: 'kube_cronjob_next_schedule_time{cronjob="keelson-old-backup"}', values: 300x80 }
      - { series: 'keelson_controller_backup_last_success_timestamp_seconds{job="keelson",instance="a",cronjob="never"}', values: 0x80 }
      - { series: 'keelson_controller_backup_enabled_timestamp_seconds{job="keelson",instance="a",cronjob="never"}', values: 1x80 }
      - { series: 'keelson_controller_backup_interval_seconds{job="keelson",instance="a",cronjob="never"}', values: 300x80 }
      - { series: 'keelson_controller_backup_last_success_timestamp_seconds{job="keelson",instance="a",cronjob="new"}', values: 0x80 }
      - { series: 'keelson_controller_backup_enabled_timestamp_seconds{job="keelson",instance="a",cronjob="new"}', values: 4200x80 }
      - { series: 'keelson_controller_backup_interval_seconds{job="keelson",instance="a",cronjob="new"}', values: 300x80 }
      - { series: 'keelson_controller_backup_last_success_timestamp_seconds{job="keelson",instance="a",cronjob="well"}', values: 1+60x80 }
      - { series: 'keelson_controller_backup_enabled_timestamp_seconds{job="keelson",instance="a",cronjob="well"}', values: 1x80 }
      - { series: 'keelson_controller_backup_interval_seconds{job="keelson",instance="a",cronjob="well"}', values: 300x80 }
    promql_expr_test:
      - expr: count by (alertname, cronjob) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples:
          - { labels: '{alertname="KeelsonBackupStale", cronjob="keelson-old-backup"}', value: 1 }
          - { labels: '{alertname="KeelsonBackupStale", cronjob="never"}', value: 1 }

  - name: a description names a member by its pod, also after the member has gone
    interval: 1m
    input_series:
      - { series: 'etcd_server_has_leader{job="keelson",instance="10.0.0.1:2381",pod="k-0"}', values: 0x25 }
      - { series: 'etcd_network_active_peers{job="keelson",instance="10.0.0.1:2381",pod="k-0",Local="a1",Remote="b2"}', values: 0x25 }
      - { series: 'keelson_member_info{job="keelson",instance="10.0.0.2:2381",pod="k-1",member_id="b2",name="k-1"}', values: 1 stale }
    alert_rule_test:
      - alertname: etcdNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: keelson, instance: '10.0.0.1:2381', pod: k-0, severity: critical }
            exp_annotations:
              summary: A member has no leader.
              description: 'keelson: k-0 has no leader, so its clients cannot write.'
              remedy: |-
                1. Run `keelsonctl doctor` with the endpoints of all members. An election needs a majority of the voters.
                2. If only one member has no leader, repair its network connection to the others.
                3. If a majority is down, start those members. If a majority runs, check the peer network and look for stalled disks.
                4. Only if a majority cannot be recovered, follow docs/runbooks.md#quorum-lost-permanently.
              runbook_url: docs/runbooks.md#no-leader
      - alertname: KeelsonMemberAway
        eval_time: 20m
        exp_alerts:
          - exp_labels: { job: keelson, Remote: b2, severity: warning }
            exp_annotations:
              summary: A member has been away for ten of the last twenty minutes.
              description: 'keelson: no other member is connected to member b2 (k-1).'
              remedy: |-
                1. Run `keelsonctl doctor`. If it finds a quorum and all members, the fault is between Prometheus and the members.
                2. If the member has exited, read its last `fatal` log line, and see docs/guides/operations.md#exit-codes. For the event `MemberDiverged`, follow docs/runbooks.md#members-have-different-data.
                3. If the member runs, check that the others can reach its peer URL. Look for DNS, firewall and TLS errors.
                4. Fix the cause and start the member, which catches up by itself. If its data is lost, follow docs/runbooks.md#replace-a-member.
              runbook_url: docs/runbooks.md#member-down
