# Scrapes every release of the Helm chart from a Prometheus that runs in the same cluster, without the Operator.
# See docs/guides/monitoring.md for setup.
scrape_configs:
  - job_name: keelson-pods
    scrape_interval: 15s
    kubernetes_sd_configs:
      - role: pod
        selectors:
          - role: pod
            # Add the name of any release that sets nameOverride, or that is a dependency under an alias.
            label: app.kubernetes.io/name in (keelson)
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_component, __meta_kubernetes_pod_container_port_name]
        regex: member;metrics|controller;http|archive;metrics
        action: keep
      - source_labels: [__meta_kubernetes_pod_phase]
        regex: Failed|Succeeded
        action: drop
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
      # The rules count members by job, so each cluster has its own: keelson/NAMESPACE/RELEASE.
      - source_labels: [namespace, __meta_kubernetes_pod_label_app_kubernetes_io_instance]
        separator: /
        target_label: job
        replacement: keelson/$1
      - source_labels: [job, __meta_kubernetes_pod_label_app_kubernetes_io_component]
        regex: (.+);(controller|archive)
        target_label: job
        replacement: $1-$2
