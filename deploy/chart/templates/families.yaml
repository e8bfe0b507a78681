{{- /* For each enabled Template Operator API group: the controller's permissions, the roles for users, and the ServiceAccounts. */ -}}
{{- range .Values.families }}
{{- include "copyhold.documents" (list $ (printf "families/%s/role-manager.yaml" .)) }}
{{- if $.Values.familyRoles }}
{{- include "copyhold.documents" (list $ (printf "families/%s/roles-users.yaml" .)) }}
{{- end }}
{{- end }}
{{- $accounts := list }}
{{- if include "copyhold.templates" . }}
{{- $accounts = append $accounts (dict "values" .Values.templates "file" "families/account/account.yaml" "label" "templates") }}
{{- end }}
{{- if has "stakater-v2" .Values.families }}
{{- $accounts = append $accounts (dict "values" .Values.templatesV2 "file" "families/stakater-v2/account.yaml" "label" "templates-v2") }}
{{- end }}
{{- range $account := $accounts }}
{{- with $account.values }}
{{- if and .serviceAccount.create (not .serviceAccount.existing) }}
{{- include "copyhold.documents" (list $ $account.file) }}
{{- with and (include "copyhold.rbac" $) .additionalRules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-{{ $account.label }}-more
  labels:
    rbac.copyhold.dev/aggregate-to-{{ $account.label }}: "true"
    {{- include "copyhold.labels" $ | nindent 4 }}
rules:
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
