{{/*
Lookups of the live release. They stay within the release's namespace, because a forbidden lookup fails the render.
Under `helm template` and Argo CD, lookups return nothing.
*/}}

{{/* The member's flags in a pod or pod template, as a JSON object. */}}
{{- define "keelson.flagsOfPod" -}}
{{- $flags := dict -}}
{{- range dig "spec" "containers" list . -}}
{{- if eq .name "keelson" -}}
{{- range .args -}}
{{- $parts := trimPrefix "--" . | splitn "=" 2 -}}
{{- $_ := set $flags $parts._0 $parts._1 -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ toJson $flags }}
{{- end }}

{{/* The members' objects of one `kind` (Pod or PersistentVolumeClaim) as a JSON list, excluding those that are being deleted. */}}
{{- define "keelson.liveObjects" -}}
{{- $pattern := printf "^%s%s-[0-9]+$" (eq .kind "Pod" | ternary "" "data-") (include "keelson.fullname" .root | regexQuoteMeta) -}}
{{- $found := list -}}
{{- range (lookup "v1" .kind .root.Release.Namespace "").items -}}
{{- if and (regexMatch $pattern .metadata.name) (not .metadata.deletionTimestamp) }}{{ $found = append $found . }}{{ end -}}
{{- end -}}
{{ toJson $found }}
{{- end }}

{{/* The settings that an upgrade cannot change freely, as JSON: some flags, and whether persistence is enabled. */}}
{{- define "keelson.settings" -}}
{{- $flags := pick (include "keelson.flags" . | fromJson) "data-dir" "wal-dir" "listen-client-urls" "listen-peer-urls" "follow" -}}
{{ set $flags "persistent" .Values.persistence.enabled | toJson }}
{{- end }}

{{/*
The live settings as a JSON list: the pod template's, then each pod's, because they differ during a rollout. If neither exists,
returns the settings that the last render recorded on the headless Service.
*/}}
{{- define "keelson.liveSettings" -}}
{{- $pods := include "keelson.liveObjects" (dict "root" . "kind" "Pod") | fromJsonArray -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "keelson.fullname" .) }}{{ $pods = prepend $pods .spec.template }}{{ end -}}
{{- $found := list -}}
{{- range $pods -}}
{{- $persistent := true -}}
{{- range .spec.volumes }}{{ if and (eq .name "data") (hasKey . "emptyDir") }}{{ $persistent = false }}{{ end }}{{ end -}}
{{- $found = append $found (set (include "keelson.flagsOfPod" . | fromJson) "persistent" $persistent) -}}
{{- else -}}
{{- $service := lookup "v1" "Service" .Release.Namespace (include "keelson.peersName" .) -}}
{{- with dig "metadata" "annotations" "keelson/chart-settings" "" $service }}{{ $found = list (fromJson .) }}{{ end -}}
{{- end -}}
{{ toJson $found }}
{{- end }}

{{/*
The replica count of a deleted StatefulSet, or empty if unknown. `--cascade=orphan` leaves the pods and the controller's status.
A plain delete leaves only the claims, which may include those of removed members. Overestimating is safe, while underestimating
would remove a member.
*/}}
{{- define "keelson.lastReplicas" -}}
{{- $pods := include "keelson.liveObjects" (dict "root" . "kind" "Pod") | fromJsonArray -}}
{{- $membership := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-membership" (include "keelson.fullname" .)) -}}
{{- $status := dig "data" "status.yaml" "" $membership | fromYaml -}}
{{- /* For stored objects: a status from before 0.6 has the count only in its summary. */ -}}
{{- $desired := dig "replicas" (dig "summary" "" $status | regexFind "/[0-9]+" | trimPrefix "/") $status | toString -}}
{{- if or $pods $desired -}}
{{ max (len $pods) (atoi $desired) }}
{{- else -}}
{{- with include "keelson.liveObjects" (dict "root" . "kind" "PersistentVolumeClaim") | fromJsonArray }}{{ len . }}{{ end -}}
{{- end -}}
{{- end }}

{{/*
The manifest's replica count, or empty to omit it. Once a release has set the count, it keeps rendering the live count even with
`external`, because Helm deletes fields that are dropped from a manifest, and the default of 1 would restart the other pods. Flux's
drift correction undoes `kubectl scale` on such a release, so a raised replicaCount also applies. A lowered one never removes a member.
*/}}
{{- define "keelson.replicas" -}}
{{- $wanted := .Values.replicaCount | int | toString -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "keelson.fullname" .) -}}
{{- $live := "" -}}
{{- $before := dig "metadata" "annotations" "keelson/chart-replicas" "" $set -}}
{{- if $set -}}
{{- $live = $set.spec.replicas | int | toString -}}
{{- else if .Release.IsUpgrade -}}
{{- $live = include "keelson.lastReplicas" . -}}
{{- $before = lookup "v1" "Service" .Release.Namespace (include "keelson.peersName" .) | dig "metadata" "annotations" "keelson/chart-replicas" $wanted -}}
{{- end -}}
{{- if eq .Values.replicaPolicy "external" -}}
{{- if dig "metadata" "annotations" "keelson/external-replicas" "" $set -}}
{{- else if and $live (ne $live "0") (gt (atoi $wanted) (atoi $before)) -}}
{{ max (atoi $live) (atoi $wanted) }}
{{- else -}}
{{ $live }}
{{- end -}}
{{- else if and $live (eq .Values.replicaPolicy "followLive") (eq $before $wanted) -}}
{{ $live }}
{{- else -}}
{{ $wanted }}
{{- end -}}
{{- end }}
