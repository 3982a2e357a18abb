{{- $name := printf "%s-etcd" .Release.Name }}
{{- $domain := printf "%s.svc.cluster.local" .Release.Namespace }}
{{- $pods := printf "%s-headless.%s" $name $domain }}
{{- $selector := dict "app.kubernetes.io/name" "etcd" "app.kubernetes.io/instance" .Release.Name }}
{{- $labels := merge (dict "helm.sh/chart" "etcd-12.0.0") $selector | toJson }}
{{- $members := list }}
{{- range until 3 }}{{ $members = append $members (printf "%s-%d=http://%s-%d.%s:2380" $name . $name . $pods) }}{{ end }}
apiVersion: v1
kind: Secret
metadata: { name: {{ $name }}, labels: {{ $labels }} }
stringData: { etcd-root-password: {{ randAlpha 10 }} }
---
apiVersion: v1
kind: Secret
metadata: { name: {{ $name }}-jwt-token, labels: {{ $labels }} }
stringData: { jwt-token.pem: {{ genPrivateKey "rsa" | quote }} }
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}, labels: {{ $labels }} }
spec:
  selector: {{ toJson $selector }}
  ports: [{ name: client, port: 2379 }]
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}-headless, labels: {{ $labels }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ toJson $selector }}
  ports: [{ name: client, port: 2379 }, { name: peer, port: 2380 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }}, labels: {{ $labels }} }
spec:
  replicas: 3
  serviceName: {{ $name }}-headless
  podManagementPolicy: Parallel
  selector: { matchLabels: {{ toJson $selector }} }
  template:
    metadata: { labels: {{ $labels }} }
    spec:
      securityContext: { runAsUser: 1001, fsGroup: 1001 }
      containers:
        - name: etcd
          image: etcd
          env: [{ name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
          args:
            - --name=$(POD)
            - --data-dir=/bitnami/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(POD).{{ $pods }}:2379,http://{{ $name }}.{{ $domain }}:2379
            - --initial-advertise-peer-urls=http://$(POD).{{ $pods }}:2380
            - --initial-cluster={{ join "," $members }}
            - --auth-token=jwt,priv-key=/token/jwt-token.pem,sign-method=RS256,ttl=10m
            - --bcrypt-cost=4
          readinessProbe: { httpGet: { path: /health, port: 2379 }, periodSeconds: 2, timeoutSeconds: 10 }
          volumeMounts: [{ name: data, mountPath: /bitnami/etcd }, { name: token, mountPath: /token }]
      volumes: [{ name: token, secret: { secretName: {{ $name }}-jwt-token } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 8Gi } } }
