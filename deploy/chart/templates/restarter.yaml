{{- if include "copyhold.rbac" . }}
{{- include "copyhold.documents" (list $ "manager/restarter.yaml") }}
{{- end }}
