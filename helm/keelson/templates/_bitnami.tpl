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

{{/*
Rejects each Bitnami value that asks for something that the chart would not do. In a dependency, a value may stay once its row is `met`,
because the parent may configure its clients from that value. A value asks for something if it equals the row's `if`, or, in a row without
one, if it is set and differs from `unless`.
*/}}
{{- define "keelson.checkBitnamiValues" -}}
{{- $values := .Values -}}
{{- $client := $values.tls.client -}}
{{- $hasTls := include "keelson.hasClientTls" . -}}
{{- $hasAuth := or (include "keelson.enablesAuth" .) (and ($values.follow).endpoints ($values.follow).authSecret) -}}
{{- /* A parent gives its clients a login only if Bitnami's switch is on. */ -}}
{{- $useAuth := .Chart.IsRoot | ternary "auth.enabled=true and auth.existingSecret" "auth.rbac.create=true" -}}
{{- if ($values.follow).endpoints }}{{ $useAuth = "follow.authSecret" }}{{ end -}}
{{- $policy := $values.networkPolicy -}}
{{- $podContext := include "keelson.podSecurityContext" . | fromYaml -}}
{{- $backsUp := ($values.disasterRecovery).enabled -}}
{{- $defrags := $values.defrag.enabled -}}
{{- $retains := not ($values.persistentVolumeClaimRetentionPolicy).enabled -}}
{{- $hasBudget := include "keelson.hasDisruptionBudget" . -}}
{{- $rows := list
  (dict "met" $hasAuth "use" $useAuth "paths" "auth.rbac.create auth.rbac.enabled auth.rbac.rootPassword auth.rbac.existingSecret")
  (dict "met" $hasAuth "use" $useAuth "if" "false" "paths" "auth.rbac.allowNoneAuthentication allowNoneAuthentication")
  (dict "met" (get (default dict $values.extraFlags) "auth-token") "use" "auth.enabled and extraFlags.auth-token"
    "paths" "auth.token.enabled auth.token.type auth.token.privateKey.existingSecret")
  (dict "met" $hasTls "use" "tls.client.mode" "paths" "auth.client.secureTransport auth.client.useAutoTLS client.secureTransport auth.tls.enabled")
  (dict "met" (eq $client.mode "secret") "use" "tls.client.mode=secret and tls.client.existingSecret" "paths" "auth.client.existingSecret")
  (dict "met" (and $hasTls $client.requireCertificate) "use" "tls.client.mode and tls.client.requireCertificate=true" "paths" "auth.client.enableAuthentication")
  (dict "use" "tls.peer.mode, which is mutual TLS by default"
    "paths" "auth.peer.secureTransport auth.peer.useAutoTLS auth.peer.enableAuthentication peer.secureTransport")
  (dict "use" "tls.peer.mode=secret and tls.peer.existingSecret" "paths" "auth.peer.existingSecret")
  (dict "use" "networkPolicy.clients" "if" "false" "paths" "networkPolicy.allowExternal")
  (dict "met" (or (not $policy.enabled) (ne (toJson $policy.clients) `[{"podSelector":{}}]`)) "use" "networkPolicy.clients"
    "paths" "networkPolicy.allowExternal networkPolicy.ingressNSMatchLabels networkPolicy.ingressNSPodMatchLabels")
  (dict "met" (not $policy.enabled) "use" "a NetworkPolicy in extraObjects" "paths" "networkPolicy.extraIngress networkPolicy.extraEgress")
  (dict "met" (not $policy.enabled) "use" "a NetworkPolicy in extraObjects" "if" "false" "paths" "networkPolicy.allowExternalEgress")
  (dict "use" "a Service in extraObjects"
    "paths" "service.clusterIP service.loadBalancerIP service.externalIPs service.extraPorts service.nodePorts.peer service.nodePorts.metrics service.clientPortNameOverride service.peerPortNameOverride service.headless.annotations")
  (dict "use" "a Service in extraObjects" "unless" "None" "paths" "service.sessionAffinity")
  (dict "met" (or (eq $values.service.type "ClusterIP") $values.service.nodePort) "use" "service.nodePort" "paths" "service.nodePorts.client service.nodePorts.clientPort")
  (dict "use" "service.type=ClusterIP, because the chart's Jobs need the Service" "if" "false" "paths" "service.enabled")
  (dict "use" "service.clientPort" "unless" "2379" "paths" "containerPorts.client")
  (dict "use" "the fixed port 2380" "unless" "2380" "paths" "containerPorts.peer")
  (dict "use" "extraFlags, auth and tls" "paths" "configuration existingConfigmap configFileConfigMap command args diagnosticMode.enabled")
  (dict "use" "envFrom, auth and tls" "paths" "extraEnvVarsCM extraEnvVarsSecret envVarsConfigMap")
  (dict "use" "a release in that namespace" "unless" .Release.Namespace "paths" "namespaceOverride")
  (dict "met" $values.affinity "use" "affinity.podAffinity" "paths" "podAffinityPreset")
  (dict "use" "replicaCount" "unless" (toString $values.replicaCount) "paths" "statefulset.replicaCount")
  (dict "met" (or (not $hasBudget) (eq (toString $values.pdb.minAvailable) (sub $values.replicaCount 1 | toString))) "unless" "51%"
    "use" "pdb.enabled, which lets one member be evicted at a time" "paths" "pdb.minAvailable")
  (dict "use" "resources, with the preset none" "unless" "none" "paths" "resourcesPreset")
  (dict "use" "persistence.storageClass and persistence.annotations" "paths" "persistence.selector persistence.labels persistence.existingClaim")
  (dict "met" (has $values.persistence.accessMode $values.persistence.accessModes) "use" "persistence.accessModes" "unless" "ReadWriteOnce" "paths" "persistence.accessMode")
  (dict "use" "extraVolumes" "paths" "extraVolumeClaimTemplates")
  (dict "met" $retains "use" "persistence.retention.whenDeleted" "unless" ($values.persistence.retention).whenDeleted "paths" "persistentVolumeClaimRetentionPolicy.whenDeleted")
  (dict "met" (or $retains (eq (toString $values.controller.pvcReclaim) "Delete")) "use" "controller.pvcReclaim" "unless" "Retain" "paths" "persistentVolumeClaimRetentionPolicy.whenScaled")
  (dict "met" (not $podContext.runAsUser) "use" "openshift=on, which omits the user and group IDs" "if" "false" "paths" "podSecurityContext.enabled")
  (dict "met" (not $podContext.runAsUser) "use" "openshift=on" "if" "force" "paths" "global.compatibility.openshift.adaptSecurityContext")
  (dict "use" "podSecurityContext" "paths" "securityContext.enabled securityContext.fsGroup")
  (dict "use" "a projected token in extraVolumes" "paths" "automountServiceAccountToken serviceAccount.automountServiceAccountToken")
  (dict "use" "commonLabels" "paths" "serviceAccount.labels")
  (dict "use" "extraContainers or initContainers" "paths" "sidecars lifecycleHooks shareProcessNamespace")
  (dict "use" "extraObjects" "paths" "extraDeploy")
  (dict "met" $values.backup.enabled "use" "backup.enabled=true" "paths" "disasterRecovery.enabled")
  (dict "met" (or (not $backsUp) $values.backup.existingClaim) "use" "backup.existingClaim" "paths" "disasterRecovery.pvc.existingClaim")
  (dict "met" (not $backsUp) "use" "backup.storageClass" "unless" $values.backup.storageClass "paths" "disasterRecovery.pvc.storageClassName")
  (dict "met" (not $backsUp) "use" "backup.size" "unless" $values.backup.size "paths" "disasterRecovery.pvc.size")
  (dict "met" (not $backsUp) "use" "backup.schedule" "unless" $values.backup.schedule "paths" "disasterRecovery.cronjob.schedule")
  (dict "met" $values.defrag.schedule "use" "defrag.schedule" "paths" "defrag.enabled")
  (dict "met" $values.restore.from "use" "restore.from" "paths" "startFromSnapshot.enabled")
-}}
{{- range $job, $isOn := dict "disasterRecovery" $backsUp "defrag" $defrags -}}
{{- range $field, $use := dict "nodeSelector" "jobNodeSelector" "tolerations" "jobTolerations" "resources" "backup.resources" "resourcesPreset" "backup.resources" "serviceAccountName" "backup.serviceAccountName or serviceAccount.name" "podAnnotations" "jobPodAnnotations" -}}
{{- $rows = append $rows (dict "met" (not $isOn) "use" $use "unless" "none" "paths" (printf "%s.cronjob.%s" $job $field)) -}}
{{- end -}}
{{- end -}}
{{- $problems := list -}}
{{- range $row := $rows -}}
{{- range $path := splitList " " $row.paths -}}
{{- $value := (include "keelson.valueAt" (dict "root" $ "path" $path) | fromJson).value -}}
{{- $text := toString $value -}}
{{- $asks := hasKey $row "if" | ternary (eq $text (get $row "if")) (and $value (ne $text (toString (get $row "unless")))) -}}
{{- if and $asks (or $.Chart.IsRoot (not $row.met)) }}{{ $problems = append $problems (printf "%s: use %s" $path $row.use) }}{{ end -}}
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
