{{- if .Values.networkPolicy.enabled }}
{{- $object := include "copyhold.objects" (list $ "manager/networkpolicy.yaml") | fromJsonArray | first }}
{{- $_ := set (first (first $object.spec.ingress).ports) "port" (include "copyhold.admissionPort" . | int) }}
{{- $_ := set (last (first $object.spec.ingress).ports) "port" (include "copyhold.healthPort" . | int) }}
{{- $ports := list }}
{{- $numbers := .Values.networkPolicy.apiServerPorts }}
{{- if (.Values.notifications).secrets }}
{{- $numbers = concat $numbers (dig "ports" (list 443) .Values.notifications) }}
{{- end }}
{{- range $numbers | toJson | fromJsonArray | uniq }}
{{- $ports = append $ports (dict "protocol" "TCP" "port" .) }}
{{- end }}
{{- $_ := set $object.spec "egress" (list (first $object.spec.egress) (dict "ports" $ports)) }}
{{ toYaml $object }}
{{- end }}
