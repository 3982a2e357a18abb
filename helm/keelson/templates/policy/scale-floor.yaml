{{- with .Values.controller.scaleFloor | int }}
{{- if lt ($.Values.replicaCount | int) . }}
{{- fail (printf "replicaCount %d is below controller.scaleFloor %d" ($.Values.replicaCount | int) .) }}
{{- end }}
{{- $set := include "keelson.fullname" $ }}
{{- $name := printf "%s.%s-scale-floor" $.Release.Namespace $set }}
# `kubectl scale` sends a Scale object, which lacks the StatefulSet's labels, so the policy matches on names.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ $.Release.Namespace | quote }}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: ['*']
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $set }}]
  variables:
    # A Scale object omits a replica count of zero.
    - name: before
      expression: oldObject.spec.?replicas.orValue(0)
    - name: after
      expression: object.spec.?replicas.orValue(0)
  validations:
    # A StatefulSet that is already below the floor can still be edited and scaled up.
    - expression: variables.after >= {{ . }} || variables.after >= variables.before
      messageExpression: >-
        '{{ $.Release.Namespace }}/{{ $set }} is not scaled from ' + string(variables.before) + ' to ' + string(variables.after) +
        ' members: the floor is {{ . }}. If it is meant, lower controller.scaleFloor of the Helm release {{ $.Release.Name }} first'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  {{- include "keelson.metadata" (dict "root" $ "component" "member") | nindent 2 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
