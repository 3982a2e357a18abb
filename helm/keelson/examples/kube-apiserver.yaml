# Storage for a Kubernetes API server. Auto-compaction is not set, because the API server compacts (--etcd-compaction-interval).
# The quota and memory are above the defaults to allow for its large list requests.
quotaBackendBytes: 8Gi
persistence:
  size: 20Gi
resources:
  requests: { cpu: '1', memory: 2Gi }
  limits: { memory: 6Gi }
topologySpread:
  host: DoNotSchedule
tls:
  # The release has its own CAs. A shared issuer could sign a login for root: see docs/guides/kubernetes-certificates.md#your-organizations-issuer
  # If your issuerRef refuses to sign a key twice, as Venafi can, see docs/guides/kubernetes-certificates.md#issuers-that-refuse-a-reused-key
  peer: { mode: certManager }
  client: { mode: certManager, requireCertificate: true }
