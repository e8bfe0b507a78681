apiVersion: v1
kind: Namespace
metadata: {name: solar-dev}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: runner, namespace: solar-dev}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: platform}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
- {kind: ServiceAccount, name: runner, namespace: solar-dev}
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: bob}
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: carol}
---
# The requester cannot write resourcepermits/status.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: requester, namespace: solar-dev}
rules:
- {apiGroups: [copyhold.dev], resources: [resourcepermits], verbs: [get, list, watch, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: requester, namespace: solar-dev}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: requester}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: alice}
---
# Refuses the next write for some permits, so that the unmodified controller stops in states that usually last for a moment.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: pause}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [copyhold.dev], apiVersions: ["*"], operations: [UPDATE], resources: [resourcepermits, resourcepermits/status]}
    - {apiGroups: [rbac.authorization.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [rolebindings]}
  variables:
  - {name: name, expression: object.metadata.name}
  - {name: binding, expression: "object.kind == 'RoleBinding'"}
  validations:
  - expression: variables.name != 'new'
  - expression: variables.name != 'finalizer' || !has(object.status)
  - expression: "!(variables.binding && variables.name in ['failed-preflight', 'retrying'])"
  - expression: "!(variables.binding && variables.name in ['failed-activation', 'begun']) || request.dryRun"
  - expression: variables.binding || variables.name != 'retrying' || oldObject.?status.?phase.orValue('') != 'Retrying'
  - expression: variables.binding || variables.name != 'begun' || !oldObject.?status.?active.hasValue()
  - expression: variables.name != 'unrecorded' || size(object.?status.?processedItems.orValue([])) == 0
  - expression: variables.name != 'applied' || object.?status.?phase.orValue('') != 'Active'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: pause}
spec: {policyName: pause, validationActions: [Deny]}
