{{/*
Lists, in one message, the values that only the user knows and has not given. The image and the bucket are always needed. The others
are needed only if `require` says so, as it does in examples/recommended.yaml.
*/}}
{{- define "keelson.checkMissing" -}}
{{- $values := .Values -}}
{{- $require := default dict $values.require -}}
{{- $s3 := default dict $values.backup.s3 -}}
{{- $kubectl := printf "kubectl -n %s" .Release.Namespace -}}
{{- $credentials := default (printf "%s-s3" (include "keelson.fullname" .)) $s3.existingSecret -}}
{{- $createCredentials := printf "%s create secret generic %s --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=..." $kubectl $credentials -}}
{{- $missing := list -}}
{{- if not $values.image.repository -}}
{{- $missing = append $missing (printf "image.repository: the image, such as registry.example/keelson. In a clone of Keelson, build and push it:\n    docker build -f deploy/Dockerfile -t registry.example/keelson:%s --push ." .Chart.AppVersion) -}}
{{- end -}}
{{- if and (eq (toString $values.backup.target) "s3") (not $s3.bucket) -}}
{{- $missing = append $missing "backup.s3.bucket: an existing bucket for the backups. Also set backup.s3.region for AWS, or backup.s3.endpoint for another service" -}}
{{- end -}}
{{- if not $require.credentials -}}
{{- else if not $s3.existingSecret -}}
{{- $missing = append $missing (printf "backup.s3.existingSecret: a Secret with the bucket's credentials, such as %s. If the pods have an IAM role, set require.credentials=false instead\n    %s" $credentials $createCredentials) -}}
{{- else if include "keelson.lacksSecret" (dict "root" . "name" $credentials) -}}
{{- $missing = append $missing (printf "the Secret %s, which backup.s3.existingSecret names. If another program creates it later, set require.credentials=false\n    %s" $credentials $createCredentials) -}}
{{- end -}}
{{- if and $require.encryptionKey (not $values.backup.recipients) -}}
{{- $steps := list "backup.recipients: a list with the public key (age1...) that encrypts the backups. Keep backup.key outside the cluster, because no backup can be restored without it" "age-keygen -o backup.key" -}}
{{- with $values.restore.identitySecret }}{{ $steps = append $steps (printf "%s create secret generic %s --from-file=identity=backup.key" $kubectl .) }}{{ end -}}
{{- $missing = append $missing (join "\n    " $steps) -}}
{{- end -}}
{{- if and $require.applications (not (include "keelson.hasUsers" .)) -}}
{{- $missing = append $missing "auth.users: a user for each application, such as\n    shop: { permissions: [{ prefix: /shop/, access: readwrite }] }" -}}
{{- end -}}
{{- if and $require.prometheus (not (include "keelson.monitoringPeers" . | fromJsonArray)) -}}
{{- $missing = append $missing "metrics.prometheus.namespace: where Prometheus runs. For kube-prometheus-stack, also set metrics.prometheus.release to its Helm release. Without a Prometheus, set require.prometheus=false" -}}
{{- end -}}
{{- with $missing }}{{ fail (printf "these values are missing:\n- %s" (join "\n- " .)) }}{{ end -}}
{{- end }}

{{/* Non-empty if the pods of a new release would wait for the Secret `name`, as they would after the loss of a namespace. */}}
{{- define "keelson.lacksSecret" -}}
{{- if and (include "keelson.isFirstInstallation" .root) (not .root.Values.extraObjects) -}}
{{- if not (lookup "v1" "Secret" .root.Release.Namespace .name) }}true{{ end -}}
{{- end -}}
{{- end }}
