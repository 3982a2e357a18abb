{{/*
Rejects values that ask for protection, but have no effect because the switch of their feature is not set.

The chart never sets the switch itself: Argo CD cannot tell an installation from an upgrade, in which TLS or authentication would lock out the
clients. Instead, each switch has the default '', so that an explicit `false`, `off` or `pvc` can keep the feature's values for later.
*/}}
{{- define "keelson.checkEffects" -}}
{{- $values := .Values -}}
{{- $tls := $values.tls -}}
{{- $backup := $values.backup -}}
{{- $archive := default dict $backup.archive -}}
{{- $restore := $values.restore -}}
{{- $from := default "" $restore.from -}}
{{- $restoresFromS3 := or (hasPrefix "s3://" $from) (hasPrefix "s3://" (default "" $restore.source)) (and (eq $from "latest") (eq (toString $backup.target) "s3")) -}}
{{- $backsUp := or $backup.enabled $archive.enabled -}}
{{- $choseBackups := or (kindIs "bool" $backup.enabled) (kindIs "bool" $archive.enabled) -}}
{{- $choseAuth := or (include "keelson.enablesAuth" .) (kindIs "bool" $values.auth.enabled) (kindIs "bool" ($values.auth.rbac).create) (kindIs "bool" ($values.auth.rbac).enabled) -}}
{{- $declared := (include "keelson.declaration" . | fromJson).auth | default dict -}}
{{- $s3 := "backup.s3.endpoint backup.s3.region backup.s3.existingSecret backup.s3.caSecret" -}}
{{- $useAuth := "every client can read and write every key: set auth.enabled=true, or auth.enabled=false until the clients have their logins" -}}
{{- $useS3 := "backups go to a volume, which is deleted with the namespace: set backup.target=s3, or backup.target=pvc to keep the volume" -}}
{{- $useBackups := "no snapshots are saved: set backup.enabled=true, or backup.enabled=false to run without them" -}}
{{- /* A row rejects each of its `paths` that is set and differs from its default, unless the row is `met`. */ -}}
{{- $rows := list
  (dict "met" $tls.client.mode "paths" "tls.client.requireCertificate tls.client.existingSecret tls.client.extraHosts tls.client.trustedCas"
    "so" "any client is served without TLS: set tls.client.mode to auto, certManager or secret, or tls.client.mode=off to keep plain text")
  (dict "met" $tls.peer.mode "paths" "tls.peer.existingSecret"
    "so" "the peers get the controller's certificates: set tls.peer.mode=secret, or tls.peer.mode=auto to keep those")
  (dict "met" (or $tls.peer.mode $tls.client.mode) "paths" "tls.certManager.issuerRef"
    "so" "cert-manager issues no certificate: set tls.peer.mode or tls.client.mode to certManager, or tls.peer.mode=auto to keep the controller's certificates")
  (dict "met" (or $values.controller.enabled (ne (toString $tls.peer.mode) "off")) "paths" "lifecycle.existingSecret"
    "so" "anyone who reaches the peer port controls the cluster: set tls.peer.mode to certManager or secret, or remove lifecycle.existingSecret to keep that port open")
  (dict "met" (or $choseAuth (not (include "keelson.hasUsers" .))) "paths" "auth.users" "so" $useAuth)
  (dict "met" (or $choseAuth (not $declared.roles)) "paths" "auth.roles" "so" $useAuth)
  (dict "met" (or $backup.target (not $backsUp)) "paths" "backup.s3.bucket backup.s3.prefix" "so" $useS3)
  (dict "met" (or $backup.target (not $backsUp) $restoresFromS3) "paths" $s3 "so" $useS3)
  (dict "met" (or $choseBackups $restoresFromS3 (eq (toString $backup.target) "pvc")) "paths" (printf "backup.s3.bucket backup.s3.prefix %s" $s3)
    "so" "no backups are saved: set backup.enabled=true and backup.target=s3, or backup.enabled=false to run without them")
  (dict "met" (or (kindIs "bool" $backup.enabled) $from) "paths" "backup.existingClaim" "so" $useBackups)
  (dict "met" (kindIs "bool" $backup.enabled) "paths" "backup.schedule backup.retention" "so" $useBackups)
  (dict "met" $choseBackups "paths" "backup.recipients" "so" $useBackups)
  (dict "met" (or (kindIs "bool" $archive.enabled) (eq (toString $backup.enabled) "false"))
    "paths" "backup.archive.recipients backup.archive.keep backup.archive.every backup.archive.baseEvery"
    "so" "no revisions are archived: set backup.archive.enabled=true, or backup.archive.enabled=false to run without an archive")
  (dict "met" (kindIs "bool" ($values.auditLog).enabled) "paths" "auditLog.level auditLog.output auditLog.onFailure"
    "so" "no audit log is written: set auditLog.enabled=true, or auditLog.enabled=false to run without one")
  (dict "met" (ne (include "keelson.flagValue" (dict "root" . "flag" "console")) "on") "paths" "console.readOnly"
    "so" "the flag `console` lets the console write: remove that flag and set console.enabled=true, or set console.readOnly=false")
  (dict "met" (or (not ($values.follow).endpoints) (contains "https://" (join "," ($values.follow).endpoints))) "paths" "follow.tlsSecret"
    "so" "the source is read without TLS: write https:// in follow.endpoints, or remove follow.tlsSecret to keep plain text")
  (dict "met" (or (not (hasPrefix "http://" (default "" $backup.s3.endpoint))) $backup.s3.proxy (not (or $backsUp $restoresFromS3))) "paths" "backup.s3.caSecret"
    "so" "the bucket is reached without TLS: write https:// in backup.s3.endpoint, or remove backup.s3.caSecret to keep plain text")
-}}
{{- /* A template cannot read values.yaml. If one of these differs from it, the default values fail to render. */ -}}
{{- $defaults := dict
  "backup.schedule" "0 */6 * * *" "backup.retention" "28"
  "backup.archive.keep" "7d" "backup.archive.every" "10s" "backup.archive.baseEvery" "24h"
  "auditLog.level" "writes" "auditLog.output" "stdout" "auditLog.onFailure" "drop"
-}}
{{- $problems := list -}}
{{- range $row := $rows -}}
{{- $ignored := list -}}
{{- range $path := $row.met | empty | ternary (splitList " " $row.paths) list -}}
{{- $value := (include "keelson.valueAt" (dict "root" $ "path" $path) | fromJson).value -}}
{{- if and $value (ne (toString $value) (get $defaults $path)) }}{{ $ignored = append $ignored $path }}{{ end -}}
{{- end -}}
{{- with $ignored }}{{ $problems = append $problems (printf "%s would be ignored, and %s" (join ", " .) $row.so) }}{{ end -}}
{{- end -}}
{{- if and $backup.enabled $archive.enabled $archive.recipients (not (kindIs "slice" $backup.recipients)) -}}
{{- $problems = append $problems "backup.archive.recipients encrypts only the archive, and the snapshots would have the same data in plain text: set backup.recipients too, or keep plain snapshots with --set-json 'backup.recipients=[]'" -}}
{{- end -}}
{{- with $problems }}{{ fail (printf "these values do not give the protection that they ask for:\n- %s" (join "\n- " .)) }}{{ end -}}
{{- end }}
