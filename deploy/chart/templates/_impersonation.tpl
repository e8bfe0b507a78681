{{/*
A role that allows impersonating the named ServiceAccounts, or all if there are no names. The namespace "*" makes it a ClusterRole.
Called with (list $ name namespace names).
*/}}
{{- define "copyhold.impersonation.role" -}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ ternary "ClusterRole" "Role" (eq (index . 2) "*") }}
{{ include "copyhold.impersonation.metadata" . }}
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  {{- with index . 3 }}
  resourceNames: {{ toJson . }}
  {{- end }}
  verbs: [impersonate]
{{- end -}}

{{/*
Binds the role of the same name to the controller. The namespace "*" makes it a ClusterRoleBinding.
Called with (list $ name namespace roleKind).
*/}}
{{- define "copyhold.impersonation.binding" -}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ ternary "ClusterRoleBinding" "RoleBinding" (eq (index . 2) "*") }}
{{ include "copyhold.impersonation.metadata" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ index . 3 }}
  name: {{ index . 1 }}
subjects:
- kind: ServiceAccount
  name: {{ include "copyhold.serviceAccountName" (first .) | quote }}
  namespace: {{ (first .).Release.Namespace | quote }}
{{- end -}}

{{- define "copyhold.impersonation.metadata" -}}
metadata:
  name: {{ index . 1 }}
  {{- if ne (index . 2) "*" }}
  namespace: {{ index . 2 | quote }}
  {{- end }}
  labels:
    {{- include "copyhold.labels" (first .) | nindent 4 }}
{{- end -}}
