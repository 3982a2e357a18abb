{{/*
A parent chart that embedded Bitnami's etcd chart passes that chart's values, together with keys of its own. The chart ignores most of
them, applies a few, and rejects those whose loss would endanger the data. docs/guides/migration.md#values lists all three kinds.
*/}}

{{/*
Rejects each Bitnami value that asks for something that the chart would not do. In a dependency, a value may stay once its row is `met`,
because the parent may configure its clients from that value.
*/}}
{{- define "keelson.checkBitnamiValues" -}}
{{- $values := .Values -}}
{{- $client := $values.tls.client -}}
{{- $hasTls := ne $client.mode "off" -}}
{{- $hasAuth := or $values.auth.enabled (and ($values.follow).endpoints ($values.follow).authSecret) -}}
{{- $useAuth := "auth.enabled=true and auth.existingSecret" -}}
{{- $rows := list
  (dict "met" $hasAuth "use" $useAuth "paths" "auth.rbac.create auth.rbac.enabled auth.rbac.rootPassword auth.rbac.existingSecret")
  (dict "met" $hasAuth "use" $useAuth "ifFalse" true "paths" "auth.rbac.allowNoneAuthentication allowNoneAuthentication")
  (dict "met" (get (default dict $values.extraFlags) "auth-token") "use" "auth.enabled and extraFlags.auth-token"
    "paths" "auth.token.enabled auth.token.type auth.token.privateKey.existingSecret")
  (dict "met" $hasTls "use" "tls.client.mode" "paths" "auth.client.secureTransport auth.client.useAutoTLS client.secureTransport auth.tls.enabled")
  (dict "met" (eq $client.mode "secret") "use" "tls.client.mode=secret and tls.client.existingSecret" "paths" "auth.client.existingSecret")
  (dict "met" (and $hasTls $client.requireCertificate) "use" "tls.client.mode and tls.client.requireCertificate=true" "paths" "auth.client.enableAuthentication")
  (dict "use" "tls.peer.mode, which is mutual TLS by default"
    "paths" "auth.peer.secureTransport auth.peer.useAutoTLS auth.peer.enableAuthentication peer.secureTransport")
  (dict "use" "tls.peer.mode=secret and tls.peer.existingSecret" "paths" "auth.peer.existingSecret")
  (dict "use" "networkPolicy.clients" "ifFalse" true "paths" "networkPolicy.allowExternal")
  (dict "use" "extraFlags, auth and tls" "paths" "configuration existingConfigmap command args")
  (dict "use" "envFrom, auth and tls" "paths" "extraEnvVarsCM extraEnvVarsSecret")
  (dict "met" $values.backup.enabled "use" "backup.enabled=true" "paths" "disasterRecovery.enabled")
  (dict "met" $values.restore.from "use" "restore.from" "paths" "startFromSnapshot.enabled")
-}}
{{- $problems := list -}}
{{- range $row := $rows -}}
{{- range $path := splitList " " $row.paths -}}
{{- $value := (include "keelson.valueAt" (dict "root" $ "path" $path) | fromJson).value -}}
{{- $asks := hasKey $row "ifFalse" | ternary (eq (toString $value) "false") $value -}}
{{- if and $asks (or $.Chart.IsRoot (not $row.met)) }}{{ $problems = append $problems (printf "%s: use %s" $path $row.use) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $values.extraEnvVars -}}
{{- if or (hasPrefix "ETCD_ROOT_PASSWORD" .name) (and (eq .name "ALLOW_NONE_AUTHENTICATION") (not (has (toString .value) (list "yes" "true" "1")))) -}}
{{- $problems = append $problems (printf "%s in extraEnvVars: use %s" .name $useAuth) -}}
{{- else if regexMatch "^ETCD_.*(AUTO_TLS|CERT_AUTH|(CERT|KEY|CA)_FILE)$" .name -}}
{{- $problems = append $problems (printf "%s in extraEnvVars: use tls.%s.mode" .name (contains "_PEER_" .name | ternary "peer" "client")) -}}
{{- end -}}
{{- end -}}
{{- range $path, $port := dict "service.port" $values.service.port "service.ports.client" ($values.service.ports).client -}}
{{- if and $port (ne (int $port) (int $values.service.clientPort)) -}}
{{- $problems = append $problems (printf "%s: use service.clientPort=%d" $path (int $port)) -}}
{{- end -}}
{{- end -}}
{{- if regexMatch "(^|/)(bitnami[a-z]*|milvusdb)/etcd$" $values.image.repository -}}
{{- $problems = append $problems (printf "image.repository %s: use Keelson's image, and set image.tag to its version" $values.image.repository) -}}
{{- end -}}
{{- with $problems -}}
{{- fail (printf "replace these values of Bitnami's etcd chart (see docs/guides/migration.md#values):\n- %s" (join "\n- " .)) -}}
{{- end -}}
{{- end }}

{{/* Rejects an upgrade that swaps Bitnami's chart for this one without a migration. Helm would delete etcd and start an empty store. */}}
{{- define "keelson.checkBitnamiRelease" -}}
{{- $name := include "keelson.fullname" . -}}
{{- $guide := "See docs/guides/migration.md#moving-from-bitnamis-chart" -}}
{{- if not (lookup "v1" "Service" .Release.Namespace (include "keelson.peersName" .)) -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $annotations := default dict .metadata.annotations -}}
{{- $isEtcd := contains "\"/bitnami/etcd\"" (toJson .spec.template.spec.containers) -}}
{{- $isReplaced := or $.Chart.IsRoot (dig "labels" "helm.sh/chart" "" .metadata | regexMatch (printf "^%s-[0-9]+[.]" $.Chart.Name)) -}}
{{- $isKept := eq (get $annotations "helm.sh/resource-policy") "keep" -}}
{{- $follows := ($.Values.follow).endpoints -}}
{{- if and $isEtcd (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) -}}
{{- if eq .metadata.name $name -}}
{{- fail (printf "the StatefulSet %s runs Bitnami's etcd, and cannot be converted in place: set another nameOverride and fullnameOverride, and follow.endpoints. %s" $name $guide) -}}
{{- else if and (not $.Values.restore.from) (or (not $isKept) (and $isReplaced (not $follows))) -}}
{{- fail (printf "the data of Bitnami's etcd in the StatefulSet %s would be left behind: annotate its objects with helm.sh/resource-policy=keep, and set follow.endpoints if Keelson replaces it. %s" .metadata.name $guide) -}}
{{- else if and $isKept (eq (dig "labels" "app.kubernetes.io/name" "" .metadata) (include "keelson.name" $)) -}}
{{- fail (printf "Keelson would have the same labels as Bitnami's etcd in the StatefulSet %s, and be deleted with it: set nameOverride=keelson. %s" .metadata.name $guide) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* extraEnv and Bitnami's extraEnvVars as a JSON list. The chart's own values win, because a member rejects a setting that is given twice. */}}
{{- define "keelson.extraEnv" -}}
{{- $variables := default list .Values.extraEnv -}}
{{- $taken := keys (default dict .Values.env) -}}
{{- range $variables }}{{ $taken = append $taken .name }}{{ end -}}
{{- range include "keelson.flags" . | fromJson | keys }}{{ $taken = append $taken (printf "ETCD_%s" (upper . | replace "-" "_")) }}{{ end -}}
{{- range .Values.extraEnvVars }}{{ if not (has .name $taken) }}{{ $variables = append $variables . }}{{ end }}{{ end -}}
{{ toJson $variables }}
{{- end }}
