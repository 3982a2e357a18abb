# README.md describes every value. It is generated from values.schema.json.
# A feature whose switch is '' is off, and the chart then rejects that feature's other values. With an explicit false or off, they may stay.
global:
  imageRegistry: ''
  imagePullSecrets: []
  storageClass: ''
  defaultStorageClass: ''

nameOverride: ''
fullnameOverride: ''
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}
extraObjects: []

require: # the render fails, and lists what is missing; see examples/recommended.yaml
  credentials: false
  encryptionKey: false
  applications: false
  prometheus: false

replicaCount: 3
replicaPolicy: followLive # or chart (for Argo CD and Flux), external

image:
  repository: keelson
  tag: '' # the chart's appVersion
  digest: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

updateStrategy: RollingUpdate # or managed, OnDelete
minReadySeconds: 10
leaveTimeoutSeconds: 60
terminationGracePeriodSeconds: 600

persistence:
  enabled: true
  size: 10Gi
  storageClass: ''
  accessModes: [ReadWriteOnce] # use ReadWriteOncePod if the driver supports it: it allows one pod, not one node
  annotations: {}
  retention:
    whenDeleted: Retain
    whenScaled: Retain

service:
  type: ClusterIP
  clientPort: 2379
  annotations: {}
  nodePort: 0 # Kubernetes chooses
  externalTrafficPolicy: ''
  loadBalancerClass: ''
  loadBalancerSourceRanges: []
  trafficDistribution: ''

leaderPriority:
  byOrdinal: {}
  byZone: {}
avoidSlowMembers: true

probes:
  startup: { periodSeconds: 5, failureThreshold: 60, timeoutSeconds: 5 }
  liveness: { periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 5 }
  readiness: { periodSeconds: 5, failureThreshold: 2, timeoutSeconds: 5 }

pdb:
  enabled: true
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # stable since Kubernetes 1.31; '' omits the field

topologySpread:
  host: ScheduleAnyway # DoNotSchedule in production
  zone: ScheduleAnyway
topologySpreadConstraints: []
schedulerName: ''

affinity: {}
tolerations: []
nodeSelector: {}
priorityClassName: ''
runtimeClassName: ''
hostAliases: []
podAnnotations: {}
podLabels: {}
jobPodAnnotations: {}
jobTolerations: [] # defaults to `tolerations`
jobNodeSelector: {}
extraVolumes: []
extraVolumeMounts: []
extraContainers: []
initContainers: []

resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 2Gi }

# The same as src/server/app/runtime-environment.ts. See docs/guides/install.md#startup-settings.
nodeOptions: '' # a member chooses its heap settings from its memory limit
threadPoolSize: 8

openshift: auto # or on, off; omits user and group IDs so that OpenShift can assign them
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

serviceAccount:
  create: true
  name: ''
  annotations: {}

lifecycle:
  existingSecret: '' # with the key `secret`; if empty, the controller creates one

tls:
  peer:
    mode: '' # auto (if empty), certManager, secret or off; without TLS, anyone who can read NAME-lifecycle or alter traffic controls the cluster
    existingSecret: ''
    transition: false # an intermediate step between off and another mode
    trustedCas: '' # the old and the new CA in PEM, while a CA is replaced
  client:
    mode: '' # off (if empty), auto, certManager or secret
    existingSecret: ''
    requireCertificate: false
    transition: false # serve with and without TLS while clients switch
    extraHosts: [] # external names and addresses
    trustedCas: ''
  auto:
    duration: 2160h
    authorityDuration: 87600h
  certManager:
    issuerRef: {} # if empty, the release creates its own CA; an issuer that others share can sign a certificate for root
    caKeeper: '' # or controller, certManager; set it under Argo CD
    duration: 2160h
    renewBefore: 720h # a third of the duration if that is under 1440h, or if empty

auth:
  enabled: ''
  existingSecret: '' # root's `password`; if empty, the controller generates NAME-root
  users: {} # shop: { permissions: [{ prefix: /shop/, access: readwrite }] }
  roles: {}

quotas: {} # /shop/: { bytes: 1Gi }

quotaBackendBytes: '' # 8Gi
compactToFit: if-new
autoCompaction:
  mode: ''
  retention: ''
tracing:
  enabled: false
  endpoint: localhost:4317
  samplingPerMillion: 10000
