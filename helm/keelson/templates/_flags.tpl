{{/* The member's flags as a JSON object. extraFlags take precedence. */}}
{{- define "keelson.flags" -}}
{{- $name := include "keelson.fullname" . -}}
{{- $peers := include "keelson.peersName" . -}}
{{- $host := printf "$(POD_NAME).%s.$(POD_NAMESPACE).svc" $peers -}}
{{- $flags := dict
  "name" "$(POD_NAME)"
  "data-dir" "/data/keelson"
  "listen-peer-urls" (include "keelson.listenUrls" (dict "traffic" (include "keelson.peerTraffic" .) "port" 2380))
  "initial-advertise-peer-urls" (printf "%s://%s:2380" (include "keelson.peerScheme" .) $host)
  "listen-client-urls" (include "keelson.listenUrls" (dict "traffic" (include "keelson.clientTraffic" .) "port" 2379))
  "advertise-client-urls" (include "keelson.memberUrl" .)
  "listen-metrics-urls" "http://0.0.0.0:2381"
  "log-level" .Values.logLevel
-}}
{{- /* Bitnami's extraEnvVars override a default, and Bitnami's other values. */ -}}
{{- $variables := include "keelson.bitnamiVariables" . | fromJson -}}
{{- if and (eq .Values.logLevel "info") (or $variables.ETCD_LOG_LEVEL $variables.KEELSON_LOG_LEVEL) }}{{ $_ := unset $flags "log-level" }}{{ end -}}
{{- if .Values.controller.enabled -}}
{{- $_ := set $flags "membership" "managed" -}}
{{- $_ := set $flags "controller-url" (printf "http://%s:8080" (include "keelson.controllerName" .)) -}}
{{- if include "keelson.signed" . }}{{ $_ := set $flags "lifecycle-secret-file" "/secret/secret" }}{{ end -}}
{{- $_ := set $flags "termination-grace-period" (printf "%ds" (.Values.terminationGracePeriodSeconds | int)) -}}
{{- $_ := set $flags "leave-timeout" (printf "%ds" (.Values.leaveTimeoutSeconds | int)) -}}
{{- else -}}
{{- $list := list -}}
{{- range $ordinal := until (.Values.replicaCount | int) -}}
{{- $list = append $list (printf "%s-%d=%s://%s-%d.%s.$(POD_NAMESPACE).svc:2380" $name $ordinal (include "keelson.peerScheme" $) $name $ordinal $peers) -}}
{{- end -}}
{{- $_ := set $flags "initial-cluster" (join "," $list) -}}
{{- $_ := set $flags "initial-cluster-token" (printf "%s.%s" .Release.Namespace $name) -}}
{{- end -}}
{{- $flags = merge $flags (include "keelson.restoreAccess" . | fromJson).flags -}}
{{- with (.Values.follow).endpoints }}{{ $_ := set $flags "follow" (join "," .) }}{{ end -}}
{{- range $flag, $file := include "keelson.followFiles" . | fromJson }}{{ $_ := set $flags $flag (printf "/tls/follow/%s" $file) }}{{ end -}}
{{- if ne .Values.tls.peer.mode "off" -}}
{{- $_ := set $flags "peer-cert-file" "/tls/peer/tls.crt" -}}
{{- $_ := set $flags "peer-key-file" "/tls/peer/tls.key" -}}
{{- $_ := set $flags "peer-trusted-ca-file" "/tls/peer/ca.crt" -}}
{{- $_ := set $flags "peer-client-cert-auth" "true" -}}
{{- /* Certificates contain no pod IP addresses, and a wildcard name cannot be resolved. */ -}}
{{- $_ := set $flags "peer-skip-client-san-verification" "true" -}}
{{- end -}}
{{- if include "keelson.hasClientTls" . -}}
{{- $_ := set $flags "cert-file" "/tls/client/tls.crt" -}}
{{- $_ := set $flags "key-file" "/tls/client/tls.key" -}}
{{- if .Values.tls.client.requireCertificate -}}
{{- $_ := set $flags "trusted-ca-file" "/tls/client/ca.crt" -}}
{{- $_ := set $flags "client-cert-auth" "true" -}}
{{- $_ := set $flags "client-skip-client-san-verification" "true" -}}
{{- end -}}
{{- end -}}
{{- if ne (toString .Values.quotaBackendBytes) "" -}}
{{- $_ := set $flags "quota-backend-bytes" (include "keelson.bytes" .Values.quotaBackendBytes) -}}
{{- end -}}
{{- $compaction := .Values.autoCompaction -}}
{{- /* A parent chart may pass Bitnami's names. The mode gives the retention its unit, so both come from the same pair. */ -}}
{{- if and .Values.autoCompactionRetention (eq (toString $compaction.retention) "") -}}
{{- $compaction = dict "mode" .Values.autoCompactionMode "retention" .Values.autoCompactionRetention -}}
{{- range $part := list "mode" "retention" -}}
{{- if hasKey $variables (print "ETCD_AUTO_COMPACTION_" (upper $part)) }}{{ $_ := unset $compaction $part }}{{ end -}}
{{- end -}}
{{- end -}}
{{- with $compaction.mode }}{{ $_ := set $flags "auto-compaction-mode" . }}{{ end -}}
{{- with $compaction.retention }}{{ $_ := set $flags "auto-compaction-retention" (include "keelson.text" .) }}{{ end -}}
{{- if .Values.tracing.enabled -}}
{{- $_ := set $flags "enable-distributed-tracing" "true" -}}
{{- $_ := set $flags "distributed-tracing-address" .Values.tracing.endpoint -}}
{{- $_ := set $flags "distributed-tracing-service-name" $name -}}
{{- $_ := set $flags "distributed-tracing-instance-id" "$(POD_NAMESPACE)/$(POD_NAME)" -}}
{{- $_ := set $flags "distributed-tracing-sampling-rate" (.Values.tracing.samplingPerMillion | int | toString) -}}
{{- end -}}
{{- if (.Values.auditLog).enabled -}}
{{- $_ := set $flags "audit-log" (.Values.auditLog.output | default "stdout") -}}
{{- with .Values.auditLog.level }}{{ $_ := set $flags "audit-log-level" . }}{{ end -}}
{{- with .Values.auditLog.maxSize }}{{ $_ := set $flags "audit-log-max-bytes" . }}{{ end -}}
{{- with .Values.auditLog.maxFiles }}{{ $_ := set $flags "audit-log-max-files" (int . | toString) }}{{ end -}}
{{- with .Values.auditLog.onFailure }}{{ $_ := set $flags "audit-log-on-failure" . }}{{ end -}}
{{- end -}}
{{- if (.Values.console).enabled -}}
{{- $_ := set $flags "console" (empty .Values.console.readOnly | ternary "on" "read-only") -}}
{{- end -}}
{{- range $flag, $value := .Values.extraFlags -}}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $flags $flag (include "keelson.text" $value) }}{{ end -}}
{{- end -}}
{{ toJson $flags }}
{{- end }}

