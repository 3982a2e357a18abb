{{/*
A parent chart that embedded Bitnami's etcd chart passes that chart's values, together with keys of its own. The chart applies or rejects
each one that affects data, placement, access or resources, and ignores the rest. docs/guides/migration-bitnami.md lists the applied ones.
*/}}

{{/* Non-empty if Bitnami's values turn authentication on. `create` is true by default there, so a password alone does too. */}}
{{- define "keelson.bitnamiEnablesAuth" -}}
{{- $rbac := default dict .Values.auth.rbac -}}
{{- if or $rbac.create $rbac.enabled (and (kindIs "invalid" $rbac.create) (or $rbac.rootPassword $rbac.existingSecret)) }}true{{ end -}}
{{- end }}

{{/* Non-empty if the text contains a Helm template. Other braces, as in the annotations of Vault's agent, are not for Helm. */}}
{{- define "keelson.isTemplate" -}}
{{- if regexMatch "[{][{][^}]*(\\B[.](Release|Values|Chart|Capabilities)\\b|\\b(include|template)\\s)" . }}true{{ end -}}
{{- end }}

{{/* `value` as YAML. A dependency renders the templates in it, as Bitnami's chart does. */}}
{{- define "keelson.rendered" -}}
{{- $text := toYaml .value -}}
{{- if and (not .root.Chart.IsRoot) (include "keelson.isTemplate" $text) }}{{ tpl $text .root }}{{ else }}{{ $text }}{{ end -}}
{{- end }}

