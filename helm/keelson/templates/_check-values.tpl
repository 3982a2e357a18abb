{{/* Rejects inconsistent values, and values for which the schema could only report a regular expression. */}}
{{- define "keelson.checkValues" -}}
{{- include "keelson.checkBitnamiValues" . -}}
{{- if .Chart.IsRoot }}{{ include "keelson.checkValueNames" . }}{{ end -}}
{{- include "keelson.checkMissing" . -}}
{{- if and (kindIs "invalid" .Values.replicaCount) (ne .Values.replicaPolicy "external") -}}
{{- fail "replicaCount is empty: set the number of members, or remove the key to get the default" -}}
{{- end -}}
{{- if and .Values.restore.from (not .Values.controller.enabled) -}}
{{- fail "restore.from needs the controller, which bootstraps the cluster: set controller.enabled=true" -}}
{{- end -}}
{{- include "keelson.checkLatest" . -}}
{{- if and .Values.restore.toTime (not .Values.restore.from) -}}
{{- fail "restore.toTime needs restore.from, the archive" -}}
{{- end -}}
{{- if and (eq .Values.updateStrategy "managed") (not .Values.controller.enabled) -}}
{{- fail "updateStrategy managed needs the controller: set controller.enabled=true" -}}
{{- end -}}
{{- $quota := include "keelson.text" (default "" .Values.quotaBackendBytes) -}}
{{- if not (regexMatch "^([0-9]*|[0-9]+([.][0-9]+)?([KMGTP]i|[kMGTP]))$" $quota) -}}
{{- fail (printf "quotaBackendBytes is %q, which is not a size: write 8Gi, 500M or a number of bytes" $quota) -}}
{{- end -}}
{{- if (.Values.follow).endpoints }}{{ include "keelson.checkFollow" . }}{{ end -}}
{{- include "keelson.checkAccess" . -}}
{{- include "keelson.checkRecipients" . -}}
{{- include "keelson.checkResources" . -}}
{{- include "keelson.checkService" .Values.service -}}
{{- include "keelson.checkMetadata" . -}}
{{- include "keelson.checkLabels" . -}}
{{- include "keelson.checkPrometheus" . -}}
{{- include "keelson.checkImage" . -}}
{{- if not .Chart.IsRoot }}{{ include "keelson.checkParent" . }}{{ end -}}
{{- include "keelson.checkEffects" . -}}
{{- end }}

{{/*
Rejects unknown keys in the sections that the schema leaves open for a parent chart's keys. A schema cannot tell whether the chart is a
dependency, and a template cannot read the schema, so files/value-names.json is generated from it.
*/}}
{{- define "keelson.checkValueNames" -}}
{{- range $section, $names := .Files.Get "files/value-names.json" | fromJson -}}
{{- range $name, $_ := (include "keelson.valueAt" (dict "root" $ "path" $section) | fromJson).value | default dict -}}
{{- if not (has $name $names) -}}
{{- $problem := printf "unknown value %s: the chart's README lists all values" (list $section $name | compact | join ".") -}}
{{- fail $problem -}}
{{- /* `helm lint` continues after `fail`, but stops at a missing template. */ -}}
{{- include $problem $ -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "keelson.checkFollow" -}}
{{- range $i, $url := .Values.follow.endpoints -}}
{{- if contains "@" $url -}}
{{- fail (printf "follow.endpoints[%d] contains a login: put the username and password in the Secret follow.authSecret" $i) -}}
{{- end -}}
{{- if not (regexMatch "^https?://([^\\s,/:]+|\\[[0-9A-Fa-f:.]+\\]):[0-9]{1,5}$" $url) -}}
{{- fail (printf "follow.endpoints[%d] is %q: write one client URL per item, with a scheme and a port, such as https://etcd-1:2379" $i $url) -}}
{{- end -}}
{{- end -}}
{{- if .Values.restore.from -}}
{{- fail "follow.endpoints and restore.from both provide the data of a new cluster: remove one of them" -}}
{{- end -}}
{{- if not .Values.controller.enabled -}}
{{- fail "follow.endpoints needs the controller, which chooses the pod that copies the source: set controller.enabled=true" -}}
{{- end -}}
{{- if eq (get (include "keelson.flags" . | fromJson) "enable-c-raft") "true" -}}
{{- fail "a cluster with regions cannot follow another cluster: remove follow.endpoints or extraFlags.enable-c-raft" -}}
{{- end -}}
{{- if .Values.auth.enabled -}}
{{- fail "auth.enabled creates a user, but a replica copies its users from the source: set only auth.existingSecret, or remove follow.endpoints after the promotion" -}}
{{- end -}}
{{- end }}

