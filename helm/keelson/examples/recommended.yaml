# A cluster for real data: TLS, authentication, one member on each of three nodes, eight hours of history, and encrypted
# snapshots and an archive in a bucket. It needs neither cert-manager nor the Prometheus Operator.
#
# 1. Create the key that encrypts the backups. age-keygen (https://age-encryption.org) prints its public key.
#
#      age-keygen -o backup.key
#
# 2. Copy this file to keelson.yaml, and fill in the values that are marked REQUIRED. Helm lists any that are missing.
#
# 3. Create the namespace, and the Secrets with that key and with the bucket's credentials.
#
#      kubectl create namespace keelson
#      kubectl -n keelson create secret generic keelson-backup-key --from-file=identity=backup.key
#      kubectl -n keelson create secret generic keelson-s3 --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
#
# 4. Install the chart, and check the release. Helm prints the endpoint and each application's Secret. `kubectl keelson` is the
#    program kubectl-keelson from Keelson's npm package. In a clone, `npm install` builds it as dist/cli/kubectl-keelson.js.
#
#      helm install keelson helm/keelson -n keelson --values keelson.yaml --wait
#      kubectl keelson -n keelson k8s status
#
# 5. Take the first snapshot, and save the generated passwords and the clients' CA. Save them again after you add a user or change a password.
#
#      kubectl keelson -n keelson backup
#      install -m 600 /dev/null credentials.yaml
#      kubectl -n keelson get -o yaml secret/keelson-client-ca $(kubectl -n keelson get secret -l keelson/login-of=keelson -o name) >credentials.yaml
#
# KEEP OUTSIDE THE CLUSTER, in a secret store: backup.key, without which no backup can be restored, the bucket's credentials,
# keelson.yaml and credentials.yaml.
#
# To restore after the loss of the namespace or the Kubernetes cluster, repeat step 3, run the next command, and repeat step 4 with the
# same namespace and release name. The status must then say ClusterRestored. Without credentials.yaml, the data is restored too, but
# every application gets a new password and a new CA.
#
#      kubectl create -f credentials.yaml

image:
  # REQUIRED, such as registry.example/keelson. There is no public image, so build and push one with the chart's version as its tag:
  #   docker build -f deploy/Dockerfile -t registry.example/keelson:VERSION --push .
  repository: ''

backup:
  enabled: true # a snapshot every six hours; the newest 28 stay
  archive: { enabled: true } # every change of the last seven days; a disaster loses about ten seconds of writes
  target: s3
  s3:
    bucket: '' # REQUIRED: a bucket that exists, and whose objects the credentials can list, read, write and delete
    existingSecret: '' # REQUIRED: keelson-s3, from step 3
    region: '' # for AWS, such as eu-central-1
    endpoint: '' # for another service, such as https://s3.example:9000
    prefix: '' # such as berlin/. Two Kubernetes clusters that share a bucket need different prefixes, or their backups mix
  recipients: [] # REQUIRED: the public key from step 1, as in [age1...]

auth:
  enabled: true
  # REQUIRED: a user for each application. The Secret keelson-user-NAME then has all that the application needs to connect:
  # endpoints, username, password and ca.crt. For example:
  #   users:
  #     shop: { permissions: [{ prefix: /shop/, access: readwrite }] }
  users: {}

networkPolicy:
  clients:
    - podSelector: {} # the pods of this namespace
    # An application in another namespace needs a line like this one, and a copy of its Secret:
    # - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: shop } }

metrics:
  prometheus:
    namespace: '' # REQUIRED: where Prometheus runs. Only that namespace can reach the metrics
    release: '' # the Helm release of kube-prometheus-stack, if you use it

# The values below need no change.

require: { credentials: true, encryptionKey: true, applications: true, prometheus: true }
tls:
  client: { mode: auto } # the chart's controller issues and renews the certificates, as it does between the members
topologySpread:
  host: DoNotSchedule # a node failure affects at most one member; with three zones, also set zone: DoNotSchedule
restore:
  from: latest # a new cluster starts from the newest backup, if there is one; existing data is never replaced
  identitySecret: keelson-backup-key
persistence:
  size: 50Gi
resources:
  requests: { cpu: '1', memory: 2Gi }
  limits: { memory: 4Gi }
# You can undo a mistake for eight hours, with up to 300 MB of data and 230 MB of writes an hour. The archive reaches further back.
autoCompaction: { mode: periodic, retention: 8h }
compactToFit: always # a heavier load shortens the history instead of stopping writes
quotaBackendBytes: 3Gi
