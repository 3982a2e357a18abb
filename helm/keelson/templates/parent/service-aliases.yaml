{{- range $name := include "keelson.serviceAliases" . | fromJsonArray }}
{{- /* An installed release may already have a Service of this name from elsewhere. */}}
{{- $live := lookup "v1" "Service" $.Release.Namespace $name }}
{{- if or $.Release.IsInstall (not $live) (eq (dig "metadata" "labels" "keelson/service" "" $live) "alias") }}
---
# The client Service under the name that the parent chart expects.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member" "labels" (dict "keelson/service" "alias")) | nindent 2 }}
spec:
  selector:
    {{- include "keelson.selector" (dict "root" $ "component" "member") | nindent 4 }}
  ports:
    - { name: client, port: {{ $.Values.service.clientPort }}, targetPort: client, appProtocol: tcp }
{{- end }}
{{- end }}