{{/* keelsonctl rejects a mixed list, so the backups would stop. `isPostQuantum` in age-keys.ts has the same pattern. */}}
{{- define "keelson.checkRecipients" -}}
{{- range $path, $recipients := dict "backup.recipients" .Values.backup.recipients "backup.archive.recipients" (.Values.backup.archive).recipients -}}
{{- $classic := list -}}
{{- range default list $recipients }}{{ if not (regexMatch "^age1(tag)?pq1" .) }}{{ $classic = append $classic . }}{{ end }}{{ end -}}
{{- if and $classic (lt (len $classic) (len $recipients)) -}}
{{- fail (printf "%s mixes post-quantum and classic keys, which gives no post-quantum protection: remove %s, or replace each with a key from 'age-keygen -pq'. Keep the old private keys until their backups have expired" $path (join ", " $classic)) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The API server accepts any string as an image, so an upgrade would replace a member with a pod that cannot start. */}}
{{- define "keelson.checkImage" -}}
{{- $image := include "keelson.image" . -}}
{{- if eq (toString .Values.image.tag) "latest" -}}
{{- fail "image.tag is latest, so a restart could change a member's version: set a version, or '' for the chart's version" -}}
{{- end -}}
{{- if regexMatch "^v?0[.][0-8][.][0-9]" (toString .Values.image.tag) -}}
{{- fail (printf "image.tag %s is too old for this chart: use 0.9.0 or later, or the chart of that release" .Values.image.tag) -}}
{{- end -}}
{{- if contains "://" $image -}}
{{- fail (printf "the image would be %q: write global.imageRegistry and image.repository without http:// or https://" $image) -}}
{{- end -}}
{{- if regexMatch ":[^/@]*:[^/@]*$" $image -}}
{{- fail (printf "the image would be %q: put the name in image.repository, a tag in image.tag and a digest in image.digest" $image) -}}
{{- end -}}
{{- end }}

{{- define "keelson.checkLabels" -}}
{{- range $path := list "commonLabels" "podLabels" -}}
{{- range $key, $value := index $.Values $path -}}
{{- if not (regexMatch "^([A-Za-z0-9]([-\\w.]{0,61}[A-Za-z0-9])?)?$" (include "keelson.text" $value)) -}}
{{- fail (printf "%s.%s is %q: a label has up to 63 letters and digits, with - _ . between them; use an annotation for other text" $path $key $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "keelson.checkResources" -}}
{{- range $path, $resources := dict "resources" .Values.resources "controller.resources" .Values.controller.resources "backup.resources" .Values.backup.resources -}}
{{- range $kind, $amounts := $resources -}}
{{- range $name, $amount := $amounts -}}
{{- $text := include "keelson.text" $amount -}}
{{- $is := printf "%s.%s.%s is %q" $path $kind $name $text -}}
{{- if not (regexMatch "^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$" $text) -}}
{{- fail (printf "%s, which is not a quantity: write it like %s" $is (eq $name "cpu" | ternary "500m or 2" "512Mi or 2Gi")) -}}
{{- end -}}
{{- if and (eq $name "memory") (regexMatch "^[0-9]{1,6}m$" $text) -}}
{{- fail (printf "%s, and m means thousandths of a byte: write %sMi" $is (trimSuffix "m" $text)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- /* Helm merges the values with the chart's defaults, so setting only a request or only a limit can cause this. */ -}}
{{- range $name, $request := ($resources).requests -}}
{{- $limit := get (default dict $resources.limits) $name -}}
{{- if and $limit (gt (include "keelson.quantity" $request | float64) (include "keelson.quantity" $limit | float64)) -}}
{{- fail (printf "%s.requests.%s is %v, which is above %s.limits.%s of %v: set both, because the chart has defaults" $path $name $request $path $name $limit) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "keelson.checkService" -}}
{{- $outside := list "NodePort" "LoadBalancer" -}}
{{- $balanced := list "LoadBalancer" -}}
{{- range $name, $types := dict "nodePort" $outside "externalTrafficPolicy" $outside "loadBalancerClass" $balanced "loadBalancerSourceRanges" $balanced -}}
{{- if and (get $ $name) (not (has $.type $types)) -}}
{{- fail (printf "service.%s needs service.type %s, which is %s" $name (join " or " $types) $.type) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Selectors, hooks and the controller depend on these keys. */}}
{{- define "keelson.checkMetadata" -}}
{{- range $path := list "commonLabels" "commonAnnotations" -}}
{{- range $key, $_ := index $.Values $path -}}
{{- if regexMatch "^(keelson/.*|helm[.]sh/.*|app[.]kubernetes[.]io/(name|instance|component|version|managed-by))$" $key -}}
{{- fail (printf "%s contains %s, which is reserved for the chart: choose another key" $path $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
