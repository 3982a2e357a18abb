# helm install keelson helm/keelson --values helm/keelson/examples/production.yaml
# The example for cert-manager. It also requires the Prometheus Operator.
# It leaves authentication off and its backups in the namespace, so start from recommended.yaml for real data.
topologySpread:
  host: DoNotSchedule # a node failure affects at most one member
tls:
  # The release has its own CAs. A shared issuer could sign a login for root: see docs/guides/kubernetes-certificates.md#your-organizations-issuer
  # If your issuerRef refuses to sign a key twice, as Venafi can, see docs/guides/kubernetes-certificates.md#issuers-that-refuse-a-reused-key
  peer: { mode: certManager }
  client: { mode: certManager, requireCertificate: true }
persistence:
  size: 50Gi
  accessModes: [ReadWriteOncePod]
resources:
  requests: { cpu: '1', memory: 2Gi }
  limits: { memory: 4Gi }
# You can undo a mistake for eight hours, with up to 300 MB of data and 230 MB of writes an hour.
autoCompaction: { mode: periodic, retention: 8h }
compactToFit: always # a heavier load shortens the history instead of stopping writes
quotaBackendBytes: 3Gi # backup.size holds 29 snapshots of this size
backup:
  enabled: true
  size: 100Gi
networkPolicy:
  monitoring: # where Prometheus runs
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
metrics:
  # kube-prometheus-stack ignores the monitors and alerts until you give its namespace and its Helm release name:
  # prometheus: { namespace: monitoring, release: kube-prometheus-stack }
  serviceMonitor: { enabled: true }
  prometheusRule: { enabled: true }
  dashboard: { enabled: true } # found by Grafana's sidecar
