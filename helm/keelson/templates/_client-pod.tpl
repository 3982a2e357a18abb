{{/* The environment variables that configure keelsonctl in this release's pods. */}}
{{- define "keelson.clientEnvironment" -}}
- name: KEELSONCTL_ENDPOINTS
  value: {{ include "keelson.serviceUrl" . }}
- name: KEELSONCTL_DIAL_TIMEOUT
  value: 10s
{{- if include "keelson.hasClientTls" . }}
- name: KEELSONCTL_CACERT
  value: /tls/client/ca.crt
{{- if .Values.tls.client.requireCertificate }}
- name: KEELSONCTL_CERT
  value: /tls/client/tls.crt
- name: KEELSONCTL_KEY
  value: /tls/client/tls.key
{{- end }}
{{- end }}
{{- with include "keelson.rootSecret" . | fromJson }}
- name: KEELSONCTL_USER
{{- if or (include "keelson.enablesAuth" $) (ne .key "password") }}
  value: root
{{- else }}
  valueFrom: { secretKeyRef: { name: {{ quote .name }}, key: username } }
{{- end }}
{{- /* The file follows a rotation. */}}
- name: KEELSONCTL_PASSWORD_FILE
  value: /login/password
{{- else }}
{{- range $variable, $key := dict "KEELSONCTL_USER" "username" "KEELSONCTL_PASSWORD" "password" }}
- name: {{ $variable }}
  valueFrom: { secretKeyRef: { name: {{ include "keelson.rootCopy" $ }}, key: {{ $key }}, optional: true } }
{{- end }}
{{- end }}
{{- end }}

{{/* Labels and annotations of a Job's pod. */}}
{{- define "keelson.jobPodMetadata" -}}
labels:
  {{- include "keelson.labels" (dict "root" .root "component" "script" "labels" .labels) | nindent 2 }}
{{- with include "keelson.annotationsWithTrust" (dict "root" .root "sides" (list "client") "annotations" .root.Values.jobPodAnnotations) }}
annotations:
  {{- . | nindent 2 }}
{{- end }}
{{- end }}

{{/* A test pod, which runs one of this release's scripts in the keelsonctl image. */}}
{{- define "keelson.scriptPod" -}}
{{- $scripts := dict "name" "scripts" "mountPath" "/scripts" -}}
{{- $source := dict "configMap" (dict "name" (printf "%s-scripts" (include "keelson.fullname" .root))) -}}
{{- $env := merge (dict "KEELSONCTL_COMMAND_TIMEOUT" "30s") (default dict .env) -}}
{{- include "keelson.clientPod" (dict "root" .root "name" .name "env" $env "volumes" (list (dict "mount" $scripts "source" $source))
  "command" (list "node" (printf "/scripts/%s.mjs" .name))) -}}
{{- end }}

{{/* A pod that runs one keelsonctl command, by default to completion. Each item of `volumes` has a `mount` and a `source`. */}}
{{- define "keelson.clientPod" -}}
restartPolicy: {{ default "Never" .restartPolicy }}
automountServiceAccountToken: false
enableServiceLinks: false
serviceAccountName: {{ default (include "keelson.serviceAccount" .root) .serviceAccountName | quote }}
{{- include "keelson.imagePullSecrets" .root }}
{{- include "keelson.scheduling" (dict "root" .root "tolerations" .root.Values.jobTolerations "nodeSelector" .root.Values.jobNodeSelector) }}
securityContext:
  {{- include "keelson.podSecurityContext" .root | nindent 2 }}
containers:
  - name: {{ .name }}
    image: {{ include "keelson.image" .root }}
    imagePullPolicy: {{ .root.Values.image.pullPolicy }}
    command: {{ toJson .command }}
    {{- with .terminationMessagePolicy }}
    terminationMessagePolicy: {{ . }}
    {{- end }}
    {{- with .ports }}
    ports: {{ toJson . }}
    {{- end }}
    {{- with .envFrom }}
    envFrom:
      - secretRef: { name: {{ . }} }
    {{- end }}
    env:
      {{- include "keelson.clientEnvironment" .root | nindent 6 }}
      {{- range $key, $value := .env }}
      - name: {{ $key | quote }}
        value: {{ $value | quote }}
      {{- end }}
    securityContext:
      {{- toYaml .root.Values.securityContext | nindent 6 }}
    resources:
      {{- toYaml .root.Values.backup.resources | nindent 6 }}
    volumeMounts:
      - { name: tmp, mountPath: /tmp }
      {{- if include "keelson.hasClientTls" .root }}
      - { name: client-tls, mountPath: /tls/client, readOnly: true }
      {{- end }}
      {{- if include "keelson.loginVolume" .root | fromJson }}
      - { name: login, mountPath: /login, readOnly: true }
      {{- end }}
      {{- range .volumes }}
      - {{ toJson .mount }}
      {{- end }}
volumes:
  - name: tmp
    emptyDir: {}
  {{- if include "keelson.hasClientTls" .root }}
  - name: client-tls
    {{- include "keelson.tlsVolume" (dict "root" .root "side" "client") | nindent 4 }}
  {{- end }}
  {{- with include "keelson.loginVolume" .root | fromJson }}
  - name: login
    secret: {{ toJson . }}
  {{- end }}
  {{- range .volumes }}
  - {{ merge (dict "name" .mount.name) .source | toJson }}
  {{- end }}
{{- end }}
