{{/* The names under which a parent chart expects its dependency's Service and Secret. */}}

{{/* The name that Helm's and Bitnami's conventions give a chart's objects. */}}
{{- define "keelson.conventionalName" -}}
{{ include "keelson.untruncatedName" . | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The names that a parent's clients may use, apart from the client Service's own, as a JSON list. */}}
{{- define "keelson.serviceAliases" -}}
{{- $names := list -}}
{{- if not (or .Chart.IsRoot .Values.fullnameOverride) -}}
{{- $names = list (include "keelson.conventionalName" .) -}}
{{- /* With nameOverride, RELEASE-etcd may be the Service of the etcd that this cluster replaces. */ -}}
{{- if eq (default .Chart.Name .Values.nameOverride) .Chart.Name -}}
{{- $names = append $names (printf "%s-%s" .Release.Name .Chart.Name | trunc 63 | trimSuffix "-") -}}
{{- end -}}
{{- end -}}
{{ without (uniq $names) (include "keelson.fullname" .) | toJson }}
{{- end }}

{{/* The Secret from which a parent's clients read root's password, as JSON with `name` and `key`. */}}
{{- define "keelson.parentSecret" -}}
{{ dict "name" (include "keelson.conventionalName" .) "key" "etcd-root-password" | toJson }}
{{- end }}

{{/* Rejects values with which a known parent could not connect. A dependency sees only its own section, so a parent is known by its keys. */}}
{{- define "keelson.checkParent" -}}
{{- $name := include "keelson.fullname" . -}}
{{- $isApisix := and .Values.prefix .Values.timeout (hasKey .Values.auth "tls") -}}
{{- $isMilvus := and .Values.name .Values.service.peerPort -}}
{{- $services := append (include "keelson.serviceAliases" . | fromJsonArray) $name -}}
{{- if and $isApisix (not .Values.fullnameOverride) (not (has (printf "%s-etcd" .Release.Name) $services)) -}}
{{- fail (printf "APISIX would connect to %s-etcd, but the Service is %s: set %s.fullnameOverride=%s" .Release.Name $name .Chart.Name $name) -}}
{{- end -}}
{{- $read := include "keelson.parentSecret" . | fromJson -}}
{{- $root := include "keelson.rootSecret" . | fromJson -}}
{{- $isReadable := or $root.copyTo (deepEqual (pick $root "name" "key") $read) -}}
{{- if and $isApisix (.Values.auth.rbac).create $root (not .Values.auth.existingSecret) (not $isReadable) -}}
{{- fail (printf "APISIX reads root's password from the key %s of the Secret %s: use that name and key in auth.rbac.existingSecret and existingSecretPasswordKey, or another name with controller.enabled=true" $read.key $read.name) -}}
{{- end -}}
{{- /* A pod has a DNS name under only one Service, and a StatefulSet cannot change it. Milvus keeps its endpoints during a migration. */ -}}
{{- if and $isMilvus .Release.IsInstall (not (.Values.follow).endpoints) -}}
{{- fail (printf "Milvus's default endpoints name Bitnami's headless Service, which this chart does not have. Set these values of Milvus, of which the last turns off this check: --set 'externalEtcd.enabled=true,externalEtcd.endpoints={%s:%d},%s.name='" $name (int .Values.service.clientPort) .Chart.Name) -}}
{{- end -}}
{{- end }}
