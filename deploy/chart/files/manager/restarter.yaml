# RBAC cannot limit a patch to a label or a field, so this policy does. The controller cannot change it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: copyhold-restarter
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [apps]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [daemonsets, deployments, statefulsets]
  matchConditions:
  - name: by-the-restarter
    expression: request.userInfo.username == 'system:serviceaccount:copyhold-system:copyhold-restarter'
  variables:
  # Each entry has a map before and after the request, a pattern for its keys, and whether the matching keys or the other ones
  # may differ. Mutating admission may change the workload's own labels and annotations in any request.
  - name: maps
    expression: >-
      [[dyn(oldObject.metadata), dyn(object.metadata), dyn('^(annotations|generation|labels|managedFields)$'), dyn(true)],
      [dyn(oldObject.metadata.?labels.orValue({})), dyn(object.metadata.?labels.orValue({})),
      dyn('(^|[.])copyhold[.]dev/'), dyn(false)],
      [dyn(oldObject.metadata.?annotations.orValue({})), dyn(object.metadata.?annotations.orValue({})),
      dyn('(^|[.])copyhold[.]dev/'), dyn(false)],
      [dyn(oldObject.spec), dyn(object.spec), dyn('^template$'), dyn(true)],
      [dyn(oldObject.spec.template), dyn(object.spec.template), dyn('^metadata$'), dyn(true)],
      [dyn(oldObject.spec.template.metadata), dyn(object.spec.template.metadata), dyn('^annotations$'), dyn(true)],
      [dyn(oldObject.spec.template.metadata.?annotations.orValue({})), dyn(object.spec.template.metadata.?annotations.orValue({})),
      dyn('^restart[.]copyhold[.]dev/'), dyn(true)]]
  validations:
  - expression: oldObject.metadata.?labels[?'copyhold.dev/restart'].orValue('') == 'true'
    message: Copyhold may restart only a workload with the label copyhold.dev/restart=true
    reason: Forbidden
  - expression: >-
      variables.maps.all(m, m[0].all(k, k in m[1] || k.matches(m[2]) == m[3])
      && m[1].all(k, (k in m[0] && m[0][k] == m[1][k]) || k.matches(m[2]) == m[3]))
    message: a restart may change only the annotations restart.copyhold.dev/* of the Pod template, and no key of Copyhold on the workload
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: copyhold-restarter
spec:
  policyName: copyhold-restarter
  validationActions: [Deny]
---
# The controller impersonates this ServiceAccount to restart workloads. No parent can name it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: copyhold-restarter
  namespace: copyhold-system
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-restarter
rules:
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [list, patch]
# Only a Pod shows that a container has crashed since the restart.
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-restarter
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-restarter
subjects:
- kind: ServiceAccount
  name: copyhold-restarter
  namespace: copyhold-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: copyhold-impersonate-restarter
  namespace: copyhold-system
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [copyhold-restarter]
  verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-impersonate-restarter
  namespace: copyhold-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: copyhold-impersonate-restarter
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
