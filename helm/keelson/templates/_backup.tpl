{{/* The name of a snapshot, in keelsonctl's syntax. */}}
{{- define "keelson.backupTarget" -}}
{{ include "keelson.snapshotPattern" . }}{{ if .Values.backup.recipients }}.age{{ end }}
{{- end }}

{{/* Omits the suffix of encrypted snapshots, so that a change of backup.recipients does not restart the members. */}}
{{- define "keelson.snapshotPattern" -}}
{{ include "keelson.backupPrefix" (dict "root" . "directory" "/backup") }}-{time}.db
{{- end }}

{{/* The start of the names of this release's backups: in the bucket, or else in `directory`. */}}
{{- define "keelson.backupPrefix" -}}
{{- $backup := .root.Values.backup -}}
{{- if eq $backup.target "s3" }}s3://{{ $backup.s3.bucket }}/{{ $backup.s3.prefix }}{{ .root.Release.Namespace }}{{ else }}{{ .directory }}{{ end -}}
/{{ include "keelson.fullname" .root }}
{{- end }}

{{/*
What a pod needs to reach S3, as a JSON object with `env`, `envFrom` and `volumes`. The variables also serve commands that are run with
`kubectl exec`. `flags` repeats them for the pod's own command.
*/}}
{{- define "keelson.s3Access" -}}
{{- $s3 := .Values.backup.s3 -}}
{{- $access := dict "flags" list "env" dict "envFrom" $s3.existingSecret "volumes" list -}}
{{- range list
  (dict "flag" "addressing-style" "variable" "S3_ADDRESSING_STYLE" "value" $s3.addressingStyle "default" "auto")
  (dict "flag" "endpoint" "variable" "AWS_ENDPOINT_URL_S3" "value" $s3.endpoint "default" "")
  (dict "flag" "region" "variable" "AWS_REGION" "value" $s3.region "default" "")
-}}
{{- if .value -}}
{{- $_ := set $access "flags" (append $access.flags (printf "--s3-%s=%s" .flag .value)) -}}
{{- if ne .value .default }}{{ $_ := set $access.env .variable .value }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $variable, $value := dict "HTTPS_PROXY" $s3.proxy "HTTP_PROXY" $s3.proxy "NO_PROXY" $s3.noProxy -}}
{{- with $value }}{{ $_ := set $access.env $variable . }}{{ end -}}
{{- end -}}
{{- with $s3.caSecret -}}
{{- $_ := set $access.env "NODE_EXTRA_CA_CERTS" "/tls/s3/ca.crt" -}}
{{- $mount := dict "name" "s3-tls" "mountPath" "/tls/s3" "readOnly" true -}}
{{- $_ := set $access "volumes" (list (dict "mount" $mount "source" (dict "secret" (dict "secretName" .)))) -}}
{{- end -}}
{{ toJson $access }}
{{- end }}

{{/* The labels and annotations of a workload that writes backups. `kubectl keelson` reads its `location` from them. */}}
{{- define "keelson.backupMetadata" -}}
{{- $flags := ternary (include "keelson.s3Access" .root | fromJson).flags list (eq .root.Values.backup.target "s3") -}}
{{- $target := toJson (dict "location" .location "storeFlags" $flags) -}}
{{- include "keelson.metadata" (dict "root" .root "component" .component "annotations" (dict "keelson/backup-target" $target)) -}}
{{- end }}