{{/* Rejects each Bitnami value that asks for something that the chart would not do. Most are rows of files/bitnami-values.yaml. */}}
{{- define "keelson.checkBitnamiValues" -}}
{{- $values := .Values -}}
{{- $table := .Files.Get "files/bitnami-values.yaml" | fromYaml -}}
{{- $installation := .Chart.IsRoot | ternary "alone" "dependency" -}}
{{- if ($values.follow).endpoints }}{{ $installation = "standby" }}{{ end -}}
{{- $useAuth := get $table.useAuth $installation -}}
{{- $client := $values.tls.client -}}
{{- $hasTls := include "keelson.hasClientTls" . -}}
{{- $policy := $values.networkPolicy -}}
{{- $podContext := include "keelson.podSecurityContext" . | fromYaml -}}
{{- $backsUp := ($values.disasterRecovery).enabled -}}
{{- $retains := not ($values.persistentVolumeClaimRetentionPolicy).enabled -}}
{{- $conditions := dict
  "hasAuth" (or (include "keelson.enablesAuth" .) (and ($values.follow).endpoints ($values.follow).authSecret))
  "hasAuthToken" (get (default dict $values.extraFlags) "auth-token")
  "hasClientTls" $hasTls
  "hasClientSecret" (eq $client.mode "secret")
  "requiresCertificate" (and $hasTls $client.requireCertificate)
  "choosesClients" (or (not $policy.enabled) (ne (toJson $policy.clients) `[{"podSelector":{}}]`))
  "hasNoPolicy" (not $policy.enabled)
  "needsNoNodePort" (or (eq $values.service.type "ClusterIP") $values.service.nodePort)
  "isInThatNamespace" (eq (toString $values.namespaceOverride) .Release.Namespace)
  "hasAffinity" $values.affinity
  "budgetAgrees" (or (not (include "keelson.hasDisruptionBudget" .)) (eq (toString $values.pdb.minAvailable) (sub $values.replicaCount 1 | toString)))
  "hasAccessMode" (has $values.persistence.accessMode $values.persistence.accessModes)
  "hasNoRetentionPolicy" $retains
  "reclaimAgrees" (or $retains (eq (toString $values.controller.pvcReclaim) "Delete"))
  "omitsUser" (not $podContext.runAsUser)
  "hasBackup" $values.backup.enabled
  "backupClaimAgrees" (or (not $backsUp) $values.backup.existingClaim)
  "asksNoBackup" (not $backsUp)
  "restores" $values.restore.from
  "hasDefrag" $values.defrag.schedule
  "asksNoDefrag" (not $values.defrag.enabled)
-}}
{{- $problems := list -}}
{{- range $row := required "files/bitnami-values.yaml has no rows" $table.rows -}}
{{- if and $row.met (not (hasKey $conditions $row.met)) }}{{ fail (printf "files/bitnami-values.yaml names the unknown condition %s" $row.met) }}{{ end -}}
{{- $mayStay := and (not $.Chart.IsRoot) $row.met (get $conditions $row.met) -}}
{{- $accepted := get $row "unless" -}}
{{- with $row.unlessSameAs }}{{ $accepted = (include "keelson.valueAt" (dict "root" $ "path" .) | fromJson).value | toString }}{{ end -}}
{{- $use := $row.use -}}
{{- if kindIs "map" $use }}{{ $use = get $use $installation }}{{ end -}}
{{- range $path := $row.paths -}}
{{- $value := (include "keelson.valueAt" (dict "root" $ "path" $path) | fromJson).value -}}
{{- $text := toString $value -}}
{{- $asks := hasKey $row "if" | ternary (eq $text (get $row "if")) (and $value (ne $text $accepted)) -}}
{{- if and $asks (not $mayStay) }}{{ $problems = append $problems (printf "%s: use %s" $path $use) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- /* Applying another user ID could lock the members out of their files. */ -}}
{{- if ne (toString ($values.containerSecurityContext).enabled) "false" -}}
{{- range $field, $value := omit (default dict $values.containerSecurityContext) "enabled" -}}
{{- $own := hasKey $values.securityContext $field | ternary (get $values.securityContext $field) (get $podContext $field) -}}
{{- if and (or $value $own) (ne (toJson $value) (toJson $own)) -}}
{{- $problems = append $problems (printf "containerSecurityContext.%s: use securityContext.%s" $field $field) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and (not .Chart.IsRoot) (include "keelson.isTemplate" (toYaml $values.persistence.annotations)) -}}
{{- $problems = append $problems "persistence.annotations: use text without templates" -}}
{{- end -}}
{{- $flags := include "keelson.flags" . | fromJson -}}
{{- $variables := include "keelson.bitnamiVariables" . | fromJson -}}
{{- range $variables -}}
{{- $flag := trimPrefix "ETCD_" .name | trimPrefix "KEELSON_" | lower | replace "_" "-" -}}
{{- $isFixed := and (regexMatch "^(ETCD|KEELSON)_" .name) (hasKey $flags $flag) (not (hasKey (default dict $values.extraFlags) $flag)) (not (regexMatch "^(log-level|quota-backend-bytes|auto-compaction-.*)$" $flag)) -}}
{{- $reference := regexFind "[$][(]MY_(POD_IP|POD_NAME|STS_NAME)[)]" (toString .value) -}}
{{- if or (hasPrefix "ETCD_ROOT_PASSWORD" .name) (and (eq .name "ALLOW_NONE_AUTHENTICATION") (not (has (toString .value) (list "yes" "true" "1")))) -}}
{{- $problems = append $problems (printf "%s in extraEnvVars: use %s" .name $useAuth) -}}
{{- else if regexMatch "^ETCD_.*(AUTO_TLS|CERT_AUTH|(CERT|KEY|CA)_FILE)$" .name -}}
{{- $problems = append $problems (printf "%s in extraEnvVars: use tls.%s.mode" .name (contains "_PEER_" .name | ternary "peer" "client")) -}}
{{- else if and $isFixed (ne (toString .value) (get $flags $flag)) -}}
{{- $problems = append $problems (printf "%s in extraEnvVars: use the chart's --%s, or extraFlags.%s" .name $flag $flag) -}}
{{- else if and $reference (not (hasKey $variables (trimAll "$()" $reference))) -}}
{{- $problems = append $problems (printf "%s in extraEnvVars: use $(POD_NAME) or a variable of your own instead of %s" .name $reference) -}}
{{- end -}}
{{- end -}}
{{- if gt (include "keelson.text" (default "" ($values.auth.rbac).rootPassword) | len) 72 -}}
{{- $problems = append $problems "auth.rbac.rootPassword: use at most 72 bytes" -}}
{{- end -}}
{{- range $path, $port := dict "service.port" $values.service.port "service.ports.client" ($values.service.ports).client -}}
{{- if and $port (ne (int $port) (int $values.service.clientPort)) -}}
{{- $problems = append $problems (printf "%s: use service.clientPort=%d" $path (int $port)) -}}
{{- end -}}
{{- end -}}
{{- if regexMatch "(^|/)(bitnami[a-z]*|milvusdb|openebs|coreos|etcd-development|registry[.]k8s[.]io)/etcd$" $values.image.repository -}}
{{- $problems = append $problems (printf "image.repository %s: use Keelson's image, and set image.tag to its version" $values.image.repository) -}}
{{- end -}}
{{- $etcdTags := .Chart.IsRoot | ternary "^v?3[.].*-r[0-9]+$" "^v?3([.-]|$)" -}}
{{- if and (regexMatch $etcdTags (toString $values.image.tag)) (not $values.image.digest) -}}
{{- $problems = append $problems (printf "image.tag %s: use a version of Keelson, or '' for the chart's version" $values.image.tag) -}}
{{- end -}}
{{- with $problems -}}
{{- fail (printf "replace these values of Bitnami's etcd chart (see docs/reference/bitnami-values.md):\n- %s" (join "\n- " .)) -}}
{{- end -}}
{{- end }}

