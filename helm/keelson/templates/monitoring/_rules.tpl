{{/* The `job` label that the ServiceMonitor `name` gives its targets. */}}
{{- define "keelson.scrapeJob" -}}
{{- if .root.Values.metrics.jobName -}}
{{ include "keelson.text" .root.Values.metrics.jobName }}{{ trimPrefix (include "keelson.fullname" .root) .name }}
{{- else -}}
keelson/{{ .root.Release.Namespace }}/{{ .name }}
{{- end -}}
{{- end }}

{{/* Non-empty if the targets get their `job` from the chart's ServiceMonitors. */}}
{{- define "keelson.namesJobs" -}}
{{- $names := include "keelson.monitoring" (dict "root" . "part" "serviceMonitor") -}}
{{- range pick .Values.metrics.serviceMonitor "relabelings" "metricRelabelings" -}}
{{- range . }}{{ if eq (toString .targetLabel) "job" }}{{ $names = "" }}{{ end }}{{ end -}}
{{- end -}}
{{ $names }}
{{- end }}

{{/*
The labels from the user's relabelings that differ between the pods of a release, as a JSON list. The rules ignore them when they
form a cluster. Other labels stay in the alerts, because users route by them.
*/}}
{{- define "keelson.podTargetLabels" -}}
{{- $ofPod := "node|zone|region|host|rack|topology|address|pod_(name|ip|uid|ready|phase|index|controller_name|container_id)|_hash$|keelson_role|endpoint_ready|^(pod|instance)$" -}}
{{- $monitor := .Values.metrics.serviceMonitor -}}
{{- $labels := list -}}
{{- range $step := concat (default list $monitor.relabelings) (default list $monitor.metricRelabelings) -}}
{{- if eq (toString $step.action | lower) "labelmap" -}}
{{- range $name := list "apps_kubernetes_io_pod_index" "controller_revision_hash" "keelson_role" "pod_template_hash" "statefulset_kubernetes_io_pod_name" "topology_kubernetes_io_region" "topology_kubernetes_io_zone" -}}
{{- $source := printf "__meta_kubernetes_pod_label_%s" $name -}}
{{- $pattern := printf "^(?:%s)$" (default "(.*)" $step.regex) -}}
{{- if regexMatch $pattern $source }}{{ $labels = append $labels (regexReplaceAll $pattern $source (default "$1" $step.replacement)) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $step.sourceLabels -}}
{{- if or (regexMatch $ofPod .) (has . $labels) }}{{ $labels = append $labels (default "" $step.targetLabel) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $usable := list -}}
{{- range without (uniq $labels) "job" "namespace" "instance" "pod" -}}
{{- if regexMatch "^_?[A-Za-z]\\w*$" . }}{{ $usable = append $usable . }}{{ end -}}
{{- end -}}
{{ toJson $usable }}
{{- end }}

{{/*
The rule `groups`, with runbook URLs and narrowed to this release. Otherwise each release would raise the alerts of all releases.
The selectors stay unchanged if the user's own scrape configuration names the jobs, unless `metrics.jobName` repeats that name.
*/}}
{{- define "keelson.ruleGroups" -}}
{{- $values := .root.Values -}}
{{- $knowsJobs := or (include "keelson.namesJobs" .root) $values.metrics.jobName -}}
{{- $ignored := concat (list "nodename") (include "keelson.podTargetLabels" .root | fromJsonArray) | uniq | join ", " -}}
{{- $isUnused := dict "keelson-controller" (not $values.controller.enabled) "keelson-archive" (not ($values.backup.archive).enabled) -}}
{{- $groups := list -}}
{{- range $group := .groups -}}
{{- range $rule := $group.rules -}}
{{- if $knowsJobs -}}
{{- $_ := set $rule "expr" (include "keelson.releaseQuery" (dict "root" $.root "query" $rule.expr)) -}}
{{- end -}}
{{- $_ := set $rule "expr" (replace "nodename, node_name" (printf "%s, node_name" $ignored) $rule.expr) -}}
{{- if eq (toString $rule.alert) "KeelsonCertificateExpires" -}}
{{- $_ := set $rule "expr" (include "keelson.expiryQuery" (dict "root" $.root "query" $rule.expr)) -}}
{{- end -}}
{{- with and $rule.alert $values.metrics.prometheusRule.runbookBaseUrl -}}
{{- $_ := set $rule.annotations "runbook_url" (printf "%s/%s" (trimSuffix "/" .) $rule.annotations.runbook_url) -}}
{{- $_ := set $rule.annotations "remedy" (replace " docs/" (printf " %s/docs/" (trimSuffix "/" .)) $rule.annotations.remedy) -}}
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
{{- $seenRecently := `max without \([^)]+\)\s+\(last_over_time\((\w+\{[^}]+\})\[1h\]\)\)` -}}
{{ regexReplaceAll $seenRecently $query (printf `label_replace(absent(${1}), "namespace", "%s", "", "")` $namespace) }}
{{- end }}

{{/* A short-lived certificate is always within a week of its expiry. Its alert waits until half of the time for the renewal has passed. */}}
{{- define "keelson.expiryQuery" -}}
{{- $tls := .root.Values.tls -}}
{{- $queries := list -}}
{{- $others := .query -}}
{{- range $side := list "peer" "client" -}}
{{- $mode := include "keelson.tlsMode" (dict "root" $.root "side" $side) -}}
{{- if has $mode (list "auto" "certManager") -}}
{{- $lead := div (include "keelson.lifetimeSeconds" (index $tls $mode)) 3 -}}
{{- with and (eq $mode "certManager") (include "keelson.renewBefore" $.root) }}{{ $lead = include "keelson.seconds" . | int64 }}{{ end -}}
{{- if lt $lead (mul 14 24 3600) -}}
{{- $file := printf `"/tls/%s/tls.crt"` $side -}}
{{- $others = replace "}" (printf ", file!=%s}" $file) $others -}}
{{- $queries = append $queries (replace "}" (printf ", file=%s}" $file) $.query | replace "7 * 24 * 60 * 60" (div $lead 2 | toString)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ prepend $queries $others | join " or " }}
{{- end }}
