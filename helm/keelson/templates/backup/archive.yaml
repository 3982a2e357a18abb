{{- if (.Values.backup.archive).enabled }}
{{- $archive := merge (deepCopy .Values.backup.archive) (dict "every" "10s" "baseEvery" "24h" "verifyEvery" "24h" "size" "20Gi") }}
{{- $name := printf "%s-archive" (include "keelson.fullname" .) }}
{{- $location := printf "%s-archive" (include "keelson.backupPrefix" (dict "root" . "directory" "file:/backup")) }}
{{- if ne .Values.backup.target "s3" }}
# The archiver mounts its volume permanently, so it cannot share a ReadWriteOnce volume with the backup Jobs.
{{ include "keelson.backupClaim" (dict "root" . "name" $name "component" "archive" "size" $archive.size) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.backupMetadata" (dict "root" $ "component" "archive" "location" $location) | nindent 2 }}
spec:
  replicas: 1
  # A second archiver on the same archive would exit.
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- include "keelson.selector" (dict "root" . "component" "archive") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "keelson.selector" (dict "root" . "component" "archive") | nindent 8 }}
        {{- with .Values.commonLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "keelson.annotationsWithTrust" (dict "root" . "sides" (list "client") "annotations" $archive.podAnnotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      {{- $keep := ternary (toString $archive.keep) "7d" (hasKey $archive "keep") }}
      {{- $command := list "keelsonctl" "archive" "run" (printf "--to=%s" $location) (printf "--every=%s" $archive.every) (printf "--keep=%s" $keep) "--listen-metrics=:2381" }}
      {{- $command = concat $command (list (printf "--base-every=%s" $archive.baseEvery) (printf "--verify-every=%s" $archive.verifyEvery)) }}
      {{- range coalesce $archive.recipients .Values.backup.recipients | default list }}{{ $command = append $command (printf "--recipient=%s" .) }}{{ end }}
      {{- with $archive.takeOver }}{{ $command = append $command (printf "--take-over=%s" .) }}{{ end }}
      {{- $env := dict "KEELSONCTL_TAKE_OVER_RESTORED" "true" "KEELSONCTL_WAIT_FOR_CLUSTER" "10m" }}
      {{- include "keelson.backupPod" (dict "root" . "name" "archive" "command" $command "env" $env "claim" $name "restartPolicy" "Always" "ports" (list (dict "name" "metrics" "containerPort" 2381))) | nindent 6 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "archive") | nindent 2 }}
spec:
  selector:
    {{- include "keelson.selector" (dict "root" . "component" "archive") | nindent 4 }}
  ports:
    - { name: metrics, port: 2381, targetPort: metrics, appProtocol: http }
{{- end }}