{{/* Rejects an upgrade that swaps Bitnami's chart for this one without a migration. Helm would delete etcd and start an empty store. */}}
{{- define "keelson.checkBitnamiRelease" -}}
{{- $name := include "keelson.fullname" . -}}
{{- $guide := "See docs/guides/migration-bitnami.md" -}}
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

{{/* Bitnami's extraEnvVars, which is a list or a template of one, as a JSON list with all templates rendered. */}}
{{- define "keelson.bitnamiVariableList" -}}
{{- $given := default list .Values.extraEnvVars -}}
{{- $text := kindIs "string" $given | ternary $given (toYaml $given) -}}
{{- if contains "{{" $text }}{{ $text = tpl $text . }}{{ end -}}
{{- $variables := fromYamlArray $text -}}
{{- range $variables -}}
{{- if not (and (kindIs "map" .) .name) }}{{ fail "extraEnvVars is not a list of variables: give each item a name, and a value or valueFrom" }}{{ end -}}
{{- end -}}
{{ toJson $variables }}
{{- end }}

{{/* Bitnami's extraEnvVars as a JSON object by name. As in a pod, the last item of a name wins. */}}
{{- define "keelson.bitnamiVariables" -}}
{{- $variables := dict -}}
{{- range include "keelson.bitnamiVariableList" . | fromJsonArray }}{{ $_ := set $variables .name . }}{{ end -}}
{{ toJson $variables }}
{{- end }}

{{/* extraEnv and Bitnami's extraEnvVars as a JSON list. The chart's own values win, because a member rejects a setting that is given twice. */}}
{{- define "keelson.extraEnv" -}}
{{- $variables := default list .Values.extraEnv -}}
{{- $taken := concat (keys (default dict .Values.env)) (list "POD_NAME" "POD_NAMESPACE") -}}
{{- range $variables }}{{ $taken = append $taken .name }}{{ end -}}
{{- range include "keelson.flags" . | fromJson | keys }}{{ $taken = append $taken (printf "ETCD_%s" (upper . | replace "-" "_")) }}{{ end -}}
{{- $last := include "keelson.bitnamiVariables" . | fromJson -}}
{{- range include "keelson.bitnamiVariableList" . | fromJsonArray -}}
{{- if not (has .name $taken) }}{{ $variables = append $variables (get $last .name) }}{{ $taken = append $taken .name }}{{ end -}}
{{- end -}}
{{ toJson $variables }}
{{- end }}

{{/* Non-empty unless pdb.enabled or Bitnami's pdb.create is false. */}}
{{- define "keelson.hasDisruptionBudget" -}}{{ if and .Values.pdb.enabled (ne (toString .Values.pdb.create) "false") }}true{{ end }}{{- end }}
