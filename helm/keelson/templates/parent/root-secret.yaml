{{- $secret := include "keelson.rootSecret" . | fromJson }}
{{- if and $secret (.Values.auth.rbac).rootPassword (not .Values.auth.rbac.existingSecret) (not .Values.auth.existingSecret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret.name }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "member") | nindent 2 }}
type: Opaque
data:
  {{ $secret.key }}: {{ include "keelson.text" .Values.auth.rbac.rootPassword | b64enc | quote }}
{{- end }}
