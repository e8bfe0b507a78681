# A parent is often deleted together with the roles of its ServiceAccount. The controller then deletes its bindings and Secrets.
# RBAC cannot limit that to a label, so this policy does. The controller cannot change it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-controller-secrets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [secrets]
  matchConditions:
  - name: by-the-controller
    expression: request.userInfo.username == 'system:serviceaccount:copyhold-system:copyhold'
  - name: not-its-own-secrets
    expression: request.namespace != 'copyhold-system'
  validations:
  - expression: >-
      oldObject.metadata.?labels.orValue({}).exists(key,
      key.startsWith('parent.copyhold.dev/') && oldObject.metadata.labels[key] == 'created')
    message: the Copyhold controller may delete only the Secrets that a parent or a permit has created
    reason: Forbidden
  # The other policies add a finalizer. The response then has the content of the Secret, also in a dry run.
  - expression: >-
      request.?options.?propagationPolicy.orValue('Background') == 'Background'
      && !request.?options.?orphanDependents.orValue(false)
    message: the Copyhold controller may delete a Secret only in the background
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-controller-secrets
spec:
  policyName: copyhold-controller-secrets
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-cleanup
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings, clusterrolebindings]
  verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-cleanup
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-cleanup
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