{{/* A member's client URL, for a container that has the variables POD_NAME and POD_NAMESPACE. */}}
{{- define "keelson.memberUrl" -}}
{{ include "keelson.clientScheme" . }}://$(POD_NAME).{{ include "keelson.peersName" . }}.$(POD_NAMESPACE).svc:2379
{{- end }}

{{/* The keys of follow.tlsSecret that members use, by flag, as a JSON object. */}}
{{- define "keelson.followFiles" -}}
{{- $files := dict -}}
{{- if (.Values.follow).tlsSecret -}}
{{- $_ := set $files "follow-cacert" "ca.crt" -}}
{{- /* With --reuse-values from an older chart, the default of true is absent. */ -}}
{{- if ne (toString .Values.follow.clientCertificate) "false" -}}
{{- $files = merge $files (dict "follow-cert" "tls.crt" "follow-key" "tls.key") -}}
{{- end -}}
{{- end -}}
{{ toJson $files }}
{{- end }}

{{/* The value that members get for `flag`, from their arguments or a literal environment variable. Empty if there is none. */}}
{{- define "keelson.flagValue" -}}
{{- $env := default dict .root.Values.env | deepCopy -}}
{{- range include "keelson.extraEnv" .root | fromJsonArray }}{{ $_ := set $env .name .value }}{{ end -}}
{{- $suffix := upper .flag | replace "-" "_" -}}
{{- $found := "" -}}
{{- /* `coalesce` would skip the values false and 0. */ -}}
{{- range list (get (include "keelson.flags" .root | fromJson) .flag) (get $env (print "KEELSON_" $suffix)) (get $env (print "ETCD_" $suffix)) -}}
{{- if not (or $found (kindIs "invalid" .)) }}{{ $found = include "keelson.text" . }}{{ end -}}
{{- end -}}
{{ $found }}
{{- end }}
