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
{{ toYaml $constraints }}
{{- end }}

{{/* A spread constraint allows two members on one node if every other node has one. Only anti-affinity enforces one per node. */}}
{{- define "keelson.affinity" -}}
{{- $affinity := default dict .Values.affinity | deepCopy -}}
{{- /* A parent chart may pass Bitnami's preset. */ -}}
{{- if or (eq .Values.topologySpread.host "DoNotSchedule") (eq (toString .Values.podAntiAffinityPreset) "hard") -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $anti := default dict $affinity.podAntiAffinity -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (include "keelson.memberSelector" . | fromYaml) -}}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $required (append (get $anti $required | default list) $term)) -}}
{{- end -}}
{{- with $affinity }}{{ toYaml . }}{{ end -}}
{{- end }}

{{/*
A pod's `tolerations`, `nodeSelector` and priority class. Tolerations default to the members'. The node selector does not, because it
could keep a pod away from the node of its existing backup volume.
*/}}
{{- define "keelson.scheduling" -}}
{{- with default .root.Values.tolerations .tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end }}
