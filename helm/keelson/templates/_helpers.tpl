{{- define "keelson.name" -}}
{{ default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "keelson.untruncatedName" -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- $full := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) -}}
{{ default $full .Values.fullnameOverride }}
{{- end }}

{{/* Truncated to 40 characters, to leave space for "-controller" and the suffixes that Kubernetes adds to pod names. */}}
{{- define "keelson.fullname" -}}
{{ include "keelson.untruncatedName" . | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* Selector labels. They must never change during the life of a release. */}}
{{- define "keelson.selector" -}}
app.kubernetes.io/name: {{ include "keelson.name" .root }}
app.kubernetes.io/instance: {{ toYaml .root.Release.Name }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "keelson.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .root.Chart.Name (.root.Chart.Version | replace "+" "_") }}
{{ include "keelson.selector" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- with merge (dict) (default dict .labels) (default dict .root.Values.commonLabels) }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An object's labels and annotations. The `labels` and `annotations` arguments override the common ones. */}}
{{- define "keelson.metadata" -}}
labels:
  {{- include "keelson.labels" . | nindent 2 }}
{{- with merge (dict) (default dict .annotations) (default dict .root.Values.commonAnnotations) }}
annotations:
  {{- include "keelson.rendered" (dict "root" $.root "value" .) | nindent 2 }}
{{- end }}
{{- end }}

{{/* global.imageRegistry replaces the repository's registry, which is a first segment with a dot or a port, or `localhost`. */}}
{{- define "keelson.image" -}}
{{- $repository := .Values.image.repository -}}
{{- $registryPattern := "^(localhost|[^/]*[.:][^/]*)/" -}}
{{- /* A parent chart may pass Bitnami's image.registry. */ -}}
{{- if and (ne (default "docker.io" .Values.image.registry) "docker.io") (not (regexMatch $registryPattern $repository)) -}}
{{- $repository = printf "%s/%s" .Values.image.registry $repository -}}
{{- end -}}
{{- with (.Values.global).imageRegistry -}}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll $registryPattern $repository "") -}}
{{- end -}}
{{- if .Values.image.digest -}}
{{ $repository }}@{{ .Values.image.digest }}
{{- else -}}
{{ $repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- end -}}
{{- end }}

{{- define "keelson.peersName" -}}{{ include "keelson.fullname" . }}-peers{{- end }}
{{- define "keelson.controllerName" -}}{{ include "keelson.fullname" . }}-controller{{- end }}

{{/*
The live lifecycle Secret as JSON, if it is part of this Helm release; otherwise {}. Earlier versions of the chart generated it.
*/}}
{{- define "keelson.releasedLifecycleSecret" -}}
{{- $live := lookup "v1" "Secret" .Release.Namespace (include "keelson.lifecycleSecret" .) -}}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live -}}
{{- $component := dig "metadata" "labels" "app.kubernetes.io/component" "" $live -}}
{{- $isGenerated := eq (include "keelson.lifecycleSecret" .) (printf "%s-lifecycle" (include "keelson.fullname" .)) -}}
{{ and $isGenerated (eq $release .Release.Name) (eq $component "member") | ternary $live dict | toJson }}
{{- end }}

{{/*
Non-empty if members require signed calls. With peer TLS, certificates authenticate callers instead. A cluster that has a lifecycle
Secret keeps using it after TLS is enabled, because the members that have not been replaced yet still require it.
*/}}
{{- define "keelson.signed" -}}
{{- $used := lookup "v1" "Secret" .Release.Namespace (include "keelson.lifecycleSecret" .) -}}
{{- if and .Values.controller.enabled (or (ne (include "keelson.peerTraffic" .) "tls") .Values.lifecycle.existingSecret $used) }}true{{ end -}}
{{- end }}

