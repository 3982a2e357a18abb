{{- $selector := include "keelson.selector" (dict "root" . "component" "member") }}
{{- /* Read by an upgrade if the StatefulSet does not exist. */}}
{{- $annotations := dict "keelson/chart-replicas" (.Values.replicaCount | int | toString) "keelson/chart-settings" (include "keelson.settings" .) }}
# Includes pods that are not ready, because members must find each other before any of them can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "keelson.peersName" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "member" "labels" (dict "keelson/service" "peers") "annotations" $annotations) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  # A service mesh must not parse these as HTTP: peers upgrade their connections to a custom protocol, which Envoy rejects, and the
  # client port serves gRPC, HTTP/1.1 and TLS.
  ports:
    - { name: peer, port: 2380, targetPort: peer, appProtocol: tcp }
    - { name: client, port: 2379, targetPort: client, appProtocol: tcp }
    - { name: metrics, port: 2381, targetPort: metrics, appProtocol: http }
---
# The client Service, which routes only to ready voters.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "keelson.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "keelson.metadata" (dict "root" . "component" "member" "labels" (dict "keelson/service" "clients") "annotations" .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  {{- range $field, $value := pick .Values.service "externalTrafficPolicy" "loadBalancerClass" "loadBalancerSourceRanges" "trafficDistribution" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: client, port: {{ .Values.service.clientPort }}, targetPort: client, appProtocol: tcp{{ with .Values.service.nodePort }}, nodePort: {{ . }}{{ end }} }
