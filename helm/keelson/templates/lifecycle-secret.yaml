{{- /*
The controller creates the lifecycle Secret, so a render contains nothing random. For stored objects: a release in which an earlier chart generated the
Secret keeps it in its manifest: Helm deletes an object that leaves the manifest, and a new value would lock out restarted pods.
*/}}
{{- with include "keelson.releasedLifecycleSecret" . | fromJson }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .metadata.name }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
type: Opaque
data:
  {{- toYaml .data | nindent 2 }}
{{- end }}
