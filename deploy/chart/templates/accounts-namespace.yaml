{{- $object := include "copyhold.objects" (list $ "accounts-namespace.yaml") | fromJsonArray | first }}
{{- $name := $object.metadata.name }}
{{- if eq .Release.Namespace $name }}
{{- fail (printf "namespace %s is reserved for the platform's ServiceAccounts, and no Pod can run in it: install the release in another namespace, such as copyhold-system" $name) }}
{{- end }}
{{- $live := (lookup "v1" "Namespace" "" $name).metadata | default dict }}
{{- $labels := $live.labels | default dict }}
{{- $annotations := $live.annotations | default dict }}
{{- if $live }}
{{- if $live.deletionTimestamp }}
{{- fail (printf "namespace %s is being deleted: wait until it no longer exists, and run this command again" $name) }}
{{- end }}
{{- $refusal := printf "namespace %s cannot have the platform's ServiceAccounts, because" $name }}
{{- $remedy := "move its contents and delete it, so that the chart creates it again" }}
{{- range list "copyhold.dev/tenant" "capsule.clastix.io/tenant" }}
{{- if hasKey $labels . }}
{{- fail (printf "%s it has the label %s: %s" $refusal . $remedy) }}
{{- end }}
{{- end }}
{{- if ne (get $labels "copyhold.dev/accounts") "true" }}
{{- fail (printf "%s it lacks the label copyhold.dev/accounts=true, so a team may have created it: %s" $refusal $remedy) }}
{{- end }}
{{- end }}
{{- /* Helm refuses to adopt a namespace that `copyhold apply` or another release has created, so the chart leaves that one out. */}}
{{- $owner := list (get $labels "app.kubernetes.io/managed-by") (get $annotations "meta.helm.sh/release-namespace") (get $annotations "meta.helm.sh/release-name") }}
{{- if or (not $live) (deepEqual $owner (list .Release.Service .Release.Namespace .Release.Name)) }}
{{ toYaml $object }}
{{- end }}
