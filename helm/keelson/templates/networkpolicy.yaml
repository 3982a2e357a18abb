{{- if .Values.networkPolicy.enabled }}
{{- $member := include "keelson.selector" (dict "root" . "component" "member") }}
{{- $controller := include "keelson.selector" (dict "root" . "component" "controller") }}
{{- $script := include "keelson.selector" (dict "root" . "component" "script") }}
{{- $monitoring := include "keelson.monitoringPeers" . | fromJsonArray }}
# The peer port is open to members and the controller, and the client port to clients. Egress is not restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "keelson.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "member") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- $member | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: peer }
      from:
        - podSelector:
            matchLabels:
              {{- $member | nindent 14 }}
        - podSelector:
            matchLabels:
              {{- $controller | nindent 14 }}
    - ports:
        - { protocol: TCP, port: client }
      from:
        - podSelector:
            matchLabels:
              {{- $member | nindent 14 }}
        - podSelector:
            matchLabels:
              {{- $script | nindent 14 }}
        {{- if (.Values.backup.archive).enabled }}
        - podSelector:
            matchLabels:
              {{- include "keelson.selector" (dict "root" . "component" "archive") | nindent 14 }}
        {{- end }}
        {{- range .Values.service.loadBalancerSourceRanges }}
        - ipBlock: { cidr: {{ quote . }} }
        {{- end }}
        {{- with .Values.networkPolicy.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- with $monitoring }}
    - ports:
        - { protocol: TCP, port: metrics }
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- if .Values.controller.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "keelson.controllerName" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "controller") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- $controller | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: http }
      from:
        - podSelector:
            matchLabels:
              {{- $member | nindent 14 }}
        {{- with $monitoring }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
