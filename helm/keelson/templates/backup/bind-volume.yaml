{{- /*
A storage class with volumeBindingMode WaitForFirstConsumer binds a claim only when a pod uses it. `helm --wait`, Flux and Argo CD all
wait for the backup claim to bind, and run the post-install hooks only afterwards. This Job is the claim's first consumer, so it
cannot be a hook itself. It has no TTL, because Argo CD and Flux would recreate it after each expiry.

A Job's pod template is immutable, so the name includes a hash of the template and a change replaces the Job.
*/}}
{{- define "keelson.bindVolumePod" -}}
{{- $claim := dict "persistentVolumeClaim" (dict "claimName" (printf "%s-backup" (include "keelson.fullname" .))) -}}
{{- $volume := dict "mount" (dict "name" "backup" "mountPath" "/backup") "source" $claim -}}
{{- $command := list "node" "--eval" "fs.accessSync('/backup', fs.constants.W_OK)" -}}
metadata:
  {{- include "keelson.jobPodMetadata" (dict "root" .) | nindent 2 }}
spec:
  {{- include "keelson.clientPod" (dict "root" . "name" "bind" "command" $command "volumes" (list $volume) "serviceAccountName" .Values.backup.serviceAccountName) | nindent 2 }}
{{- end }}
{{- if and .Values.backup.enabled (ne .Values.backup.target "s3") (not .Values.backup.existingClaim) }}
{{- $template := include "keelson.bindVolumePod" . }}
# Binds the backup volume on a WaitForFirstConsumer storage class, and checks that it is writable.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "keelson.fullname" . }}-backup-bind-{{ sha256sum $template | trunc 8 }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "script") | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    {{- $template | nindent 4 }}
{{- end }}
