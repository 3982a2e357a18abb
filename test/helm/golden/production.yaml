---
# Source: keelson/templates/networkpolicy.yaml
# The peer port is open to members and the controller, and the client port to clients. Egress is not restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: keelson
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: member
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: peer }
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/component: member
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/component: controller
    - ports:
        - { protocol: TCP, port: client }
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/component: member
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/component: script
        - namespaceSelector:
            matchLabels:
              keelson: client
    - ports:
        - { protocol: TCP, port: metrics }
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
# Source: keelson/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: controller
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: http }
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/component: member
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
# Source: keelson/templates/pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keelson
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: member
---
# Source: keelson/templates/pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: controller
---
# Source: keelson/templates/controller/rbac.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "keelson-controller"
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
automountServiceAccountToken: false
---
# Source: keelson/templates/serviceaccount.yaml
# Members never call the Kubernetes API, so this account has no permissions and no token is mounted.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "keelson"
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
automountServiceAccountToken: false
---
# Source: keelson/templates/backup/backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: keelson-backup
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: script
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
spec:
  accessModes: ["ReadWriteOnce"]
  storageClassName: slow
  resources:
    requests:
      storage: 20Gi
---
# Source: keelson/templates/controller/rbac.yaml
# Exactly the calls in src/kubernetes/controller/api/kube-calls.ts. `create` cannot be restricted by resource name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [keelson]
    verbs: [get, list, watch, patch]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list, watch, patch, delete]
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [list, watch, patch, delete]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [keelson-membership]
    verbs: [get, update]
  - apiGroups: ['']
    resources: [configmaps, events, secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames:
      - keelson-root-copy
      - keelson-user-shop
    verbs: [get, patch]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: ["reports","keelson-root","keelson-user-shop--tls","keelson-client-tls","keelson-client-ca","keelson-peer-ca","keelson-peer-tls"]
    verbs: [get]
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    resourceNames: ["keelson-peer","keelson-client"]
    verbs: [get]
  - apiGroups: [batch]
    resources: [cronjobs]
    resourceNames: [keelson-backup]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [keelson-controller]
    verbs: [get, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
---
# Source: keelson/templates/controller/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: keelson-controller
subjects:
  - kind: ServiceAccount
    name: "keelson-controller"
    namespace: "keelson"
---
# Source: keelson/templates/controller/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  selector:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
  ports:
    - { name: http, port: 8080, targetPort: http, appProtocol: http }
---
# Source: keelson/templates/service.yaml
# Includes pods that are not ready, because members must find each other before any of them can become ready.
apiVersion: v1
kind: Service
metadata:
  name: keelson-peers
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
    keelson/service: peers
  annotations:
    keelson/chart-replicas: "5"
    keelson/chart-settings: '{"data-dir":"/data/keelson","listen-client-urls":"https://0.0.0.0:2379","listen-peer-urls":"https://0.0.0.0:2380","persistent":true}'
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
  # A service mesh must not parse these as HTTP: peers upgrade their connections to a custom protocol, which Envoy rejects, and the
  # client port serves gRPC, HTTP/1.1 and TLS.
  ports:
    - { name: peer, port: 2380, targetPort: peer, appProtocol: tcp }
    - { name: client, port: 2379, targetPort: client, appProtocol: tcp }
    - { name: metrics, port: 2381, targetPort: metrics, appProtocol: http }
---
# Source: keelson/templates/service.yaml
# The client Service, which routes only to ready voters.
apiVersion: v1
kind: Service
metadata:
  name: keelson
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
    keelson/service: clients
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
  ports:
    - { name: client, port: 2379, targetPort: client, appProtocol: tcp }
---
# Source: keelson/templates/controller/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: keelson
        app.kubernetes.io/instance: keelson
        app.kubernetes.io/component: controller
    spec:
      automountServiceAccountToken: true
      enableServiceLinks: false
      serviceAccountName: "keelson-controller"
      imagePullSecrets:
        - name: "registry"
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/component: controller
      containers:
        - name: controller
          image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          command: ["keelson-controller"]
          args:
            - --statefulset=keelson
            - --namespace=$(POD_NAMESPACE)
            - --identity=$(POD_NAME)
            - --listen=0.0.0.0:8080
            - --peer-url=https://{pod}.{service}.{namespace}.svc:2380
            - --lifecycle-secret-file=/secret/secret
            - --pvc-reclaim=Delete
            - --managed-updates=true
            - --peer-trusted-ca-file=/tls/peer/ca.crt
            - --peer-cert-file=/tls/peer/tls.crt
            - --peer-key-file=/tls/peer/tls.key
            - --log-level=info
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          ports:
            - { name: http, containerPort: 8080 }
          # With a CPU limit of 50m, each second of CPU time takes twenty seconds. A slow start must not be treated as a hang.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - { name: lifecycle, mountPath: /secret, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: peer-tls, mountPath: /tls/peer, readOnly: true }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: lifecycle
          secret: { secretName: keelson-lifecycle }
        - name: peer-tls
          secret: { secretName: keelson-peer-tls }
---
# Source: keelson/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keelson
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    # The last replicaCount. With followLive, an upgrade that does not change it keeps the live count.
    keelson/chart-replicas: "5"
    keelson/peer-traffic: tls
    keelson/volume-size: "50Gi"
    keelson/volume-access-modes: "ReadWriteOncePod"
    keelson/volume-class: "fast"
    keelson/access: "{\"connection\":{\"certificateSuffix\":\"--tls\",\"endpoints\":\"https://keelson.keelson.svc:2379\",\"tlsSecret\":\"keelson-client-tls\"},\"declaration\":{\"auth\":{\"enabled\":true,\"roles\":{\"readers\":{\"permissions\":[{\"access\":\"read\",\"prefix\":\"/catalog/\"}]}},\"users\":{\"reports\":{\"roles\":[\"readers\"]},\"shop\":{\"permissions\":[{\"access\":\"readwrite\",\"prefix\":\"/shop/\"}],\"roles\":[\"readers\"]}}},\"owner\":\"kubernetes\",\"quotas\":{\"/shop/\":{\"bytes\":\"1Gi\",\"keys\":1000000}}},\"rootCopy\":\"keelson-root-copy\",\"secrets\":{\"reports\":{\"generate\":false,\"key\":\"etcd\",\"name\":\"reports\"},\"root\":{\"generate\":false,\"key\":\"password\",\"name\":\"keelson-root\"},\"shop\":{\"generate\":true,\"key\":\"password\",\"name\":\"keelson-user-shop\"}}}"
    keelson/authorities: client=certManager,peer=certManager
    keelson/certificates: keelson-peer,keelson-client
    keelson/backup-cronjob: keelson-backup
    keelson/managed-updates: 'true'
    # The controller repeats this digest in keelson/health. A changed annotation does not raise the generation.
    keelson/settings-digest: "7c683cbca1"
spec:
  serviceName: keelson-peers
  replicas: 5
  # After a power outage all pods must start together, because none becomes ready without a quorum.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: member
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  template:
    metadata:
      # No version labels here, so that a new chart version alone does not restart the pods.
      labels:
        app.kubernetes.io/name: keelson
        app.kubernetes.io/instance: keelson
        app.kubernetes.io/component: member
      annotations:
        kubectl.kubernetes.io/default-container: keelson
    spec:
      automountServiceAccountToken: false
      # The environment variables of a Service named keelson would be mistaken for server flags.
      enableServiceLinks: false
      serviceAccountName: "keelson"
      imagePullSecrets:
        - name: "registry"
      # Time for a member to transfer leadership and be removed. A normal shutdown takes a few seconds.
      terminationGracePeriodSeconds: 600
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: member
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/name: keelson
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: member
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/name: keelson
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: member
                app.kubernetes.io/instance: keelson
                app.kubernetes.io/name: keelson
            topologyKey: kubernetes.io/hostname
      containers:
        - name: keelson
          image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          # The controller reports why a member fails to start, from the end of its log.
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            - "--advertise-client-urls=https://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2379"
            - "--auto-compaction-mode=periodic"
            - "--auto-compaction-retention=1h"
            - "--cert-file=/tls/client/tls.crt"
            - "--client-cert-auth=true"
            - "--client-skip-client-san-verification=true"
            - "--controller-url=http://keelson-controller:8080"
            - "--data-dir=/data/keelson"
            - "--initial-advertise-peer-urls=https://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2380"
            - "--key-file=/tls/client/tls.key"
            - "--leave-timeout=60s"
            - "--lifecycle-secret-file=/secret/secret"
            - "--listen-client-urls=https://0.0.0.0:2379"
            - "--listen-metrics-urls=http://0.0.0.0:2381"
            - "--listen-peer-urls=https://0.0.0.0:2380"
            - "--log-level=info"
            - "--max-request-bytes=4194304"
            - "--membership=managed"
            - "--metrics=extensive"
            - "--name=$(POD_NAME)"
            - "--peer-cert-file=/tls/peer/tls.crt"
            - "--peer-client-cert-auth=true"
            - "--peer-key-file=/tls/peer/tls.key"
            - "--peer-skip-client-san-verification=true"
            - "--peer-trusted-ca-file=/tls/peer/ca.crt"
            - "--quota-backend-bytes=8589934592"
            - "--termination-grace-period=600s"
            - "--trusted-ca-file=/tls/client/ca.crt"
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # keelsonctl in this pod connects to this URL, with the files in /tls/client and /login.
            - name: KEELSONCTL_MEMBER_URL
              value: https://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2379
            # Set by a restore in place, so that a member of the replaced cluster never starts again.
            - name: KEELSON_REPLACED_IDS
              valueFrom: { configMapKeyRef: { name: keelson-membership, key: replaced-ids, optional: true } }
            - { name: KEELSON_INITIAL_ROOT_PASSWORD_FILE, value: /login/password }
            - name: "NODE_OPTIONS"
              value: ""
            - name: "UV_THREADPOOL_SIZE"
              value: "8"
            - { name: KEELSON_COMPACT_TO_FIT, value: if-new }
            - name: KEELSON_MEMORY_REQUEST_BYTES
              valueFrom: { resourceFieldRef: { resource: requests.memory, divisor: '1' } }
            - name: "TZ"
              value: "UTC"
          ports:
            - { name: peer, containerPort: 2380 }
            - { name: client, containerPort: 2379 }
            - { name: metrics, containerPort: 2381 }
          # Liveness depends only on this process, so that a member is never restarted because its peers are down.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            failureThreshold: 60
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            failureThreshold: 3
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            failureThreshold: 2
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: lifecycle, mountPath: /secret, readOnly: true }
            - { name: peer-tls, mountPath: /tls/peer, readOnly: true }
            - { name: client-tls, mountPath: /tls/client, readOnly: true }
            - { name: login, mountPath: /login, readOnly: true }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: lifecycle
          secret: { secretName: keelson-lifecycle }
        - name: peer-tls
          secret: { secretName: keelson-peer-tls }
        - name: client-tls
          secret: { secretName: keelson-client-tls }
        # Optional, because a member of an existing cluster must start without it.
        - name: login
          secret: {"optional":true,"secretName":"keelson-root"}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
        - ReadWriteOncePod
        resources:
          requests:
            storage: 50Gi
        storageClassName: fast
---
# Source: keelson/templates/backup/bind-volume.yaml
# Binds the backup volume on a WaitForFirstConsumer storage class, and checks that it is writable.
apiVersion: batch/v1
kind: Job
metadata:
  name: keelson-backup-bind-847066a7
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: script
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  backoffLimit: 2
  template:
    metadata:
      labels:
        helm.sh/chart: keelson-0.10.0
        app.kubernetes.io/name: keelson
        app.kubernetes.io/instance: keelson
        app.kubernetes.io/component: script
        app.kubernetes.io/version: "0.10.0"
        app.kubernetes.io/managed-by: Helm
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      serviceAccountName: "keelson"
      imagePullSecrets:
        - name: "registry"
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: bind
          image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          command: ["node","--eval","fs.accessSync('/backup', fs.constants.W_OK)"]
          env:
            - name: KEELSONCTL_ENDPOINTS
              value: https://keelson.keelson.svc:2379
            - name: KEELSONCTL_DIAL_TIMEOUT
              value: 10s
            - name: KEELSONCTL_CACERT
              value: /tls/client/ca.crt
            - name: KEELSONCTL_CERT
              value: /tls/client/tls.crt
            - name: KEELSONCTL_KEY
              value: /tls/client/tls.key
            - name: KEELSONCTL_USER
              value: root
            - name: KEELSONCTL_PASSWORD_FILE
              value: /login/password
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: client-tls, mountPath: /tls/client, readOnly: true }
            - { name: login, mountPath: /login, readOnly: true }
            - {"mountPath":"/backup","name":"backup"}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: client-tls
          secret: { secretName: keelson-client-tls }
        - name: login
          secret: {"secretName":"keelson-root"}
        - {"name":"backup","persistentVolumeClaim":{"claimName":"keelson-backup"}}
