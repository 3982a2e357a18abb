apiVersion: v1
kind: Pod
metadata:
  name: {{ include "keelson.fullname" . }}-test-cluster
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
  {{- $env := dict "KEELSON_PEERS_HOST" (printf "%s.%s.svc" (include "keelson.peersName" .) .Release.Namespace) }}
  {{- /* If this release is one region, it has fewer pods than the cluster has members. */}}
  {{- if get (default dict .Values.extraFlags) "c-raft-cluster" }}{{ $env = dict }}{{ end }}
  {{- include "keelson.scriptPod" (dict "root" . "name" "cluster" "env" $env) | nindent 2 }}
