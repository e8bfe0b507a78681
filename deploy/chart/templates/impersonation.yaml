{{- /* The roles of manager/impersonation.yaml for the value `impersonation`, and the policies that confine a limited controller. */ -}}
{{- if include "copyhold.limited" . }}
{{- $self := include "copyhold.serviceAccountName" . }}
{{- $whole := (.Values.impersonation).namespaces | default list | uniq }}
{{- range $whole }}
{{- /* accounts-namespace.yaml refuses a release in copyhold-accounts, with its own remedy. */}}
{{- if and (has . (list "kube-system" $.Release.Namespace)) (ne . "copyhold-accounts") }}
{{- fail (printf "impersonation.namespaces: %s has privileged ServiceAccounts; list those that you need in impersonation.serviceAccounts" .) }}
{{- end }}
{{- end }}
{{- if include "copyhold.rbac" . }}
{{- /* The controller impersonates itself, to send the UID of a parent with its own requests. */}}
{{- $accounts := list (printf "%s/%s" .Release.Namespace $self) (include "copyhold.defaultServiceAccount" .) }}
{{- if include "copyhold.templates" . }}
{{- $accounts = append $accounts (.Values.templates.serviceAccount).existing }}
{{- end }}
{{- if has "stakater-v2" .Values.families }}
{{- $accounts = append $accounts (.Values.templatesV2.serviceAccount).existing }}
{{- end }}
{{- $named := dict }}
{{- range concat $accounts .Values.allowServiceAccounts ((.Values.impersonation).serviceAccounts | default list) | compact | uniq | sortAlpha }}
{{- $parts := splitList "/" . }}
{{- $_ := set $named (first $parts) (append (get $named (first $parts) | default list) (last $parts)) }}
{{- end }}
{{ include "copyhold.impersonation.role" (list $ "copyhold-impersonate" "*" list) }}
{{- range $whole }}
{{ include "copyhold.impersonation.binding" (list $ "copyhold-impersonate" . "ClusterRole") }}
{{- end }}
{{- range $namespace, $names := $named }}
{{ include "copyhold.impersonation.role" (list $ "copyhold-impersonate-named" $namespace $names) }}
{{ include "copyhold.impersonation.binding" (list $ "copyhold-impersonate-named" $namespace (ternary "ClusterRole" "Role" (eq $namespace "*"))) }}
{{- end }}
{{- end }}
{{- range include "copyhold.objects" (list $ "manager/controller-policies.yaml") | fromJsonArray }}
{{- if or $.Values.permits.bind (eq .metadata.name "copyhold-controller-webhooks") }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
