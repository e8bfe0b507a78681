{{- $into := dict
  "copyhold-permit-requester" .Values.permits.roles.requester
  "copyhold-permit-reviewer" .Values.permits.roles.reviewer
  "copyhold-permit-template-author" .Values.permits.roles.templateAuthor }}
{{- range $object := include "copyhold.objects" (list $ "manager/roles-users.yaml") | fromJsonArray }}
{{- if hasKey $into $object.metadata.name }}
{{- $labels := $object.metadata.labels }}
{{- range list "view" "edit" "admin" }}
{{- $label := printf "rbac.authorization.k8s.io/aggregate-to-%s" . }}
{{- $_ := unset $labels $label }}
{{- if has . (get $into $object.metadata.name) }}
{{- $_ := set $labels $label "true" }}
{{- end }}
{{- end }}
{{- end }}
{{- if has (trimPrefix "copyhold-incident-" $object.metadata.name) ($.Values.permits.incidentOptions | default list) }}
{{- $_ := set $object.metadata.labels "rbac.copyhold.dev/aggregate-to-incident" "true" }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
