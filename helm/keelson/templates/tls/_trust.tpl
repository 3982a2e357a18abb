{{/*
tls.SIDE.trustedCas, which takes the place of the Secret's ca.crt while a CA is replaced.

cert-manager writes only the signing CA into ca.crt, and the pods receive a new Secret at different times. The value therefore holds both
the old CA and the new one. Each pod carries the value in an annotation, which its volume presents as ca.crt. Unlike a ConfigMap, an
annotation changes with the rollout, so a finished rollout proves that every pod trusts both CAs.
*/}}
{{- define "keelson.trustedCas" -}}
{{- if ne (include "keelson.tlsMode" .) "off" }}{{ (index .root.Values.tls .side).trustedCas | default "" }}{{ end -}}
{{- end }}

{{/* The annotations of a pod that mounts the certificates of `sides`, merged with `annotations`. Empty if there are none. */}}
{{- define "keelson.annotationsWithTrust" -}}
{{- $all := deepCopy (default dict .annotations) -}}
{{- range $side := .sides -}}
{{- with include "keelson.trustedCas" (dict "root" $.root "side" $side) }}{{ $_ := set $all (printf "keelson/trusted-%s-cas" $side) . }}{{ end -}}
{{- end -}}
{{- with $all }}{{ toYaml . }}{{ end -}}
{{- end }}

{{/*
The source of the volume with a side's tls.crt, tls.key and ca.crt. The pod needs keelson.annotationsWithTrust.
With `isOptional`, the pod starts before the Secret exists.
*/}}
{{- define "keelson.tlsVolume" -}}
{{- if include "keelson.trustedCas" . -}}
projected:
  sources:
    - secret: { name: {{ include "keelson.tlsSecret" . }}{{ if .isOptional }}, optional: true{{ end }}, items: [{ key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }] }
    - downwardAPI: { items: [{ path: ca.crt, fieldRef: { fieldPath: "metadata.annotations['keelson/trusted-{{ .side }}-cas']" } }] }
{{- else -}}
secret: { secretName: {{ include "keelson.tlsSecret" . }}{{ if .isOptional }}, optional: true{{ end }} }
{{- end -}}
{{- end }}

{{/* The name of the Secret in a live volume from keelson.tlsVolume. */}}
{{- define "keelson.secretOfVolume" -}}
{{ dig "secret" "secretName" "" . }}{{ range dig "projected" "sources" list . }}{{ dig "secret" "name" "" . }}{{ end }}
{{- end }}

{{/* Rejects a value that is not a list of certificates, or that would make the running members reject their present certificates. */}}
{{- define "keelson.checkTrustedCas" -}}
{{- $block := "-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\\s]+-----END CERTIFICATE-----" -}}
{{- range $side := list "peer" "client" -}}
{{- $of := dict "root" $ "side" $side -}}
{{- with $cas := include "keelson.trustedCas" $of -}}
{{- $value := printf "tls.%s.trustedCas" $side -}}
{{- if eq (include "keelson.tlsMode" $of) "auto" -}}
{{- fail (printf "%s is set, but in the mode auto the controller decides which CAs are trusted: remove the value, and see docs/guides/kubernetes-certificates.md#replace-a-ca" $value) -}}
{{- end -}}
{{- if or (not (regexMatch $block $cas)) (contains "-----" (regexReplaceAll $block $cas "")) -}}
{{- fail (printf "%s must hold whole certificates in PEM, and no key: pass the file with --set-file %s=FILE" $value $value) -}}
{{- end -}}
{{- $pod := lookup "apps/v1" "StatefulSet" $.Release.Namespace (include "keelson.fullname" $) | dig "spec" "template" dict -}}
{{- if ne $cas (dig "metadata" "annotations" (printf "keelson/trusted-%s-cas" $side) "" $pod) -}}
{{- range dig "spec" "volumes" list $pod -}}
{{- if eq .name (print $side "-tls") -}}
{{- $secret := include "keelson.secretOfVolume" . -}}
{{- $inUse := regexFindAll $block (lookup "v1" "Secret" $.Release.Namespace $secret | dig "data" "ca.crt" "" | b64dec) -1 -}}
{{- $isTrusted := empty $inUse -}}
{{- range $inUse }}{{ if contains (nospace .) (nospace $cas) }}{{ $isTrusted = true }}{{ end }}{{ end -}}
{{- if not $isTrusted -}}
{{- fail (printf "%s lacks the CA that is in use, so connections would fail: add ca.crt of the Secret %s to the value" $value $secret) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
