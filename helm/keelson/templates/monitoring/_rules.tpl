{{/* The `job` label that the ServiceMonitor `name` gives its targets. */}}
{{- define "keelson.scrapeJob" -}}keelson/{{ .root.Release.Namespace }}/{{ .name }}{{- end }}

{{/*
The rule `groups`, with runbook URLs and narrowed to this release. Otherwise each release would raise the alerts of all releases.
The selectors stay unchanged if the user chooses the job names.
*/}}
{{- define "keelson.ruleGroups" -}}
{{- $values := .root.Values -}}
{{- $knowsJobs := include "keelson.monitoring" (dict "root" .root "part" "serviceMonitor") -}}
{{- range pick $values.metrics.serviceMonitor "relabelings" "metricRelabelings" -}}
{{- range . }}{{ if eq (toString .targetLabel) "job" }}{{ $knowsJobs = "" }}{{ end }}{{ end -}}
{{- end -}}
{{- $isUnused := dict "keelson-controller" (not $values.controller.enabled) "keelson-archive" (not ($values.backup.archive).enabled) -}}
{{- $groups := list -}}
{{- range $group := .groups -}}
{{- range $rule := $group.rules -}}
{{- if $knowsJobs -}}
{{- $_ := set $rule "expr" (include "keelson.releaseQuery" (dict "root" $.root "query" $rule.expr)) -}}
{{- end -}}
{{- with and $rule.alert $values.metrics.prometheusRule.runbookBaseUrl -}}
{{- $_ := set $rule.annotations "runbook_url" (printf "%s/%s" (trimSuffix "/" .) $rule.annotations.runbook_url) -}}
{{- end -}}
{{- end -}}
{{- if not (and $knowsJobs (get $isUnused $group.name)) }}{{ $groups = append $groups $group }}{{ end -}}
{{- end -}}
{{ toYaml $groups }}
{{- end }}

{{/* Replaces the patterns in the selectors of `query` with this release's names. */}}
{{- define "keelson.releaseQuery" -}}
{{- $name := include "keelson.fullname" .root -}}
{{- $namespace := .root.Release.Namespace -}}
{{- $job := include "keelson.scrapeJob" (dict "root" .root "name" $name) -}}
{{- $query := .query
  | replace `, job!~".*-(controller|archive)"` ""
  | replace `job=~".*keelson.*"` (printf `job="%s"` $job)
  | replace `job=~".*keelson.*-archive"` (printf `job="%s-archive"` $job)
  | replace `cronjob=~".*keelson.*-backup"` (printf `namespace="%s", cronjob="%s-backup"` $namespace $name) -}}
{{- $query = regexReplaceAll `keelson_(controller|archive)_\w+\{job="[^"]+` $query "${0}-${1}" -}}
{{- /* The general rules expect a component that they saw in the last hour. A release always expects its components. */ -}}
{{- $seenRecently := `max without \(instance, pod\) \(last_over_time\((\w+\{[^}]+\})\[1h\]\)\)` -}}
{{ regexReplaceAll $seenRecently $query (printf `label_replace(absent(${1}), "namespace", "%s", "", "")` $namespace) }}
{{- end }}
