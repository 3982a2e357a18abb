{{- with .Values.metrics.dashboard }}
{{- if include "keelson.monitoring" (dict "root" $ "part" "dashboard") }}
{{- if not ($.Files.Glob "files/grafana/*.json") }}
{{- fail "metrics.dashboard.enabled: the file is missing from this chart" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.fullname" $ }}-dashboards
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member" "labels" .labels "annotations" .annotations) | nindent 2 }}
data:
  {{- range $path, $_ := $.Files.Glob "files/grafana/*.json" }}
  {{ base $path }}: |
    {{- $.Files.Get $path | trim | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
