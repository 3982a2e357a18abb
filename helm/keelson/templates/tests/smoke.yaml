apiVersion: v1
kind: Pod
metadata:
  name: {{ include "keelson.fullname" . }}-test-smoke
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "keelson.labels" (dict "root" . "component" "script") | nindent 4 }}
  annotations:
    {{- $annotations := merge (dict) (default dict .Values.jobPodAnnotations) (default dict .Values.commonAnnotations) }}
    {{- with include "keelson.annotationsWithTrust" (dict "root" . "sides" (list "client") "annotations" $annotations) }}
    {{- . | nindent 4 }}
    {{- end }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "keelson.scriptPod" (dict "root" . "name" "smoke") | nindent 2 }}
