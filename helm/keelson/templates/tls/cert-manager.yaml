{{- $name := include "keelson.fullname" . }}
{{- $sides := list }}
{{- range $side := list "peer" "client" }}
{{- if eq (index $.Values.tls $side).mode "certManager" }}{{ $sides = append $sides $side }}{{ end }}
{{- end }}
{{- $own := empty .Values.tls.certManager.issuerRef }}
{{- if and $sides $own }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-selfsigned
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  selfSigned: {}
{{- end }}
{{- range $side := $sides }}
{{- if $own }}
---
# Peers and clients have separate CAs, so that a client certificate cannot be used to act as a member.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $side }}-ca
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $name }} {{ $side }} authority
  secretName: {{ $name }}-{{ $side }}-ca
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { group: cert-manager.io, kind: Issuer, name: {{ $name }}-selfsigned }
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
  renewBefore: {{ $.Values.tls.certManager.renewBefore }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  # A member uses this certificate for both incoming and outgoing connections.
  usages: [digital signature, server auth, client auth]
  {{- $addresses := list }}
  dnsNames:
    {{- range include "keelson.certificateHosts" (dict "root" $ "side" $side) | fromYamlArray }}
    {{- if regexMatch "^[0-9.]+$|:" . }}
    {{- $addresses = append $addresses . }}
    {{- else }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
  ipAddresses: {{ toJson $addresses }}
  issuerRef:
    {{- if $own }}
    group: cert-manager.io
    kind: Issuer
    name: {{ $name }}-{{ $side }}
    {{- else }}
    {{- toYaml $.Values.tls.certManager.issuerRef | nindent 4 }}
    {{- end }}
{{- end }}
