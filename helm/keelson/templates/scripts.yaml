# Scripts for `helm test`. They run with the image's node and keelsonctl.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.fullname" . }}-scripts
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "script") | nindent 2 }}
data:
  {{- range $path, $_ := .Files.Glob "files/*.mjs" }}
  {{ base $path }}: |
    {{- $.Files.Get $path | trim | nindent 4 }}
  {{- end }}
