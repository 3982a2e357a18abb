{{- if .Values.defrag.schedule }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "keelson.fullname" . }}-defrag
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "script") | nindent 2 }}
spec:
  schedule: {{ .Values.defrag.schedule | quote }}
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
          {{- include "keelson.jobPodMetadata" (dict "root" .) | nindent 10 }}
        spec:
          {{- include "keelson.clientPod" (dict "root" . "name" "defrag" "env" (dict "KEELSONCTL_COMMAND_TIMEOUT" "10m")
            "command" (list "keelsonctl" "defrag" "--rolling")) | nindent 10 }}
{{- end }}
