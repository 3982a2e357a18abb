{{- with .Values.metrics.serviceMonitor }}
{{- if include "keelson.monitoring" (dict "root" $ "part" "serviceMonitor") }}
{{- $interval := .interval }}
{{- $labels := include "keelson.monitoringLabels" (dict "root" $ "part" "serviceMonitor") | fromJson }}
{{- $targets := list (dict "name" (include "keelson.fullname" $) "component" "member" "port" "metrics") }}
{{- if $.Values.controller.enabled }}
{{- $targets = append $targets (dict "name" (include "keelson.controllerName" $) "component" "controller" "port" "http") }}
{{- end }}
{{- if ($.Values.backup.archive).enabled }}
{{- $targets = append $targets (dict "name" (printf "%s-archive" (include "keelson.fullname" $)) "component" "archive" "port" "metrics") }}
{{- end }}
{{- range $target := $targets }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $target.name }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" $target.component "labels" $labels) | nindent 2 }}
spec:
  namespaceSelector:
    matchNames: [{{ $.Release.Namespace | quote }}]
  selector:
    matchLabels:
      {{- include "keelson.selector" (dict "root" $ "component" $target.component) | nindent 6 }}
      {{- if eq $target.component "member" }}
      keelson/service: peers
      {{- end }}
  endpoints:
    - port: {{ $target.port }}
      path: /metrics
      interval: {{ $interval }}
      # One `job` per cluster, because rules count members by job.
      relabelings:
        - targetLabel: job
          replacement: {{ include "keelson.scrapeJob" (dict "root" $ "name" $target.name) | quote }}
        {{- with $.Values.metrics.serviceMonitor.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $.Values.metrics.serviceMonitor.metricRelabelings }}
      metricRelabelings:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
