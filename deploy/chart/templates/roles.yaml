{{- include "copyhold.documents" (list $ "manager/serviceaccount.yaml") }}
{{- include "copyhold.documents" (list $ "manager/role-manager.yaml") }}
{{- include "copyhold.documents" (list $ "manager/role-namespace.yaml") }}
{{- if eq (toString .Values.tenants) "capsule" }}
{{- include "copyhold.documents" (list $ "families/capsule/role-manager.yaml") }}
{{- end }}
{{- range include "copyhold.objects" (list $ "manager/role-permits.yaml") | fromJsonArray }}
{{- if hasKey . "rules" }}
{{- $rules := include "copyhold.rules" (list $.Values.permits.kinds (list "get" "patch" "delete")) | fromYamlArray }}
{{- if $.Values.permits.bind }}
{{- $rules = append $rules (last .rules) }}
{{- end }}
{{- $_ := set . "rules" $rules }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
