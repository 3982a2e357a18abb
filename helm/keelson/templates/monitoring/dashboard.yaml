{{- with .Values.metrics.dashboard }}
{{- if include "keelson.monitoring" (dict "root" $ "part" "dashboard") }}
{{- $json := $.Files.Get "files/grafana/keelson.json" | trim }}
{{- if not $json }}
{{- fail "metrics.dashboard.enabled: the file is missing from this chart" }}
{{- end }}
{{- $uid := include "keelson.dashboardUid" $ }}
{{- if ne $uid "keelson" }}
{{- /* Grafana also rejects a duplicate title, and its sidecar overwrites a file of the same name. */}}
{{- $json = merge (dict "uid" $uid "title" (printf "Keelson (%s)" $uid)) (fromJson $json) | toJson }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.fullname" $ }}-dashboards
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member" "labels" .labels "annotations" .annotations) | nindent 2 }}
data:
  {{ printf "%s.json" $uid | quote }}: |
    {{- $json | nindent 4 }}
{{- end }}
{{- end }}
