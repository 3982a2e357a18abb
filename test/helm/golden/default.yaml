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
        - podSelector: {}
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
    verbs: [list, watch, patch]
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [list, watch, patch]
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
      - keelson-peer-ca
      - keelson-peer-tls
    verbs: [get, patch]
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
    keelson/chart-replicas: "3"
    keelson/chart-settings: '{"data-dir":"/data/keelson","listen-client-urls":"http://0.0.0.0:2379","listen-peer-urls":"https://0.0.0.0:2380","persistent":true}'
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
          image: keelson:0.10.0
          imagePullPolicy: IfNotPresent
          command: ["keelson-controller"]
          args:
            - --statefulset=keelson
            - --namespace=$(POD_NAMESPACE)
            - --identity=$(POD_NAME)
            - --listen=0.0.0.0:8080
            - --peer-url=https://{pod}.{service}.{namespace}.svc:2380
            - --lifecycle-secret-file=/secret/secret
            - --lifecycle-secret-optional=true
            - --peer-certificate-hosts=*.keelson-peers.$(POD_NAMESPACE).svc,*.keelson-peers.$(POD_NAMESPACE).svc.cluster.local,localhost,127.0.0.1
            - --certificate-duration=2160h
            - --authority-duration=87600h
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
      volumes:
        - name: tmp
          emptyDir: {}
        - name: lifecycle
          secret: { secretName: keelson-lifecycle, optional: true }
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
    keelson/chart-replicas: "3"
    keelson/peer-traffic: tls
    keelson/volume-size: "10Gi"
    keelson/volume-access-modes: "ReadWriteOnce"
    keelson/access: "{\"declaration\":{\"owner\":\"kubernetes\"}}"
    # The controller repeats this digest in keelson/health. A changed annotation does not raise the generation.
    keelson/settings-digest: "09aa9f4ecb"
spec:
  serviceName: keelson-peers
  replicas: 3
  # After a power outage all pods must start together, because none becomes ready without a quorum.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    # Kubernetes fills in partition 0. Without a partition, it can recreate a pod from the previous template in a loop.
    rollingUpdate: {}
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
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: member
              app.kubernetes.io/instance: keelson
              app.kubernetes.io/name: keelson
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: keelson
          image: keelson:0.10.0
          imagePullPolicy: IfNotPresent
          # The controller reports why a member fails to start, from the end of its log.
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            - "--advertise-client-urls=http://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2379"
            - "--controller-url=http://keelson-controller:8080"
            - "--data-dir=/data/keelson"
            - "--initial-advertise-peer-urls=https://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2380"
            - "--leave-timeout=60s"
            - "--listen-client-urls=http://0.0.0.0:2379"
            - "--listen-metrics-urls=http://0.0.0.0:2381"
            - "--listen-peer-urls=https://0.0.0.0:2380"
            - "--log-level=info"
            - "--membership=managed"
            - "--name=$(POD_NAME)"
            - "--peer-cert-file=/tls/peer/tls.crt"
            - "--peer-client-cert-auth=true"
            - "--peer-key-file=/tls/peer/tls.key"
            - "--peer-skip-client-san-verification=true"
            - "--peer-trusted-ca-file=/tls/peer/ca.crt"
            - "--termination-grace-period=600s"
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # keelsonctl in this pod connects to this URL, with the files in /tls/client and /login.
            - name: KEELSONCTL_MEMBER_URL
              value: http://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2379
            # Set by a restore in place, so that a member of the replaced cluster never starts again.
            - name: KEELSON_REPLACED_IDS
              valueFrom: { configMapKeyRef: { name: keelson-membership, key: replaced-ids, optional: true } }
            - name: "NODE_OPTIONS"
              value: ""
            - name: "UV_THREADPOOL_SIZE"
              value: "8"
            - { name: KEELSON_COMPACT_TO_FIT, value: if-new }
            - name: KEELSON_MEMORY_REQUEST_BYTES
              valueFrom: { resourceFieldRef: { resource: requests.memory, divisor: '1' } }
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
            - { name: peer-tls, mountPath: /tls/peer, readOnly: true }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: peer-tls
          secret: { secretName: keelson-peer-tls }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
        - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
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
      image: keelson:0.10.0
      imagePullPolicy: IfNotPresent
      command: ["node","/scripts/cluster.mjs"]
      env:
        - name: KEELSONCTL_ENDPOINTS
          value: http://keelson.keelson.svc:2379
        - name: KEELSONCTL_DIAL_TIMEOUT
          value: 10s
        - name: KEELSONCTL_PASSWORD
          valueFrom: { secretKeyRef: { name: keelson-root-copy, key: password, optional: true } }
        - name: KEELSONCTL_USER
          valueFrom: { secretKeyRef: { name: keelson-root-copy, key: username, optional: true } }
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
        - {"mountPath":"/scripts","name":"scripts"}
  volumes:
    - name: tmp
      emptyDir: {}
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
      image: keelson:0.10.0
      imagePullPolicy: IfNotPresent
      command: ["node","/scripts/smoke.mjs"]
      env:
        - name: KEELSONCTL_ENDPOINTS
          value: http://keelson.keelson.svc:2379
        - name: KEELSONCTL_DIAL_TIMEOUT
          value: 10s
        - name: KEELSONCTL_PASSWORD
          valueFrom: { secretKeyRef: { name: keelson-root-copy, key: password, optional: true } }
        - name: KEELSONCTL_USER
          valueFrom: { secretKeyRef: { name: keelson-root-copy, key: username, optional: true } }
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
        - {"mountPath":"/scripts","name":"scripts"}
  volumes:
    - name: tmp
      emptyDir: {}
    - {"configMap":{"name":"keelson-scripts"},"name":"scripts"}
