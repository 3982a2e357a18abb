{{- with .Values.metrics.prometheusRule }}
{{- if include "keelson.monitoring" (dict "root" $ "part" "prometheusRule") }}
{{- if not ($.Files.Glob "files/prometheus/*.yaml") }}
{{- fail "metrics.prometheusRule.enabled: the file is missing from this chart" }}
{{- end }}
{{- $labels := include "keelson.monitoringLabels" (dict "root" $ "part" "prometheusRule") | fromJson }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "keelson.fullname" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member" "labels" $labels) | nindent 2 }}
spec:
  groups:
    {{- range $path, $_ := $.Files.Glob "files/prometheus/*.yaml" }}
    {{- include "keelson.ruleGroups" (dict "root" $ "groups" ($.Files.Get $path | fromYaml).groups) | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