{{/* Non-empty if the controller creates the lifecycle Secret and reads it through the API. Otherwise the controller mounts it. */}}
{{- define "keelson.controllerCreatesSecret" -}}
{{- $isProvided := or .Values.lifecycle.existingSecret (include "keelson.releasedLifecycleSecret" . | fromJson) -}}
{{- if and (include "keelson.signed" .) (not $isProvided) }}true{{ end -}}
{{- end }}

{{- define "keelson.lifecycleSecret" -}}
{{ default (printf "%s-lifecycle" (include "keelson.fullname" .)) .Values.lifecycle.existingSecret }}
{{- end }}

{{- define "keelson.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{ default (include "keelson.fullname" .) .Values.serviceAccount.name }}
{{- else -}}
{{ default "default" .Values.serviceAccount.name }}
{{- end -}}
{{- end }}

{{- define "keelson.controllerServiceAccount" -}}
{{- if .Values.controller.serviceAccount.create -}}
{{ default (include "keelson.controllerName" .) .Values.controller.serviceAccount.name }}
{{- else -}}
{{ default "default" .Values.controller.serviceAccount.name }}
{{- end -}}
{{- end }}

{{/* The TLS mode of "peer" or "client". The values have no default, so that keelson.checkEffects can tell an explicit choice. */}}
{{- define "keelson.tlsMode" -}}
{{ (index .root.Values.tls .side).mode | default (eq .side "peer" | ternary "auto" "off") }}
{{- end }}
{{- define "keelson.peerMode" -}}{{ include "keelson.tlsMode" (dict "root" . "side" "peer") }}{{- end }}
{{- define "keelson.clientMode" -}}{{ include "keelson.tlsMode" (dict "root" . "side" "client") }}{{- end }}
{{- define "keelson.hasClientTls" -}}{{ if ne (include "keelson.clientMode" .) "off" }}true{{ end }}{{- end }}

{{/* The Secret with tls.crt, tls.key and ca.crt for "peer" or "client". */}}
{{- define "keelson.tlsSecret" -}}
{{- $tls := index .root.Values.tls .side -}}
{{- if eq $tls.mode "secret" -}}
{{ required (printf "tls.%s.mode is secret: set tls.%s.existingSecret to the Secret's name" .side .side) $tls.existingSecret }}
{{- else -}}
{{- if and (eq (include "keelson.tlsMode" .) "auto") (not .root.Values.controller.enabled) -}}
{{- fail (printf "tls.%s.mode auto needs the controller (controller.enabled): choose certManager, secret or off" .side) -}}
{{- end -}}
{{ include "keelson.fullname" .root }}-{{ .side }}-tls
{{- end -}}
{{- end }}

{{/* Formats a value as a string. Helm reads numbers from files as floats, and would print a million as 1e+06. */}}
{{- define "keelson.text" -}}{{ kindIs "string" . | ternary . (toJson .) }}{{- end }}

{{/* The value at a dotted `path` as the JSON object {"value": ...}. A missing value is the empty string. */}}
{{- define "keelson.valueAt" -}}
{{- $value := .root.Values -}}
{{- range splitList "." .path | compact -}}
{{- if kindIs "map" $value }}{{ $value = get $value . }}{{ else }}{{ $value = "" }}{{ end -}}
{{- end -}}
{{ dict "value" $value | toJson }}
{{- end }}

{{/* Converts a quantity to a plain number. The quantity is a number with an optional exponent, or binary or decimal unit. */}}
{{- define "keelson.quantity" -}}
{{- $text := include "keelson.text" . -}}
{{- $units := dict "n" 1e-9 "u" 1e-6 "m" 0.001 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 -}}
{{- mulf (regexFind "^[+]?[0-9.]+([eE][-+]?[0-9]+)?" $text | float64) (get $units (regexFind "[A-Za-z]+$" $text) | default 1) -}}
{{- end }}

{{- define "keelson.bytes" -}}{{ include "keelson.quantity" . | float64 | int64 }}{{- end }}

{{/* The sides ("peer", "client") whose certificates the controller issues. */}}
{{- define "keelson.autoSides" -}}
{{- $sides := list -}}
{{- range $side := list "peer" "client" -}}
{{- if eq (include "keelson.tlsMode" (dict "root" $ "side" $side)) "auto" }}{{ $sides = append $sides $side }}{{ end -}}
{{- end -}}
{{ toYaml $sides }}
{{- end }}

{{/* The traffic that the port of "peer" or "client" accepts: plain, both or tls. */}}
{{- define "keelson.traffic" -}}
{{- if eq (include "keelson.tlsMode" .) "off" }}plain{{ else if (index .root.Values.tls .side).transition }}both{{ else }}tls{{ end -}}
{{- end }}
{{- define "keelson.peerTraffic" -}}{{ include "keelson.traffic" (dict "root" . "side" "peer") }}{{- end }}
{{- define "keelson.clientTraffic" -}}{{ include "keelson.traffic" (dict "root" . "side" "client") }}{{- end }}
{{- define "keelson.requiresCertificates" -}}{{ if and .Values.tls.client.requireCertificate (eq (include "keelson.clientTraffic" .) "tls") }}true{{ end }}{{- end }}
{{- define "keelson.peerScheme" -}}{{ eq (include "keelson.peerTraffic" .) "tls" | ternary "https" "http" }}{{- end }}

{{/* The scheme that members advertise and Jobs use. A transition keeps the earlier scheme, which old and new pods both accept. */}}
{{- define "keelson.clientScheme" -}}
{{- $traffic := include "keelson.clientTraffic" . -}}
{{- if eq $traffic "both" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "keelson.fullname" .) -}}
{{- $flags := include "keelson.flagsOfPod" (dig "spec" "template" dict $set) | fromJson -}}
{{ get $flags "advertise-client-urls" | hasPrefix "https:" | ternary "https" "http" }}
{{- else -}}
{{ eq $traffic "tls" | ternary "https" "http" }}
{{- end -}}
{{- end }}

{{- define "keelson.serviceUrl" -}}
{{ include "keelson.clientScheme" . }}://{{ include "keelson.fullname" . }}.{{ .Release.Namespace }}.svc:{{ .Values.service.clientPort }}
{{- end }}

{{- define "keelson.listenUrls" -}}
{{- $plain := printf "http://0.0.0.0:%d" .port -}}
{{- $secure := printf "https://0.0.0.0:%d" .port -}}
{{ get (dict "plain" $plain "both" (printf "%s,%s" $plain $secure) "tls" $secure) .traffic }}
{{- end }}

{{/* The names and addresses that a certificate needs. The wildcard covers every pod, so scaling needs no new certificate. */}}
{{- define "keelson.certificateHosts" -}}
{{- $peers := include "keelson.peersName" .root -}}
{{- $namespace := default .root.Release.Namespace .namespace -}}
{{- $domain := default "cluster.local" .root.Values.clusterDomain -}}
- '*.{{ $peers }}.{{ $namespace }}.svc'
- '*.{{ $peers }}.{{ $namespace }}.svc.{{ $domain }}'
{{- if eq .side "client" }}
{{- range $name := prepend (include "keelson.serviceAliases" .root | fromJsonArray) (include "keelson.fullname" .root) }}
- {{ $name }}
- {{ $name }}.{{ $namespace }}
- {{ $name }}.{{ $namespace }}.svc
- {{ $name }}.{{ $namespace }}.svc.{{ $domain }}
{{- end }}
{{- range .root.Values.tls.client.extraHosts }}
- {{ quote . }}
{{- end }}
{{- end }}
- localhost
- 127.0.0.1
{{- end }}

{{/* One spelling for a name or address, for comparisons: lower case, and IPv6 with all eight groups of four digits. */}}
{{- define "keelson.canonicalHost" -}}
{{- if contains ":" . -}}
{{- $zeros := repeat (sub 8 (splitList ":" . | compact | len) | int) "0:" -}}
{{- range replace "::" (print ":" $zeros) . | lower | splitList ":" | compact -}}
{{ print "000" . | trunc -4 }}:
{{- end -}}
{{- else -}}
{{ lower . }}
{{- end -}}
{{- end }}

{{/* OpenShift assigns each namespace a range of user IDs and rejects all others. */}}
{{- define "keelson.podSecurityContext" -}}
{{- $openshift := .Values.openshift -}}
{{- if eq $openshift "auto" -}}
{{- $openshift = .Capabilities.APIVersions.Has "security.openshift.io/v1" | ternary "on" "off" -}}
{{- end -}}
{{- /* A parent chart may pass Bitnami's switch, which is not a field of a pod. */ -}}
{{- $context := omit (default dict .Values.podSecurityContext) "enabled" -}}
{{- if eq $openshift "on" -}}
{{ omit $context "runAsUser" "runAsGroup" "fsGroup" | toYaml }}
{{- else -}}
{{ toYaml $context }}
{{- end -}}
{{- end }}

{{- define "keelson.imagePullSecrets" -}}
{{- $names := default list .Values.image.pullSecrets }}
{{- range (.Values.global).imagePullSecrets }}
{{- if kindIs "map" . }}{{ $names = append $names .name }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
{{- with uniq $names }}
imagePullSecrets:
{{- range . }}
  - name: {{ . | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* A container's OpenTelemetry resource attributes. `workload` is `statefulset` or `deployment`. */}}
{{- define "keelson.tracingEnv" -}}
- name: POD_UID
  valueFrom: { fieldRef: { fieldPath: metadata.uid } }
- name: NODE_NAME
  valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
- name: OTEL_RESOURCE_ATTRIBUTES
  value: k8s.namespace.name=$(POD_NAMESPACE),k8s.pod.name=$(POD_NAME),k8s.pod.uid=$(POD_UID),k8s.node.name=$(NODE_NAME),k8s.{{ .workload }}.name={{ .name }},k8s.container.name={{ .container }}
{{- end }}

{{/* The names of the members' cert-manager Certificates, which the controller checks, separated by commas. */}}
{{- define "keelson.watchedCertificates" -}}
{{- $names := list -}}
{{- range $side := list "peer" "client" -}}
{{- if and $.Values.controller.enabled (eq (index $.Values.tls $side).mode "certManager") -}}
{{- $names = append $names (printf "%s-%s" (include "keelson.fullname" $) $side) -}}
{{- end -}}
{{- end -}}
{{ join "," $names }}
{{- end }}

{{/* The StatefulSet's annotations that the controller applies. */}}
{{- define "keelson.controllerSettings" -}}
{{- if and .Values.persistence.enabled .Values.controller.enabled }}
{{ include "keelson.volumeAnnotations" .Values.persistence }}
{{- end }}
{{- if and .Values.controller.enabled (not (.Values.follow).endpoints) }}
keelson/access: {{ include "keelson.accessAnnotation" . | quote }}
{{- end }}
{{- with include "keelson.watchedCas" . | fromJson }}
{{- $pairs := list }}
{{- range $side, $keeper := . }}{{ $pairs = append $pairs (printf "%s=%s" $side $keeper) }}{{ end }}
keelson/authorities: {{ join "," $pairs }}
{{- end }}
{{- with include "keelson.watchedCertificates" . }}
keelson/certificates: {{ . }}
{{- end }}
{{- if and .Values.controller.enabled .Values.backup.enabled }}
keelson/backup-cronjob: {{ include "keelson.fullname" . }}-backup
{{- end }}
{{- if eq .Values.updateStrategy "managed" }}
keelson/managed-updates: 'true'
{{- end }}
{{- if .Values.controller.paused }}
keelson/paused: 'true'
{{- end }}
{{- end }}
