{{- /*
The controller copies each certificate into its user's Secret.

A common name logs its user in, so the certificate of a user with a password must not have that user's name. It has no common name if
possible, because the JSON gateway rejects one. Many organizations' issuers require one, so they get a name that is no user's.
*/}}
{{- with $suffix := include "keelson.userCertificateSuffix" . }}
{{- $name := include "keelson.fullname" $ }}
{{- range $user, $secret := include "keelson.userSecrets" $ | fromJson }}
{{- if $secret.generate }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $secret.name }}{{ $suffix }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "user") | nindent 2 }}
spec:
  {{- if and (ne $user "root") (get $.Values.auth.users $user).certificate }}
  commonName: {{ toJson $user }}
  {{- else if $.Values.tls.certManager.issuerRef }}
  commonName: {{ $name }}-password-login
  {{- else }}
  subject: { organizations: [{{ toJson $user }}] }
  # cert-manager requires a name of some kind.
  uris: ['urn:keelson:{{ $.Release.Namespace }}:{{ $secret.name }}']
  {{- end }}
  secretName: {{ $secret.name }}{{ $suffix }}
  duration: {{ $.Values.tls.certManager.duration }}
  {{- with include "keelson.renewBefore" $ }}
  renewBefore: {{ . }}
  {{- end }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, client auth]
  issuerRef:
    {{- include "keelson.issuerRef" (dict "root" $ "side" "client") | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
