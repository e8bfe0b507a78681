{{- $values := .Values.serviceAccount | default dict }}
{{- $name := include "copyhold.serviceAccountName" . }}
{{- if has $name (list "distributor" "copyhold-templates" "copyhold-templates-v2" "copyhold-console" "copyhold-uninstall") }}
{{- fail (printf "serviceAccount.name: the chart uses the name %s for another ServiceAccount; choose another name" $name) }}
{{- end }}
{{- if dig "create" true $values }}
{{- $object := include "copyhold.objects" (list $ "manager/serviceaccount.yaml") | fromJsonArray | first }}
{{- $_ := set $object.metadata "name" $name }}
{{- $_ := merge $object.metadata.labels ($values.labels | default dict) }}
{{- with $values.annotations }}{{- $_ := set $object.metadata "annotations" . }}{{- end }}
{{- if not (dig "automountServiceAccountToken" true $values) }}{{- $_ := set $object "automountServiceAccountToken" false }}{{- end }}
{{ toYaml $object }}
{{- end }}
