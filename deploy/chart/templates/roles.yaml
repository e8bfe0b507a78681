{{- $limited := include "copyhold.limited" . }}
{{- range include "copyhold.objects" (list $ "manager/role-manager.yaml") | fromJsonArray }}
{{- if and (not $limited) .rules }}
{{- $_ := set . "rules" (append .rules (dict "apiGroups" (list "") "resources" (list "serviceaccounts") "verbs" (list "impersonate"))) }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
{{- include "copyhold.documents" (list $ "manager/role-namespace.yaml") }}
{{- include "copyhold.documents" (list $ "manager/role-settings.yaml") }}
{{- include "copyhold.documents" (list $ "manager/cleanup.yaml") }}
{{- if eq (toString .Values.tenants) "capsule" }}
{{- include "copyhold.documents" (list $ "families/capsule/role-manager.yaml") }}
{{- end }}
{{- range include "copyhold.objects" (list $ "manager/role-permits.yaml") | fromJsonArray }}
{{- if hasKey . "rules" }}
{{- $rules := include "copyhold.rules" (list $.Values.permits.kinds (list "get" "patch" "delete")) | fromYamlArray }}
{{- if $.Values.permits.bind }}
{{- $rules = concat $rules (rest .rules) }}
{{- end }}
{{- $_ := set . "rules" $rules }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
