{{- define "keelson.memberSelector" -}}
matchLabels:
  {{- include "keelson.selector" (dict "root" . "component" "member") | nindent 2 }}
{{- end }}

{{/* The chart's spread constraints. Each item of topologySpreadConstraints replaces the one with the same key. */}}
{{- define "keelson.spread" -}}
{{- $selector := include "keelson.memberSelector" . | fromYaml -}}
{{- $zone := "topology.kubernetes.io/zone" -}}
{{- $own := dict "kubernetes.io/hostname" .Values.topologySpread.host $zone .Values.topologySpread.zone -}}
{{- $constraints := list -}}
{{- range .Values.topologySpreadConstraints -}}
{{- $_ := unset $own .topologyKey -}}
{{- $constraints = append $constraints (set (deepCopy .) "labelSelector" (default $selector .labelSelector)) -}}
{{- end -}}
{{- range $key, $when := $own -}}
{{- $constraint := dict "maxSkew" 1 "topologyKey" $key "whenUnsatisfiable" $when "labelSelector" $selector -}}
{{- /* With two zones, one of them always holds a majority. With fewer zones than minDomains, each zone gets one member. */ -}}
{{- if and (eq $key $zone) (eq $when "DoNotSchedule") }}{{ $_ := set $constraint "minDomains" 3 }}{{ end -}}
{{- if ne $when "off" }}{{ $constraints = append $constraints $constraint }}{{ end -}}
{{- end -}}
{{ include "keelson.rendered" (dict "root" . "value" $constraints) }}
{{- end }}

{{/* A spread constraint allows two members on one node if every other node has one. Only anti-affinity enforces one per node. */}}
{{- define "keelson.affinity" -}}
{{- $affinity := default dict .Values.affinity | deepCopy -}}
{{- /* A parent chart may pass Bitnami's presets. */ -}}
{{- if or (eq .Values.topologySpread.host "DoNotSchedule") (eq (toString .Values.podAntiAffinityPreset) "hard") -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $anti := default dict $affinity.podAntiAffinity -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (include "keelson.memberSelector" . | fromYaml) -}}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $required (append (get $anti $required | default list) $term)) -}}
{{- end -}}
{{- $preset := default dict .Values.nodeAffinityPreset -}}
{{- if and $preset.type (not $affinity.nodeAffinity) -}}
{{- if not (and (has $preset.type (list "soft" "hard")) $preset.key $preset.values) -}}
{{- fail "nodeAffinityPreset needs the type soft or hard, a key and values" -}}
{{- end -}}
{{- $term := dict "matchExpressions" (list (dict "key" $preset.key "operator" "In" "values" (toStrings $preset.values))) -}}
{{- $hard := dict "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" (list $term)) -}}
{{- $soft := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 1 "preference" $term)) -}}
{{- $_ := set $affinity "nodeAffinity" (eq $preset.type "hard" | ternary $hard $soft) -}}
{{- end -}}
{{- with $affinity }}{{ include "keelson.rendered" (dict "root" $ "value" .) }}{{ end -}}
{{- end }}

{{/*
A pod's `tolerations`, `nodeSelector` and priority class. Tolerations default to the members'. The node selector does not, because it
could keep a pod away from the node of its existing backup volume.
*/}}
{{- define "keelson.scheduling" -}}
{{- with default .root.Values.tolerations .tolerations }}
tolerations:
  {{- include "keelson.rendered" (dict "root" $.root "value" .) | nindent 2 }}
{{- end }}
{{- with .nodeSelector }}
nodeSelector:
  {{- include "keelson.rendered" (dict "root" $.root "value" .) | nindent 2 }}
{{- end }}
{{- with .root.Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- end }}
