{{- range include "copyhold.objects" (list $ "manager/role-watch.yaml") | fromJsonArray }}
{{- if or $.Values.watch.secrets (ne .metadata.name "copyhold-watch-secrets") }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
{{- with and (include "copyhold.rbac" $) .Values.watch.kinds }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-watch-more
  labels:
    rbac.copyhold.dev/aggregate-to-watch: "true"
    {{- include "copyhold.labels" $ | nindent 4 }}
rules:
{{- include "copyhold.rules" (list . (list "get" "list" "watch")) }}
{{- end }}