---
# Source: keelson/templates/backup/backup.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: keelson-backup
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: script
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    keelson/backup-target: '{"location":"/backup/keelson-{time}.db","storeFlags":[]}'
spec:
  schedule: "0 * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      # With concurrencyPolicy Forbid, a Job that hangs or cannot be scheduled would block all later backups.
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels:
            helm.sh/chart: keelson-0.10.0
            app.kubernetes.io/name: keelson
            app.kubernetes.io/instance: keelson
            app.kubernetes.io/component: script
            app.kubernetes.io/version: "0.10.0"
            app.kubernetes.io/managed-by: Helm
            keelson/backup-of: keelson
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          serviceAccountName: "keelson"
          imagePullSecrets:
            - name: "registry"
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
              imagePullPolicy: IfNotPresent
              command: ["keelsonctl","snapshot","save","/backup/keelson-{time}.db","--keep=28"]
              terminationMessagePolicy: FallbackToLogsOnError
              env:
                - name: KEELSONCTL_ENDPOINTS
                  value: https://keelson.keelson.svc:2379
                - name: KEELSONCTL_DIAL_TIMEOUT
                  value: 10s
                - name: KEELSONCTL_CACERT
                  value: /tls/client/ca.crt
                - name: KEELSONCTL_CERT
                  value: /tls/client/tls.crt
                - name: KEELSONCTL_KEY
                  value: /tls/client/tls.key
                - name: KEELSONCTL_USER
                  value: root
                - name: KEELSONCTL_PASSWORD_FILE
                  value: /login/password
                - name: "KEELSONCTL_REPORT_FILE"
                  value: "/dev/termination-log"
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              resources:
                limits:
                  memory: 512Mi
                requests:
                  cpu: 50m
                  memory: 128Mi
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
                - { name: client-tls, mountPath: /tls/client, readOnly: true }
                - { name: login, mountPath: /login, readOnly: true }
                - {"mountPath":"/backup","name":"backup"}
          volumes:
            - name: tmp
              emptyDir: {}
            - name: client-tls
              secret: { secretName: keelson-client-tls }
            - name: login
              secret: {"secretName":"keelson-root"}
            - {"name":"backup","persistentVolumeClaim":{"claimName":"keelson-backup"}}
