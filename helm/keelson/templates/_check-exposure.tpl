{{/* Rejects, before a pod is replaced, the settings with which a member would exit rather than admit anonymous clients. */}}
{{- define "keelson.checkExposure" -}}
{{- $flags := include "keelson.flags" . | fromJson -}}
{{- range $flag, $side := dict "client-cert-auth" "client" "trusted-ca-file" "client" "peer-client-cert-auth" "peer" -}}
{{- $urls := get $flags (printf "listen-%s-urls" $side) -}}
{{- $isSet := include "keelson.isFlagOn" (dict "root" $ "flag" $flag) -}}
{{- if eq $flag "trusted-ca-file" -}}
{{- $isSet = include "keelson.flagValue" (dict "root" $ "flag" $flag) -}}
{{- $urls = print $urls (get $flags "listen-metrics-urls") (get $flags "advertise-client-urls") -}}
{{- end -}}
{{- if and $isSet (not (contains "https://" $urls)) -}}
{{- fail (printf "--%s is set in extraFlags or a variable, but has no effect without TLS. To require certificates, set tls.%s.mode=auto%s instead. To keep serving without certificates, remove the setting" $flag $side (eq $side "client" | ternary " and tls.client.requireCertificate=true" "")) -}}
{{- end -}}
{{- end -}}
{{- if and (include "keelson.wouldLendCertificate" .) (include "keelson.isFirstInstallation" .) -}}
{{- fail "anyone who reaches this release could read and write its source with the certificate in follow.tlsSecret. To require certificates here too, set tls.client.mode=auto and tls.client.requireCertificate=true. If the source has authentication, set follow.authSecret. To admit anonymous clients, set follow.allowAnonymous=true" -}}
{{- end -}}
{{- end }}

{{/* Non-empty if members get a true value for the boolean `flag`. */}}
{{- define "keelson.isFlagOn" -}}
{{- if has (include "keelson.flagValue" . | lower) (list "true" "t" "1") }}true{{ end -}}
{{- end }}

{{/* Non-empty if the members present a certificate to a source that seems to have no authentication, and ask for none themselves. */}}
{{- define "keelson.wouldLendCertificate" -}}
{{- $follow := .Values.follow | default dict -}}
{{- $flags := include "keelson.flags" . | fromJson -}}
{{- $presents := and (contains "https://" (join "," $follow.endpoints)) (get $flags "follow-cert") -}}
{{- $hasLogin := or $follow.authSecret (include "keelson.flagValue" (dict "root" . "flag" "follow-user")) -}}
{{- $isAllowed := or $follow.allowAnonymous (include "keelson.isFlagOn" (dict "root" . "flag" "follow-allow-anonymous")) -}}
{{- $asks := or (include "keelson.flagValue" (dict "root" . "flag" "trusted-ca-file")) (include "keelson.isFlagOn" (dict "root" . "flag" "client-cert-auth")) -}}
{{- $isOpen := or (not $asks) (contains "http://" (get $flags "listen-client-urls")) -}}
{{- if and $presents $isOpen (not $hasLogin) (not $isAllowed) }}true{{ end -}}
{{- end }}

{{/*
Non-empty if the release certainly has no data yet. The values of a promoted cluster may still name its source, so only then may a render
fail for them. Argo CD renders every sync as an installation, but without lookups, which the ConfigMap that every namespace has reveals.
*/}}
{{- define "keelson.isFirstInstallation" -}}
{{- if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt") -}}
{{- if not (include "keelson.liveObjects" (dict "root" . "kind" "PersistentVolumeClaim") | fromJsonArray) }}true{{ end -}}
{{- end -}}
{{- end }}
