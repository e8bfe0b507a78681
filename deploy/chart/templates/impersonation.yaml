{{- /* The permissions that replace cluster-wide impersonation if the value `impersonation` is set. */ -}}
{{- if include "copyhold.limited" . }}
{{- $self := include "copyhold.serviceAccountName" . }}
{{- $whole := .Values.impersonation.namespaces | default list | uniq }}
{{- range $whole }}
{{- if has . (list "kube-system" $.Release.Namespace) }}
{{- fail (printf "impersonation.namespaces: %s has privileged ServiceAccounts; list those that you need in impersonation.serviceAccounts" .) }}
{{- end }}
{{- end }}
{{- if include "copyhold.rbac" . }}
{{- /* The controller impersonates itself, to send the UID of a parent with its own requests. */}}
{{- $accounts := list (printf "%s/%s" .Release.Namespace $self) (include "copyhold.defaultServiceAccount" .) }}
{{- if include "copyhold.templates" . }}
{{- $accounts = append $accounts (include "copyhold.templateAccount" (list . .Values.templates "copyhold-templates")) }}
{{- end }}
{{- if has "stakater-v2" .Values.families }}
{{- $accounts = append $accounts (include "copyhold.templateAccount" (list . .Values.templatesV2 "copyhold-templates-v2")) }}
{{- end }}
{{- $named := dict }}
{{- range concat $accounts .Values.allowServiceAccounts (.Values.impersonation.serviceAccounts | default list) | compact | uniq | sortAlpha }}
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
---
# A webhook receives the objects that it matches, and a mutating one can change them. This policy keeps the controller from
# pointing its webhooks at Secrets or RBAC objects. The controller cannot change the policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-webhooks
  labels:
    {{- include "copyhold.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [admissionregistration.k8s.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $self }}'
  validations:
  # The webhook for strict v2 Templates has to match all kinds. It is a validating webhook.
  # So are the webhooks for garbage collection, which receive only the deletions of the garbage collector.
  - expression: >-
      object.metadata.name == 'copyhold-stakater-v2' || object.?webhooks.orValue([]).all(w, w.?rules.orValue([]).all(r,
      r.apiGroups.all(g, g in ['copyhold.dev', 'templates.stakater.com', 'tenantoperator.stakater.com'])))
      || object.metadata.name.endsWith('-collection') && object.webhooks.all(w, w.rules.all(r, r.operations == ['DELETE'])
      && w.?matchConditions.orValue([]).exists(c, c.expression == "request.userInfo.username in
      ['system:serviceaccount:kube-system:generic-garbage-collector', 'system:kube-controller-manager']"))
    message: the webhooks of the Copyhold controller may match only the kinds that it serves
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-webhooks
  labels:
    {{- include "copyhold.labels" . | nindent 4 }}
spec:
  policyName: copyhold-controller-webhooks
  validationActions: [Deny]
{{- if .Values.permits.bind }}
---
# The controller ends an exception on these kinds if its runner no longer can. This policy confines that permission to targets,
# which a ServiceAccount that the controller may impersonate has written anyway. The controller cannot change the policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-targets
  labels:
    {{- include "copyhold.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    {{- $role := .Files.Get "files/manager/role-permits.yaml" | splitList "\n---\n" | first | fromYaml }}
    {{- range rest $role.rules }}
    {{- if not (has "bind" .verbs) }}
    - apiGroups: {{ toJson .apiGroups }}
      apiVersions: ["*"]
      operations: [UPDATE{{ if has "delete" .verbs }}, DELETE{{ end }}]
      resources: {{ toJson .resources }}
    {{- end }}
    {{- end }}
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $self }}'
  - name: not-its-own-configmaps
    expression: >-
      !(request.resource.resource == 'configmaps' && request.namespace == '{{ .Release.Namespace }}'
      && request.name in ['copyhold-permit-keys', 'copyhold-settings'])
  validations:
  - expression: oldObject.metadata.?labels.orValue({}).exists(key, key.startsWith('parent.copyhold.dev/'))
    message: the Copyhold controller may change only the objects that a parent or a permit manages
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-targets
  labels:
    {{- include "copyhold.labels" . | nindent 4 }}
spec:
  policyName: copyhold-controller-targets
  validationActions: [Deny]
{{- end }}
{{- end }}
