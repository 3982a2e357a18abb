{{- if include "keelson.hasDisruptionBudget" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "keelson.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "member") | nindent 2 }}
spec:
  maxUnavailable: {{ .Values.pdb.maxUnavailable }}
  {{- with .Values.pdb.unhealthyPodEvictionPolicy }}
  unhealthyPodEvictionPolicy: {{ . }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "keelson.selector" (dict "root" . "component" "member") | nindent 6 }}
{{- if .Values.controller.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "keelson.controllerName" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "controller") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "keelson.selector" (dict "root" . "component" "controller") | nindent 6 }}
{{- end }}
{{- end }}
