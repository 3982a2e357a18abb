{{- range $name, $part := include "keelson.accessParts" . | fromJson }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "controller") | nindent 2 }}
binaryData:
  part: {{ quote $part }}
{{- end }}