---
# Source: keelson/templates/defrag/defrag.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: keelson-defrag
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: script
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  schedule: "0 3 * * 0"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      # The Job stops at the first error, so that an operator can investigate before the next member is defragmented.
      backoffLimit: 0
      # Ten minutes for each of up to twelve members. A Job that hangs would block all later runs.
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels:
            helm.sh/chart: keelson-0.10.0
            app.kubernetes.io/name: keelson
            app.kubernetes.io/instance: keelson
            app.kubernetes.io/component: script
            app.kubernetes.io/version: "0.10.0"
            app.kubernetes.io/managed-by: Helm
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          serviceAccountName: "keelson"
          imagePullSecrets:
            - name: "registry"
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: defrag
              image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
              imagePullPolicy: IfNotPresent
              command: ["keelsonctl","defrag","--rolling"]
              env:
                - name: KEELSONCTL_ENDPOINTS
                  value: https://keelson.keelson.svc:2379
                - name: KEELSONCTL_DIAL_TIMEOUT
                  value: 10s
                - name: KEELSONCTL_CACERT
                  value: /tls/client/ca.crt
                - name: KEELSONCTL_CERT
                  value: /tls/client/tls.crt
                - name: KEELSONCTL_KEY
                  value: /tls/client/tls.key
                - name: KEELSONCTL_USER
                  value: root
                - name: KEELSONCTL_PASSWORD_FILE
                  value: /login/password
                - name: "KEELSONCTL_COMMAND_TIMEOUT"
                  value: "10m"
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              resources:
                limits:
                  memory: 512Mi
                requests:
                  cpu: 50m
                  memory: 128Mi
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
                - { name: client-tls, mountPath: /tls/client, readOnly: true }
                - { name: login, mountPath: /login, readOnly: true }
          volumes:
            - name: tmp
              emptyDir: {}
            - name: client-tls
              secret: { secretName: keelson-client-tls }
            - name: login
              secret: {"secretName":"keelson-root"}