{{/* A client pod with access to backup.target: the bucket's flags and credentials, or `claim` mounted at /backup. */}}
{{- define "keelson.backupPod" -}}
{{- $backup := .root.Values.backup }}
{{- $pod := set (omit . "claim") "serviceAccountName" $backup.serviceAccountName }}
{{- /* `kubectl keelson doctor` shows the termination message of a failed pod. */}}
{{- $_ := set $pod "terminationMessagePolicy" "FallbackToLogsOnError" }}
{{- if eq $backup.target "s3" }}
{{- $s3 := include "keelson.s3Access" .root | fromJson }}
{{- $_ := set $pod "command" (concat .command $s3.flags) }}
{{- $_ := set $pod "env" (merge $s3.env .env) }}
{{- $_ := set $pod "envFrom" $s3.envFrom }}
{{- $_ := set $pod "volumes" $s3.volumes }}
{{- if and $s3.envFrom (eq (toString .restartPolicy) "Always") }}
{{- /* The files follow a rotation, which a Job is too short to need. */}}
{{- $mount := dict "name" "s3-credentials" "mountPath" "/s3-credentials" "readOnly" true }}
{{- $_ := set $pod.env "S3_CREDENTIALS_DIR" $mount.mountPath }}
{{- $_ := set $pod "volumes" (append $s3.volumes (dict "mount" $mount "source" (dict "secret" (dict "secretName" $s3.envFrom)))) }}
{{- end }}
{{- else }}
{{- $mount := dict "name" "backup" "mountPath" "/backup" }}
{{- $_ := set $pod "volumes" (list (dict "mount" $mount "source" (dict "persistentVolumeClaim" (dict "claimName" .claim)))) }}
{{- end }}
{{- include "keelson.clientPod" $pod }}
{{- end }}

{{/* Like keelson.backupPrefix, for the backups that `restore.from: latest` searches: this release's, or those of restore.source. */}}
{{- define "keelson.restorePrefix" -}}
{{- $source := default "" .root.Values.restore.source -}}
{{- $backup := .root.Values.backup -}}
{{- if not $source }}{{ include "keelson.backupPrefix" . }}
{{- else if hasPrefix "s3://" $source }}{{ $source }}
{{- else if eq $backup.target "s3" }}s3://{{ $backup.s3.bucket }}/{{ $backup.s3.prefix }}{{ $source }}
{{- else }}{{ .directory }}/{{ base $source }}
{{- end -}}
{{- end }}

