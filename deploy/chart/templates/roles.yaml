{{- $limited := include "copyhold.limited" . }}
{{- range include "copyhold.objects" (list $ "manager/role-manager.yaml") | fromJsonArray }}
{{- if and $limited .rules }}
{{- $any := dict "apiGroups" (list "") "resources" (list "serviceaccounts") "verbs" (list "impersonate") }}
{{- $_ := set . "rules" (without .rules $any) }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
{{- include "copyhold.documents" (list $ "manager/role-namespace.yaml") }}
{{- include "copyhold.documents" (list $ "manager/role-settings.yaml") }}
{{- if eq (toString .Values.tenants) "capsule" }}
{{- include "copyhold.documents" (list $ "families/capsule/role-manager.yaml") }}
{{- end }}
{{- range include "copyhold.objects" (list $ "manager/role-permits.yaml") | fromJsonArray }}
{{- if hasKey . "rules" }}
{{- $rules := include "copyhold.rules" (list $.Values.permits.kinds (list "get" "patch" "delete")) | fromYamlArray }}
{{- range rest .rules }}
{{- /* With limited impersonation, the policy copyhold-controller-targets confines every verb except bind. */}}
{{- $confined := not (has "bind" .verbs) }}
{{- if and $.Values.permits.bind (or (not $limited) $confined) }}
{{- $rules = append $rules . }}
{{- end }}
{{- end }}
{{- $_ := set . "rules" $rules }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