---
# Source: keelson/templates/access/certificates.yaml
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-user-shop--tls
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: user
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  subject: { organizations: ["shop"] }
  # cert-manager requires a name of some kind.
  uris: ['urn:keelson:keelson:keelson-user-shop']
  secretName: keelson-user-shop--tls
  duration: 2160h
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, client auth]
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: keelson-client
---
# Source: keelson/templates/tls/cert-manager.yaml
# Peers and clients have separate CAs, so that a client certificate cannot be used to act as a member.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-peer-ca
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
spec:
  isCA: true
  commonName: keelson peer authority
  secretName: keelson-peer-ca
  duration: 87600h
  # A renewal keeps the key, so that existing certificates and copies of the CA stay valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { group: cert-manager.io, kind: Issuer, name: keelson-selfsigned }
---
# Source: keelson/templates/tls/cert-manager.yaml
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-peer
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  commonName: keelson-peer
  secretName: keelson-peer-tls
  duration: 2160h
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  # A member uses this certificate for both incoming and outgoing connections.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - "*.keelson-peers.keelson.svc"
    - "*.keelson-peers.keelson.svc.cluster.local"
    - "localhost"
  ipAddresses: ["127.0.0.1"]
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: keelson-peer
---
# Source: keelson/templates/tls/cert-manager.yaml
# Peers and clients have separate CAs, so that a client certificate cannot be used to act as a member.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-client-ca
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
spec:
  isCA: true
  commonName: keelson client authority
  secretName: keelson-client-ca
  duration: 87600h
  # A renewal keeps the key, so that existing certificates and copies of the CA stay valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { group: cert-manager.io, kind: Issuer, name: keelson-selfsigned }
