{{- if and .Values.defaultServiceAccount.create (not .Values.defaultServiceAccount.existing) }}
{{- include "copyhold.documents" (list $ "manager/distributor.yaml") }}
{{- with and (include "copyhold.rbac" $) .Values.defaultServiceAccount.rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-distributor-more
  labels:
    rbac.copyhold.dev/aggregate-to-distributor: "true"
    {{- include "copyhold.labels" $ | nindent 4 }}
rules:
{{ toYaml . }}
{{- end }}
{{- end }}
