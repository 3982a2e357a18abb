{{- $name := include "keelson.fullname" . }}
{{- $sides := list }}
{{- range $side := list "peer" "client" }}
{{- if eq (index $.Values.tls $side).mode "certManager" }}{{ $sides = append $sides $side }}{{ end }}
{{- end }}
{{- $own := empty .Values.tls.certManager.issuerRef }}
{{- $keepers := include "keelson.caKeepers" . | fromJson }}
{{- if has "certManager" (values $keepers) }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-selfsigned
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  selfSigned: {}
{{- end }}
{{- range $side := list "peer" "client" }}
{{- if or (eq (get $keepers $side) "certManager") (include "keelson.hasCaCertificate" (dict "root" $ "side" $side)) }}
---
# Peers and clients have separate CAs, so that a client certificate cannot be used to act as a member.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $side }}-ca
  namespace: {{ $.Release.Namespace | quote }}
  {{- /* With --enable-certificate-owner-ref, cert-manager's Secret is deleted together with its Certificate. */}}
  {{- $kept := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" "argocd.argoproj.io/compare-options" "IgnoreExtraneous" }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member" "annotations" $kept) | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $name }} {{ $side }} authority
  secretName: {{ $name }}-{{ $side }}-ca
  duration: 87600h
  # A renewal keeps the key, so that existing certificates and copies of the CA stay valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { group: cert-manager.io, kind: Issuer, name: {{ $name }}-selfsigned }
{{- end }}
{{- if has $side $sides }}
{{- if $own }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-{{ $side }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  ca: { secretName: {{ $name }}-{{ $side }}-ca }
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $side }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  commonName: {{ $name }}-{{ $side }}
  secretName: {{ include "keelson.tlsSecret" (dict "root" $ "side" $side) }}
  duration: {{ $.Values.tls.certManager.duration }}
  {{- with include "keelson.renewBefore" $ }}
  renewBefore: {{ . }}
  {{- end }}
  {{- if and (eq $side "peer") (include "keelson.pinsPeerKey" $) }}
  # The members recognize each other by this key.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  {{- else }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  {{- end }}
  # A member uses this certificate for both incoming and outgoing connections.
  usages: [digital signature, server auth, client auth]
  {{- $addresses := list }}
  {{- /* cert-manager's webhook rejects a repeated name or address. */}}
  {{- $seen := dict }}
  dnsNames:
    {{- range include "keelson.certificateHosts" (dict "root" $ "side" $side) | fromYamlArray }}
    {{- $host := include "keelson.canonicalHost" . }}
    {{- if not (hasKey $seen $host) }}
    {{- $_ := set $seen $host true }}
    {{- if regexMatch "^[0-9.]+$|:" . }}
    {{- $addresses = append $addresses . }}
    {{- else }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
    {{- end }}
  ipAddresses: {{ toJson $addresses }}
  issuerRef:
    {{- include "keelson.issuerRef" (dict "root" $ "side" $side) | nindent 4 }}
{{- end }}
{{- end }}
