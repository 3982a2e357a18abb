{{- if .Values.controller.enabled }}
{{- /* In mode auto the controller keeps its certificates in memory, because no Secret exists until it creates one. */}}
{{- $peerFiles := has .Values.tls.peer.mode (list "certManager" "secret") }}
{{- $signed := include "keelson.signed" . }}
{{- $createsSecret := include "keelson.controllerCreatesSecret" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "keelson.controllerName" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "controller") | nindent 2 }}
spec:
  replicas: {{ .Values.controller.replicas }}
  selector:
    matchLabels:
      {{- include "keelson.selector" (dict "root" . "component" "controller") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "keelson.selector" (dict "root" . "component" "controller") | nindent 8 }}
        {{- with .Values.commonLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "keelson.annotationsWithTrust" (dict "root" . "sides" (list "peer") "annotations" .Values.controller.podAnnotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: true
      enableServiceLinks: false
      serviceAccountName: {{ include "keelson.controllerServiceAccount" . | quote }}
      {{- with include "keelson.imagePullSecrets" . }}
      {{- trim . | nindent 6 }}
      {{- end }}
      securityContext:
        {{- include "keelson.podSecurityContext" . | nindent 8 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "keelson.selector" (dict "root" . "component" "controller") | nindent 14 }}
      {{- with .Values.controller.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "keelson.scheduling" (dict "root" . "tolerations" .Values.controller.tolerations "nodeSelector" .Values.controller.nodeSelector) }}
      {{- trim . | nindent 6 }}
      {{- end }}
      containers:
        - name: controller
          image: {{ include "keelson.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: {{ toJson .Values.controller.command }}
          args:
            - --statefulset={{ include "keelson.fullname" . }}
            - --namespace=$(POD_NAMESPACE)
            - --identity=$(POD_NAME)
            - --listen=0.0.0.0:8080
            - --peer-url={{ include "keelson.peerScheme" . }}://{pod}.{service}.{namespace}.svc:2380
            {{- if $createsSecret }}
            - --create-lifecycle-secret=true
            {{- else }}
            - --lifecycle-secret-file=/secret/secret
            {{- end }}
            {{- /* A render without a cluster cannot see members that predate peer TLS and still require signed calls. */}}
            {{- if not $signed }}
            - --lifecycle-secret-optional=true
            {{- end }}
            {{- if eq .Values.replicaPolicy "external" }}
            - --initial-replicas={{ .Values.replicaCount | int }}
            {{- end }}
            {{- if eq .Values.controller.pvcReclaim "Delete" }}
            - --pvc-reclaim=Delete
            {{- end }}
            {{- with .Values.controller.replaceUnreachableAfter }}
            - --replace-unreachable-after={{ . }}
            {{- end }}
            {{- if .Values.controller.replaceVolumes }}
            - --replace-volumes=true
            {{- end }}
            {{- if eq .Values.updateStrategy "managed" }}
            - --managed-updates=true
            {{- end }}
            {{- if $peerFiles }}
            - --peer-trusted-ca-file=/tls/peer/ca.crt
            - --peer-cert-file=/tls/peer/tls.crt
            - --peer-key-file=/tls/peer/tls.key
            {{- end }}
            {{- range $side := include "keelson.autoSides" . | fromYamlArray }}
            - --{{ $side }}-certificate-hosts={{ include "keelson.certificateHosts" (dict "root" $ "side" $side "namespace" "$(POD_NAMESPACE)") | fromYamlArray | join "," }}
            {{- end }}
            {{- if include "keelson.autoSides" . | fromYamlArray }}
            - --certificate-duration={{ .Values.tls.auto.duration }}
            - --authority-duration={{ .Values.tls.auto.authorityDuration }}
            {{- end }}
            {{- if .Values.tracing.enabled }}
            - --enable-distributed-tracing
            - --distributed-tracing-address={{ .Values.tracing.endpoint }}
            - --distributed-tracing-service-name={{ include "keelson.controllerName" . }}
            - --distributed-tracing-instance-id=$(POD_NAMESPACE)/$(POD_NAME)
            {{- end }}
            - --log-level={{ .Values.controller.logLevel }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            {{- if .Values.tracing.enabled }}
            {{- include "keelson.tracingEnv" (dict "workload" "deployment" "name" (include "keelson.controllerName" .) "container" "controller") | nindent 12 }}
            {{- end }}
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
            {{- toYaml .Values.controller.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            {{- if not $createsSecret }}
            - { name: lifecycle, mountPath: /secret, readOnly: true }
            {{- end }}
            - { name: tmp, mountPath: /tmp }
            {{- if $peerFiles }}
            - { name: peer-tls, mountPath: /tls/peer, readOnly: true }
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if not $createsSecret }}
        - name: lifecycle
          secret: { secretName: {{ include "keelson.lifecycleSecret" . }}{{ if not $signed }}, optional: true{{ end }} }
        {{- end }}
        {{- if $peerFiles }}
        - name: peer-tls
          {{- /* cert-manager cannot write this Secret before the controller has started and created a CA that it keeps. */}}
          {{- $keepsCa := eq (get (include "keelson.caKeepers" . | fromJson) "peer") "controller" }}
          {{- include "keelson.tlsVolume" (dict "root" . "side" "peer" "isOptional" $keepsCa) | nindent 10 }}
        {{- end }}
{{- end }}
