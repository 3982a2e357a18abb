{{- if .Values.serviceAccount.create }}
# Members never call the Kubernetes API, so this account has no permissions and no token is mounted.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "keelson.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "member" "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
