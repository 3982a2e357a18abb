{{/*
The variables that place the leader, as a JSON object of their sources by name. A member rejects a setting that is given twice, so the user's own flag or variable wins.
*/}}
{{- define "keelson.leaderEnv" -}}
{{- $settings := dict -}}
{{- $rules := list -}}
{{- range $ordinal, $priority := (.Values.leaderPriority).byOrdinal -}}
{{- if not (kindIs "invalid" $priority) -}}
{{- $rules = append $rules (printf "name:%s-%s=%d" (include "keelson.fullname" $) $ordinal (int64 $priority)) -}}
{{- end -}}
{{- end -}}
{{- range $zone, $priority := (.Values.leaderPriority).byZone -}}
{{- if not (kindIs "invalid" $priority) -}}
{{- $rules = append $rules (printf "zone:%s=%d" $zone (int64 $priority)) -}}
{{- $_ := set $settings "zone" (dict "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.labels['topology.kubernetes.io/zone']"))) -}}
{{- end -}}
{{- end -}}
{{- with $rules }}{{ $_ := set $settings "leader-priority-rules" (dict "value" (join "," .)) }}{{ end -}}
{{- if eq (toString .Values.avoidSlowMembers) "false" }}{{ $_ := set $settings "avoid-slow-members" (dict "value" "false") }}{{ end -}}
{{- $env := dict -}}
{{- range $flag, $source := $settings -}}
{{- if not (include "keelson.flagValue" (dict "root" $ "flag" $flag)) -}}
{{- $_ := set $env (print "KEELSON_" (upper $flag | replace "-" "_")) $source -}}
{{- end -}}
{{- end -}}
{{ toJson $env }}
{{- end }}
