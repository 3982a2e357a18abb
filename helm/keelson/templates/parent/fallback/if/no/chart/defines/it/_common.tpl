{{/*
APISIX calls this template of Bitnami's library `common` to name the Secret with root's password.

Template names are global, and Helm prefers the definition with the shortest path. This file is nested deeply, so that the library wins
if another chart of the release brings it. Both definitions give the same name, so nothing depends on which one wins.
*/}}
{{- define "common.names.fullname" -}}{{ include "keelson.conventionalName" . }}{{- end }}
