# Certificates by cert-manager, members on different nodes, backups, everything seen.
replicaCount: 5
updateStrategy: managed
controller: { pvcReclaim: Delete, scaleFloor: 3 }
image: { repository: registry.example/keelson, digest: 'sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef', pullSecrets: [registry] }
topologySpread: { host: DoNotSchedule, zone: ScheduleAnyway }
persistence: { size: 50Gi, storageClass: fast, accessModes: [ReadWriteOncePod] }
tls:
  peer: { mode: certManager }
  client: { mode: certManager, requireCertificate: true }
lifecycle: { existingSecret: keelson-lifecycle }
auth:
  enabled: true
  existingSecret: keelson-root
  roles: { readers: { permissions: [{ prefix: /catalog/, access: read }] } }
  users:
    shop: { roles: [readers], permissions: [{ prefix: /shop/, access: readwrite }] }
    reports: { roles: [readers], existingSecret: reports, existingSecretKey: etcd }
quotas: { /shop/: { bytes: 1Gi, keys: 1000000 } }
backup: { enabled: true, schedule: '0 * * * *', storageClass: slow }
defrag: { schedule: '0 3 * * 0' }
quotaBackendBytes: 8589934592
autoCompaction: { mode: periodic, retention: 1h }
extraFlags: { max-request-bytes: 4194304, metrics: extensive }
env: { TZ: UTC }
networkPolicy:
  clients: [{ namespaceSelector: { matchLabels: { keelson: client } } }]
  monitoring: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
metrics:
  serviceMonitor: { enabled: true, labels: { release: prometheus } }
  prometheusRule: { enabled: true, labels: { release: prometheus } }
  dashboard: { enabled: true }