---
# Source: keelson/templates/tls/cert-manager.yaml
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: keelson-client
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  commonName: keelson-client
  secretName: keelson-client-tls
  duration: 2160h
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  # A member uses this certificate for both incoming and outgoing connections.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - "*.keelson-peers.keelson.svc"
    - "*.keelson-peers.keelson.svc.cluster.local"
    - "keelson"
    - "keelson.keelson"
    - "keelson.keelson.svc"
    - "keelson.keelson.svc.cluster.local"
    - "localhost"
  ipAddresses: ["127.0.0.1"]
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: keelson-client
---
# Source: keelson/templates/tls/cert-manager.yaml
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-selfsigned
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  selfSigned: {}
---
# Source: keelson/templates/tls/cert-manager.yaml
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-peer
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  ca: { secretName: keelson-peer-ca }
---
# Source: keelson/templates/tls/cert-manager.yaml
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-client
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  ca: { secretName: keelson-client-ca }
---
# Source: keelson/templates/monitoring/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: keelson
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
    release: prometheus
spec:
  namespaceSelector:
    matchNames: ["keelson"]
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: member
      keelson/service: peers
  endpoints:
    - port: metrics
      path: /metrics
      interval: 15s
      # One `job` per cluster, because rules count members by job.
      relabelings:
        - targetLabel: job
          replacement: "keelson/keelson/keelson"
---
# Source: keelson/templates/monitoring/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: keelson-controller
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: controller
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
    release: prometheus
spec:
  namespaceSelector:
    matchNames: ["keelson"]
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
      app.kubernetes.io/instance: keelson
      app.kubernetes.io/component: controller
  endpoints:
    - port: http
      path: /metrics
      interval: 15s
      # One `job` per cluster, because rules count members by job.
      relabelings:
        - targetLabel: job
          replacement: "keelson/keelson/keelson-controller"
