{{- /* Without its admission policy, the role could change any field of any workload. */ -}}
{{- if and (include "copyhold.admissionPolicies" .) (include "copyhold.rbac" .) }}
{{- include "copyhold.documents" (list $ "restart/restarter.yaml") }}
{{- end }}
