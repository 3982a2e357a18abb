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
    keelson/chart-settings: '{"data-dir":"/data/keelson","listen-client-urls":"http://0.0.0.0:2379","listen-peer-urls":"http://0.0.0.0:2380","persistent":false}'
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
    keelson/peer-traffic: plain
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
      serviceAccountName: "existing"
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
            - "--data-dir=/data/keelson"
            - "--initial-advertise-peer-urls=http://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2380"
            - "--initial-cluster=keelson-0=http://keelson-0.keelson-peers.$(POD_NAMESPACE).svc:2380,keelson-1=http://keelson-1.keelson-peers.$(POD_NAMESPACE).svc:2380,keelson-2=http://keelson-2.keelson-peers.$(POD_NAMESPACE).svc:2380"
            - "--initial-cluster-token=keelson.keelson"
            - "--listen-client-urls=http://0.0.0.0:2379"
            - "--listen-metrics-urls=http://0.0.0.0:2381"
            - "--listen-peer-urls=http://0.0.0.0:2380"
            - "--log-level=info"
            - "--name=$(POD_NAME)"
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # keelsonctl in this pod connects to this URL, with the files in /tls/client and /login.
            - name: KEELSONCTL_MEMBER_URL
              value: http://$(POD_NAME).keelson-peers.$(POD_NAMESPACE).svc:2379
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
      volumes:
        - name: tmp
          emptyDir: {}
        - name: data
          emptyDir: {}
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
  serviceAccountName: "existing"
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
  serviceAccountName: "existing"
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
