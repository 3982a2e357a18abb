{{/* The values of `metrics.prometheus` that are set, as a JSON object of strings. Reused values of an older release have none. */}}
{{- define "keelson.prometheus" -}}
{{- $given := dict -}}
{{- range $name, $value := .Values.metrics.prometheus -}}
{{- if $value }}{{ $_ := set $given $name (include "keelson.text" $value) }}{{ end -}}
{{- end -}}
{{ toJson $given }}
{{- end }}

{{- define "keelson.checkPrometheus" -}}
{{- $prometheus := include "keelson.prometheus" . | fromJson -}}
{{- if and $prometheus.namespace (not (regexMatch "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" $prometheus.namespace)) -}}
{{- fail (printf "metrics.prometheus.namespace is %q, which is not the name of a namespace: `kubectl get prometheus --all-namespaces` shows where Prometheus runs" $prometheus.namespace) -}}
{{- end -}}
{{- if and $prometheus.release (not (regexMatch "^[A-Za-z0-9]([-\\w.]{0,61}[A-Za-z0-9])?$" $prometheus.release)) -}}
{{- fail (printf "metrics.prometheus.release is %q, which is not the name of a Helm release: `helm list --all-namespaces` shows that of kube-prometheus-stack" $prometheus.release) -}}
{{- end -}}
{{- with .Values.metrics.jobName -}}
{{- $job := include "keelson.text" . -}}
{{- if or (not (regexMatch "^\\w[-\\w./]*$" $job)) (regexMatch "-(controller|archive)$" $job) -}}
{{- fail (printf "metrics.jobName is %q: use letters, digits and the characters - _ . /, and do not end it in -controller or -archive, which the chart appends" $job) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Non-empty if a part of `metrics` is rendered. The part's own `enabled` value overrides `metrics.auto` and `metrics.prometheus`. */}}
{{- define "keelson.monitoring" -}}
{{- $enabled := (index .root.Values.metrics .part).enabled -}}
{{- $prometheus := include "keelson.prometheus" .root | fromJson -}}
{{- if kindIs "bool" $enabled -}}
{{ $enabled | ternary "yes" "" }}
{{- else if .root.Capabilities.APIVersions.Has "monitoring.coreos.com/v1" -}}
{{- if or .root.Values.metrics.auto $prometheus }}yes{{ end -}}
{{- else if and $prometheus (eq .part "dashboard") -}}
yes
{{- end -}}
{{- end }}

{{/* The labels of the `part` serviceMonitor or prometheusRule, as JSON. The part's own labels override `metrics.prometheus.release`. */}}
{{- define "keelson.monitoringLabels" -}}
{{- $own := (index .root.Values.metrics .part).labels | default dict -}}
{{ merge (dict) $own (pick (include "keelson.prometheus" .root | fromJson) "release") | toJson }}
{{- end }}

{{/* The NetworkPolicyPeers that can connect to the metrics ports, as a JSON list. */}}
{{- define "keelson.monitoringPeers" -}}
{{- $peers := .Values.networkPolicy.monitoring | default list -}}
{{- with (include "keelson.prometheus" . | fromJson).namespace -}}
{{- $peer := dict "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" .)) -}}
{{- if not (has $peer $peers) }}{{ $peers = append $peers $peer }}{{ end -}}
{{- end -}}
{{ toJson $peers }}
{{- end }}

{{/* The UID of the dashboard. Reused values of an older release have none. */}}
{{- define "keelson.dashboardUid" -}}
{{- $uid := include "keelson.text" ((.Values.metrics.dashboard).uid | default "keelson") -}}
{{- if not (regexMatch "^[-\\w]{1,40}$" $uid) -}}
{{- fail (printf "metrics.dashboard.uid is %q, which Grafana rejects: use up to 40 letters, digits, - and _" $uid) -}}
{{- end -}}
{{ $uid }}
{{- end }}

{{/* Warnings about what the monitoring still lacks, one per line. */}}
{{- define "keelson.monitoringWarnings" -}}
{{- $prometheus := include "keelson.prometheus" . | fromJson }}
{{- $unlabeled := list }}
{{- $lacksOperator := false }}
{{- range $part, $objects := dict "serviceMonitor" "the ServiceMonitors" "prometheusRule" "the alert rules" "dashboard" "the dashboard" }}
{{- $labels := merge (include "keelson.monitoringLabels" (dict "root" $ "part" $part) | fromJson) (default dict $.Values.commonLabels) }}
{{- if not (include "keelson.monitoring" (dict "root" $ "part" $part)) }}
{{- if not (kindIs "bool" (index $.Values.metrics $part).enabled) }}
{{- $lacksOperator = or $prometheus $.Values.metrics.auto }}
{{- else if $prometheus }}
the release lacks {{ $objects }}, because metrics.{{ $part }}.enabled is false
{{- end }}
{{- else if eq $part "dashboard" }}
{{- else if not $labels.release }}
{{- $unlabeled = append $unlabeled $objects }}
{{- else if and $prometheus.release (ne $labels.release $prometheus.release) }}
the Prometheus of the release {{ $prometheus.release }} ignores {{ $objects }}, because metrics.{{ $part }}.labels.release is {{ $labels.release }}. To replace that label, add --set metrics.{{ $part }}.labels.release={{ $prometheus.release }}
{{- end }}
{{- end }}
{{- with $unlabeled }}
by default, kube-prometheus-stack ignores {{ join " and " . }} until they have its release name as a label. Add --set metrics.prometheus.release=RELEASE
{{- end }}
{{- if $lacksOperator }}
the cluster has no Prometheus Operator, so the release has no ServiceMonitors and no alert rules. Install the Operator and repeat this upgrade, or give a plain Prometheus the files in deploy/prometheus (docs/guides/monitoring.md)
{{- end }}
{{- $job := include "keelson.scrapeJob" (dict "root" . "name" (include "keelson.fullname" .)) }}
{{- if and (include "keelson.namesJobs" .) (contains "etcd" $job) }}
kube-prometheus-stack's own etcd alerts select the job {{ $job }}, because its name contains etcd, and raise false and duplicate alerts. To rename the job, add --set {{ if not .Chart.IsRoot }}{{ .Chart.Name }}.{{ end }}metrics.jobName={{ replace "etcd" "kv" $job }}
{{- end }}
{{- $isScraped := or $prometheus (include "keelson.monitoring" (dict "root" . "part" "serviceMonitor")) }}
{{- if not (or $isScraped .Values.networkPolicy.monitoring) }}
no Prometheus is connected (metrics.prometheus.namespace and release)
{{- end }}
{{- if and $isScraped .Values.networkPolicy.enabled (not (include "keelson.monitoringPeers" . | fromJsonArray)) }}
the NetworkPolicy blocks Prometheus. If it runs in the namespace monitoring, add --set metrics.prometheus.namespace=monitoring
{{- end }}
{{- end }}