{{/*
The claims that `restore.from: latest` searches, as a JSON object with the optional keys `backup` and `archive`. A claim outlives the
value that created it, and may then still hold the newest data. `isExclusive` is set if the claim is known to attach to only one node.
*/}}
{{- define "keelson.latestClaims" -}}
{{- $claims := dict -}}
{{- $backup := .Values.backup -}}
{{- $source := default "" .Values.restore.source -}}
{{- if and (eq (toString .Values.restore.from) "latest") (ne $backup.target "s3") (not (hasPrefix "s3://" $source)) -}}
{{- range $kind, $isEnabled := dict "backup" $backup.enabled "archive" ($backup.archive).enabled -}}
{{- $given := ternary (default $backup.existingClaim $.Values.restore.existingClaim) "" (eq $kind "backup") -}}
{{- $name := default (printf "%s-%s" (base (default (include "keelson.fullname" $) $source)) $kind) $given -}}
{{- $live := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $name -}}
{{- if or $given $live (and $isEnabled (or (not $source) (eq $kind "backup"))) -}}
{{- $isShared := or $given (has "ReadWriteMany" (dig "spec" "accessModes" $backup.accessModes $live)) -}}
{{- $_ := set $claims $kind (dict "name" $name "isExclusive" (not $isShared)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ toJson $claims }}
{{- end }}

{{/* What a member needs for restore.from, as a JSON object with `flags`, `env`, `envFrom` and `volumes`. */}}
{{- define "keelson.restoreAccess" -}}
{{- $restore := .Values.restore -}}
{{- $from := default "" $restore.from -}}
{{- $searchesS3 := and (eq $from "latest") (hasPrefix "s3://" (include "keelson.restorePrefix" (dict "root" . "directory" ""))) -}}
{{- $claims := include "keelson.latestClaims" . | fromJson -}}
{{- $flags := dict -}}
{{- $volumes := list -}}
{{- with $from }}{{ $_ := set $flags "restore-from" . }}{{ end -}}
{{- with $restore.toTime }}{{ $_ := set $flags "restore-to-time" . }}{{ end -}}
{{- if and $restore.source (eq $from "latest") }}{{ $_ := set $flags "restore-required" "true" }}{{ end -}}
{{- if or $searchesS3 $claims.backup -}}
{{- $_ := set $flags "restore-snapshots" (printf "%s-{time}.db" (include "keelson.restorePrefix" (dict "root" . "directory" "/backup"))) -}}
{{- end -}}
{{- if or $searchesS3 $claims.archive -}}
{{- $_ := set $flags "restore-archive" (printf "%s-archive" (include "keelson.restorePrefix" (dict "root" . "directory" "/archive"))) -}}
{{- end -}}
{{- range $kind, $claim := $claims -}}
{{- /* Only the mount is read-only, because a new volume that is attached read-only cannot be formatted. */ -}}
{{- $mount := dict "name" $kind "mountPath" (printf "/%s" $kind) "readOnly" true -}}
{{- $volumes = append $volumes (dict "mount" $mount "source" (dict "persistentVolumeClaim" (dict "claimName" $claim.name))) -}}
{{- end -}}
{{- if hasPrefix "/" $from -}}
{{- $claim := coalesce $restore.existingClaim .Values.backup.existingClaim (printf "%s-backup" (include "keelson.fullname" .)) -}}
{{- $mount := dict "name" "backup" "mountPath" "/backup" "readOnly" true -}}
{{- $volumes = append $volumes (dict "mount" $mount "source" (dict "persistentVolumeClaim" (dict "claimName" $claim "readOnly" true))) -}}
{{- end -}}
{{- if $restore.identitySecret -}}
{{- /* `kubectl keelson restore` finds the Secret by this volume, also without restore.from. */ -}}
{{- if $from }}{{ $_ := set $flags "restore-identity-file" "/restore/identity" }}{{ end -}}
{{- $mount := dict "name" "restore-identity" "mountPath" "/restore" "readOnly" true -}}
{{- /* Optional, so that the private key can be deleted once the cluster has been restored. */ -}}
{{- $volumes = append $volumes (dict "mount" $mount "source" (dict "secret" (dict "secretName" $restore.identitySecret "optional" true))) -}}
{{- end -}}
{{- if or $searchesS3 (hasPrefix "s3://" $from) -}}
{{- $s3 := include "keelson.s3Access" . | fromJson -}}
{{ toJson (dict "flags" $flags "env" $s3.env "envFrom" $s3.envFrom "volumes" (concat $volumes $s3.volumes)) }}
{{- else -}}
{{ toJson (dict "flags" $flags "volumes" $volumes) }}
{{- end -}}
{{- end }}

{{- define "keelson.checkLatest" -}}
{{- with .Values.restore.source -}}
{{- $where := dict "root" $ "directory" "/backup" -}}
{{- $prefix := include "keelson.restorePrefix" $where -}}
{{- if not $.Values.restore.from -}}
{{- fail (printf "restore.source=%s needs restore.from=latest" .) -}}
{{- else if and (hasPrefix "/" $prefix) (ne (dir .) $.Release.Namespace) (not $.Values.restore.existingClaim) -}}
{{- fail (printf "restore.source=%s is in another namespace, whose volumes this release cannot mount: use backup.target=s3, or name a copy of its backup volume in restore.existingClaim" .) -}}
{{- else if and (eq $prefix (include "keelson.backupPrefix" $where)) (or (hasPrefix "s3://" $prefix) (not $.Values.restore.existingClaim)) (or $.Values.backup.enabled ($.Values.backup.archive).enabled) -}}
{{- fail (printf "restore.source=%s is only read, but this release would save its backups there: choose another namespace or name, or give restore.source as s3://BUCKET/PATH/NAME and change backup.s3.prefix" .) -}}
{{- end -}}
{{- end -}}
{{- if eq (toString .Values.restore.from) "latest" -}}
{{- $flags := (include "keelson.restoreAccess" . | fromJson).flags -}}
{{- if not (hasKey $flags "restore-archive") -}}
{{- if not (hasKey $flags "restore-snapshots") -}}
{{- fail "restore.from=latest has no target to search: set backup.enabled, backup.archive.enabled or backup.target=s3" -}}
{{- else if ne (default "latest" .Values.restore.toTime) "latest" -}}
{{- fail "restore.toTime with restore.from=latest needs this release's archive: set backup.archive.enabled" -}}
{{- end -}}
{{- end -}}
{{- range include "keelson.latestClaims" . | fromJson -}}
{{- if and .isExclusive (gt (int $.Values.replicaCount) 1) -}}
{{- fail (printf "restore.from=latest mounts the claim %s in every member, but that claim attaches to only one node: use backup.target=s3 or a new claim with backup.accessModes={ReadWriteMany}, or unset restore.from and restore with `kubectl keelson -n %s restore`" .name $.Release.Namespace) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The notes' lines about backups: where they are, and what a restore needs. */}}
{{- define "keelson.backupNotes" -}}
{{- $backup := .Values.backup -}}
{{- $archive := default dict $backup.archive -}}
{{- $name := include "keelson.fullname" . -}}
{{- $isS3 := eq (toString $backup.target) "s3" -}}
{{- if $backup.enabled }}
{{ if $isS3 }}{{ include "keelson.backupTarget" . }}{{ else }}the volume {{ default (printf "%s-backup" $name) $backup.existingClaim }}{{ end }} ({{ $backup.schedule }})
{{- end }}
{{- if $archive.enabled }}
{{ if $isS3 }}{{ include "keelson.backupPrefix" (dict "root" . "directory" "") }}{{ else }}the volume {{ $name }}{{ end }}-archive (every change)
{{- end }}
{{- if and $isS3 (or $backup.enabled $archive.enabled) }}
To restore a lost namespace, keep outside the cluster: your values,
{{ if or $backup.recipients $archive.recipients }}the backups' private key, {{ end }}the bucket's credentials{{ if or (include "keelson.enablesAuth" .) (include "keelson.hasClientTls" .) }} and the release's
logins and CA{{ end }}. The chart's examples/recommended.yaml has the steps.
{{- end }}
{{- end }}

{{/* The notes' warnings about backups and restores, one per line. */}}
{{- define "keelson.backupWarnings" -}}
{{- $backup := .root.Values.backup -}}
{{- $restore := .root.Values.restore -}}
{{- $isLatest := eq (toString $restore.from) "latest" -}}
{{- if include "keelson.ignoresRestore" .root }}
restore.from is not applied to volumes that hold data, and this release's volumes exist already.
{{- if or $isLatest (eq (toString $restore.toTime) "latest") }} To replace their data, choose a backup with `{{ .plugin }} backups`, and run `{{ .plugin }} restore`
{{- else }} To replace their data, run `{{ .plugin }} restore {{ with $restore.toTime }}--to-time {{ squote . }}{{ else }}{{ $restore.from }}{{ end }}`
{{- end }}
{{- if not (ternary $backup.enabled ($backup.archive).enabled (empty $restore.toTime)) }}. That command reads the release's own backups, so first set backup{{ if $restore.toTime }}.archive{{ end }}.enabled, with the same bucket or volume{{ end }}
{{- end }}
{{- if not $backup.enabled }}
{{ if ($backup.archive).enabled }}snapshots{{ else }}backups{{ end }} are disabled (backup.enabled)
{{- else if and ($backup.archive).recipients (not $backup.recipients) }}
snapshots are not encrypted, because backup.archive.recipients applies only to the archive (backup.recipients)
{{- end }}
{{- if not (or $backup.enabled ($backup.archive).enabled) }}
{{- else if ne (toString $backup.target) "s3" }}
the backups are on a volume, which is lost with the namespace (backup.target)
{{- else if not (or $backup.recipients ($backup.archive).recipients) }}
the backups in the bucket are not encrypted (backup.recipients)
{{- end }}
{{- if and $isLatest (or $backup.recipients ($backup.archive).recipients) (not $restore.identitySecret) }}
restore.from=latest cannot read encrypted backups without the private key (restore.identitySecret)
{{- end }}
{{- range include "keelson.latestClaims" .root | fromJson }}
{{- if .isExclusive }}
restore.from=latest attaches the claim {{ .name }} to the member's node, so backups and further members cannot run on other nodes (backup.accessModes)
{{- end }}
{{- end }}
{{- end }}