logLevel: info
auditLog:
  enabled: ''
  level: writes
  output: stdout # or a file, such as /data/audit.log
  maxSize: 100MiB
  maxFiles: 5
  onFailure: drop
extraFlags: {}
env: {}
extraEnv: []
envFrom: []

console:
  enabled: false
  readOnly: false

backup:
  enabled: ''
  schedule: 0 */6 * * *
  retention: 28 # fewer stay if the volume is full
  recipients: '' # a list of age public keys; without any, snapshots are not encrypted
  timeoutSeconds: 3600
  target: '' # pvc (if empty) or s3
  size: 20Gi
  storageClass: ''
  accessModes: [ReadWriteOnce]
  existingClaim: ''
  s3:
    bucket: ''
    prefix: '' # clusters/berlin/
    endpoint: '' # empty: AWS
    region: ''
    addressingStyle: auto # or path, virtual
    existingSecret: '' # with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    caSecret: ''
    proxy: '' # http://proxy.example:3128
    noProxy: '' # hosts, domains and ranges that are reached directly
  archive: # records every revision on the same target, for recovery to any point in time
    enabled: ''
    every: 10s
    baseEvery: 24h
    verifyEvery: 24h # reads the whole archive; 0s disables it
    recipients: [] # defaults to backup.recipients
    takeOver: '' # the ID of the cluster that this one replaces, in quotes; not needed after a restore
    keep: 7d
    size: 20Gi
    podAnnotations: {}
  serviceAccountName: ''
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }

# Initializes a new cluster from a backup. Existing data is never overwritten.
restore:
  from: '' # latest (the newest backup in backup.target), s3://BUCKET/KEY (see backup.s3), or /backup/FILE
  source: '' # NAMESPACE/NAME or s3://BUCKET/PATH/NAME: another release, whose backups `latest` only reads
  identitySecret: '' # key `identity`: the age private key, if the backup is encrypted
  toTime: '' # 2026-12-17T14:05:00Z or latest, if `from` is an archive or latest
  existingClaim: '' # holds that file and is readable from all nodes; defaults to the backup claim

# Starts a new cluster as a replica of a running etcd or Keelson cluster. `keelsonctl replica feed` uses the same Secrets for its target.
follow:
  endpoints: [] # https://etcd-1:2379
  tlsSecret: '' # keys ca.crt, tls.crt and tls.key
  clientCertificate: true # if false, tlsSecret needs only ca.crt
  authSecret: '' # keys `username` and `password`
  allowAnonymous: false # lets clients without a certificate use the one in tlsSecret

defrag:
  schedule: '' # for example, 0 3 * * 0 for Sundays at 03:00

controller:
  enabled: true
  replicas: 2
  command: [keelson-controller]
  paused: false
  pvcReclaim: Retain # or Delete; applies to the volumes of members removed by a scale-down
  replaceUnreachableAfter: '' # for example, 1h; replaces a member whose node is gone, and deletes its volume
  replaceVolumes: false # needed to change the storage class or access modes
  scaleFloor: 0 # off
  logLevel: info
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  affinity: {}
  tolerations: []
  nodeSelector: {}
  podAnnotations: {}
  serviceAccount:
    create: true
    name: ''
    annotations: {}

rbac:
  create: true

networkPolicy:
  enabled: true
  clients: # NetworkPolicyPeers that can connect to the client port
    - podSelector: {}
  monitoring: [] # additional NetworkPolicyPeers that can connect to the metrics ports

metrics:
  prometheus: # set both to get scrape targets, alerts and the dashboard
    namespace: '' # where Prometheus runs. The NetworkPolicy admits this namespace to the metrics ports
    release: '' # the Helm release of kube-prometheus-stack, which selects only objects with its name in the label `release`
  auto: false
  jobName: '' # empty: keelson/NAMESPACE/NAME. Set it if that name contains `etcd`
  serviceMonitor:
    enabled: ''
    interval: 15s
    labels: {}
    relabelings: []
    metricRelabelings: []
  prometheusRule:
    enabled: ''
    labels: {}
    runbookBaseUrl: '' # the URL under which docs/runbooks.md is published
  dashboard:
    enabled: ''
    uid: '' # set it in each further release that the same Grafana reads
    labels: { grafana_dashboard: '1' }
    annotations: {}
