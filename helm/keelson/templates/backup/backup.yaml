{{- if .Values.backup.enabled }}
{{- $name := printf "%s-backup" (include "keelson.fullname" .) }}
{{- $s3 := eq .Values.backup.target "s3" }}
{{- if not (or $s3 .Values.backup.existingClaim) }}
{{ include "keelson.backupClaim" (dict "root" . "name" $name "component" "script" "size" .Values.backup.size) }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.backupMetadata" (dict "root" $ "component" "script" "location" (include "keelson.backupTarget" .)) | nindent 2 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      # With concurrencyPolicy Forbid, a Job that hangs or cannot be scheduled would block all later backups.
      activeDeadlineSeconds: {{ default 3600 .Values.backup.timeoutSeconds | int }}
      template:
        metadata:
          {{- /* The controller finds the pods by this label, and reads the report from their termination message. */}}
          {{- include "keelson.jobPodMetadata" (dict "root" . "labels" (dict "keelson/backup-of" (include "keelson.fullname" .))) | nindent 10 }}
        spec:
          {{- $command := list "keelsonctl" "snapshot" "save" (include "keelson.backupTarget" .) (printf "--keep=%d" (.Values.backup.retention | int)) }}
          {{- range default list .Values.backup.recipients }}{{ $command = append $command (printf "--recipient=%s" .) }}{{ end }}
          {{- $env := dict "KEELSONCTL_REPORT_FILE" "/dev/termination-log" }}
          {{- include "keelson.backupPod" (dict "root" . "name" "backup" "command" $command "env" $env "claim" (default $name .Values.backup.existingClaim)) | nindent 10 }}
{{- end }}