---
# Source: keelson/templates/policy/scale-floor.yaml
# `kubectl scale` sends a Scale object, which lacks the StatefulSet's labels, so the policy matches on names.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: keelson.keelson-scale-floor
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "keelson"
    resourceRules:
      - apiGroups: [apps]
        apiVersions: ['*']
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [keelson]
  variables:
    # A Scale object omits a replica count of zero.
    - name: before
      expression: oldObject.spec.?replicas.orValue(0)
    - name: after
      expression: object.spec.?replicas.orValue(0)
  validations:
    # A StatefulSet that is already below the floor can still be edited and scaled up.
    - expression: variables.after >= 3 || variables.after >= variables.before
      messageExpression: >-
        'keelson/keelson is not scaled from ' + string(variables.before) + ' to ' + string(variables.after) +
        ' members: the floor is 3. If it is meant, lower controller.scaleFloor of the Helm release keelson first'
---
# Source: keelson/templates/policy/scale-floor.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: keelson.keelson-scale-floor
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: member
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: keelson.keelson-scale-floor
  validationActions: [Deny]
---
# Source: keelson/templates/tests/cluster.yaml
apiVersion: v1
kind: Pod
metadata:
  name: keelson-test-cluster
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: script
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  serviceAccountName: "keelson"
  imagePullSecrets:
    - name: "registry"
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: cluster
      image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
      imagePullPolicy: IfNotPresent
      command: ["node","/scripts/cluster.mjs"]
      env:
        - name: KEELSONCTL_ENDPOINTS
          value: https://keelson.keelson.svc:2379
        - name: KEELSONCTL_DIAL_TIMEOUT
          value: 10s
        - name: KEELSONCTL_CACERT
          value: /tls/client/ca.crt
        - name: KEELSONCTL_CERT
          value: /tls/client/tls.crt
        - name: KEELSONCTL_KEY
          value: /tls/client/tls.key
        - name: KEELSONCTL_USER
          value: root
        - name: KEELSONCTL_PASSWORD_FILE
          value: /login/password
        - name: "KEELSONCTL_COMMAND_TIMEOUT"
          value: "30s"
        - name: "KEELSON_PEERS_HOST"
          value: "keelson-peers.keelson.svc"
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      resources:
        limits:
          memory: 512Mi
        requests:
          cpu: 50m
          memory: 128Mi
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        - { name: client-tls, mountPath: /tls/client, readOnly: true }
        - { name: login, mountPath: /login, readOnly: true }
        - {"mountPath":"/scripts","name":"scripts"}
  volumes:
    - name: tmp
      emptyDir: {}
    - name: client-tls
      secret: { secretName: keelson-client-tls }
    - name: login
      secret: {"secretName":"keelson-root"}
    - {"configMap":{"name":"keelson-scripts"},"name":"scripts"}
---
# Source: keelson/templates/tests/smoke.yaml
apiVersion: v1
kind: Pod
metadata:
  name: keelson-test-smoke
  namespace: "keelson"
  labels:
    helm.sh/chart: keelson-0.10.0
    app.kubernetes.io/name: keelson
    app.kubernetes.io/instance: keelson
    app.kubernetes.io/component: script
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  serviceAccountName: "keelson"
  imagePullSecrets:
    - name: "registry"
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: smoke
      image: registry.example/keelson@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
      imagePullPolicy: IfNotPresent
      command: ["node","/scripts/smoke.mjs"]
      env:
        - name: KEELSONCTL_ENDPOINTS
          value: https://keelson.keelson.svc:2379
        - name: KEELSONCTL_DIAL_TIMEOUT
          value: 10s
        - name: KEELSONCTL_CACERT
          value: /tls/client/ca.crt
        - name: KEELSONCTL_CERT
          value: /tls/client/tls.crt
        - name: KEELSONCTL_KEY
          value: /tls/client/tls.key
        - name: KEELSONCTL_USER
          value: root
        - name: KEELSONCTL_PASSWORD_FILE
          value: /login/password
        - name: "KEELSONCTL_COMMAND_TIMEOUT"
          value: "30s"
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      resources:
        limits:
          memory: 512Mi
        requests:
          cpu: 50m
          memory: 128Mi
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        - { name: client-tls, mountPath: /tls/client, readOnly: true }
        - { name: login, mountPath: /login, readOnly: true }
        - {"mountPath":"/scripts","name":"scripts"}
  volumes:
    - name: tmp
      emptyDir: {}
    - name: client-tls
      secret: { secretName: keelson-client-tls }
    - name: login
      secret: {"secretName":"keelson-root"}
    - {"configMap":{"name":"keelson-scripts"},"name":"scripts"}
