# Rolling upgrades and lost members, at the chart's scrape interval and kube-prometheus-stack's evaluation interval.
rule_files: [keelson.rules.yaml]
evaluation_interval: 30s

tests:
  - name: three or four pods need two minutes each, and Prometheus sees no recovery between them
    interval: 15s
    input_series:
      - { series: 'keelson_controller_quorum_margin{job="keelson/three-controller",instance="x"}', values: 1x3 0x26 1x18 }
      - { series: 'keelson_controller_voters{job="keelson/three-controller",instance="x"}', values: 3x49 }
      - { series: 'keelson_controller_lease_held{job="keelson/three-controller",instance="x"}', values: 1x49 }
      # The controller also misses one observation.
      - { series: 'keelson_controller_quorum_margin{job="keelson/four-controller",instance="x"}', values: 1x3 0x17 -1x1 0x15 1x9 }
      - { series: 'keelson_controller_voters{job="keelson/four-controller",instance="x"}', values: 4x49 }
      - { series: 'keelson_controller_lease_held{job="keelson/four-controller",instance="x"}', values: 1x49 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[12m])', eval_time: 12m, exp_samples: [] }

  - name: a voter that stays away is critical after ten minutes, even if no controller is active for a minute
    interval: 15s
    input_series:
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="x"}', values: 0x40 }
      - { series: 'keelson_controller_voters{job="keelson-controller",instance="x"}', values: 3x40 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="x"}', values: 1x19 0x20 }
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="y"}', values: -1x19 0x20 }
      - { series: 'keelson_controller_voters{job="keelson-controller",instance="y"}', values: 0x19 3x20 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="y"}', values: 0x23 1x16 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="KeelsonQuorumAtRisk", severity="critical"}', value: 1 }

  - name: in a cluster of any size, a member that stays away is reported after ten minutes, but not members that restart in turn
    interval: 1m
    input_series:
      - { series: 'etcd_network_active_peers{job="keelson/away",instance="a",Local="1",Remote="5"}', values: 0x10 }
      - { series: 'etcd_network_active_peers{job="keelson/away",instance="b",Local="2",Remote="5"}', values: 0x10 }
      # The absent member may still be scraped, and misses all its peers.
      - { series: 'etcd_network_active_peers{job="keelson/away",instance="e",Local="5",Remote="1"}', values: 0x10 }
      - { series: 'etcd_network_active_peers{job="keelson/away",instance="b",Local="2",Remote="1"}', values: 1x10 }
      - { series: 'etcd_network_active_peers{job="keelson/rollout",instance="a",Local="1",Remote="5"}', values: 0 0 0 1 1 1 1 1 1 1 1 }
      - { series: 'etcd_network_active_peers{job="keelson/rollout",instance="a",Local="1",Remote="4"}', values: 1 1 1 0 0 0 1 1 1 1 1 }
      - { series: 'etcd_network_active_peers{job="keelson/rollout",instance="a",Local="1",Remote="3"}', values: 1 1 1 1 1 1 0 0 0 1 1 }
      - { series: 'etcd_network_active_peers{job="keelson/rollout",instance="a",Local="1",Remote="2"}', values: 1 1 1 1 1 1 1 1 1 0 0 }
    promql_expr_test:
      - expr: count by (alertname, job, Remote) (last_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="KeelsonMemberAway", job="keelson/away", Remote="5"}', value: 1 }

  - name: a member that keeps crashing is reported despite its returns, but two slow rollouts in a row are not
    interval: 30s
    input_series:
      - { series: 'etcd_network_active_peers{job="keelson/loop",instance="a",Local="1",Remote="3"}', values: &loop 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 1x0 0x9 }
      - { series: 'keelson_controller_quorum_margin{job="keelson/loop-controller",instance="x"}', values: *loop }
      - { series: 'keelson_controller_voters{job="keelson/loop-controller",instance="x"}', values: 3x150 }
      - { series: 'keelson_controller_lease_held{job="keelson/loop-controller",instance="x"}', values: 1x150 }
      - { series: 'etcd_network_active_peers{job="keelson/killed",instance="a",Local="1",Remote="3"}', values: &killed 1x5 0x9 1x5 0x9 1x5 0x9 1x5 0x9 1x5 0x9 1x5 0x9 1x5 0x9 1x5 0x9 1x5 0x9 }
      - { series: 'keelson_controller_quorum_margin{job="keelson/killed-controller",instance="x"}', values: *killed }
      - { series: 'keelson_controller_voters{job="keelson/killed-controller",instance="x"}', values: 3x150 }
      - { series: 'keelson_controller_lease_held{job="keelson/killed-controller",instance="x"}', values: 1x150 }
      - { series: 'keelson_controller_quorum_margin{job="keelson/twice-controller",instance="x"}', values: 1x1 0x13 1x1 0x13 1x120 }
      - { series: 'keelson_controller_voters{job="keelson/twice-controller",instance="x"}', values: 3x150 }
      - { series: 'keelson_controller_lease_held{job="keelson/twice-controller",instance="x"}', values: 1x150 }
    promql_expr_test:
      - expr: count by (alertname, job) (last_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="KeelsonMemberAway", job="keelson/loop"}', value: 1 }
          - { labels: '{alertname="KeelsonMemberAway", job="keelson/killed"}', value: 1 }
      - expr: count by (job) (ALERTS{alertname="KeelsonQuorumAtRisk", alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{job="keelson/loop-controller"}', value: 1 }
          - { labels: '{job="keelson/killed-controller"}', value: 1 }

  - name: a lost quorum is critical after two minutes
    interval: 15s
    input_series:
      - { series: 'keelson_controller_quorum_margin{job="keelson-controller",instance="x"}', values: -1x8 }
      - { series: 'keelson_controller_voters{job="keelson-controller",instance="x"}', values: 3x8 }
      - { series: 'keelson_controller_lease_held{job="keelson-controller",instance="x"}', values: 1x8 }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="KeelsonQuorumAtRisk", severity="critical"}', value: 1 }

  - name: a restarted member has two more minutes to find the leader, but only if there is one
    interval: 15s
    input_series:
      - { series: 'etcd_server_has_leader{job="keelson/restarted",instance="a"}', values: 0x12 }
      - { series: 'process_start_time_seconds{job="keelson/restarted",instance="a"}', values: 0x12 }
      - { series: 'etcd_server_is_leader{job="keelson/restarted",instance="b"}', values: 1x12 }
      - { series: 'etcd_server_has_leader{job="keelson/cut-off",instance="a"}', values: 0x12 }
      - { series: 'process_start_time_seconds{job="keelson/cut-off",instance="a"}', values: -3600x12 }
      - { series: 'etcd_server_is_leader{job="keelson/cut-off",instance="b"}', values: 1x12 }
      - { series: 'etcd_server_has_leader{job="keelson/lost",instance="a"}', values: 0x12 }
      - { series: 'process_start_time_seconds{job="keelson/lost",instance="a"}', values: 0x12 }
      - { series: 'etcd_server_is_leader{job="keelson/lost",instance="b"}', values: 0x12 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="etcdNoLeader", alertstate="firing"})
        eval_time: 1m
        exp_samples: &atOnce
          - { labels: '{job="keelson/cut-off"}', value: 1 }
          - { labels: '{job="keelson/lost"}', value: 1 }
      - { expr: 'count by (job) (ALERTS{alertname="etcdNoLeader", alertstate="firing"})', eval_time: 2m30s, exp_samples: *atOnce }
      - { expr: 'count(ALERTS{alertname="etcdNoLeader", alertstate="firing"})', eval_time: 3m, exp_samples: [{ labels: '{}', value: 3 }] }

  - name: a cluster that replaces another is no split brain, but one that starts next to another is
    interval: 15s
    input_series:
      - { series: 'keelson_member_info{job="keelson/reinstalled",instance="a",cluster_id="1"}', values: 1x3 }
      - { series: 'keelson_member_info{job="keelson/reinstalled",instance="b",cluster_id="2"}', values: _x4 1x4 }
      - { series: 'process_start_time_seconds{job="keelson/reinstalled",instance="b"}', values: _x4 50x4 }
      - { series: 'keelson_member_info{job="keelson/split",instance="a",cluster_id="1"}', values: 1x8 }
      - { series: 'keelson_member_info{job="keelson/split",instance="b",cluster_id="2"}', values: _x4 1x4 }
      - { series: 'process_start_time_seconds{job="keelson/split",instance="b"}', values: _x4 50x4 }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS)
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="KeelsonSplitBrain", job="keelson/split"}', value: 1 }
