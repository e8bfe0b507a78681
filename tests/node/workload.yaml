apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata: {name: solar}
spec:
  owners: [{kind: User, name: alice}]
---
apiVersion: v1
kind: Namespace
metadata:
  name: solar-dev
  labels: {copyhold.dev/tenant: solar}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: copyhold-runner, namespace: solar-dev}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: admins, namespace: solar-dev}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin}
subjects:
- {kind: ServiceAccount, name: copyhold-runner, namespace: solar-dev}
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: alice}
---
# The user carol has permissions only for built-in kinds.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: ordinary}
rules:
- apiGroups: ["", rbac.authorization.k8s.io]
  resources: [namespaces, serviceaccounts, configmaps, secrets, rolebindings]
  verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ordinary}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ordinary}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: carol}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: limits}
spec:
  resources:
  - targets:
    - apiVersion: v1
      kind: LimitRange
      metadata: {name: limits}
      spec:
        limits: [{type: Pod, max: {cpu: "2"}}]
---
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: settings, namespace: solar-dev}
spec:
  serviceAccount: {name: copyhold-runner}
  resources:
  - targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings}
      data: {tenant: "{{ tenant.metadata.name }}"}
---
apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: viewer, namespace: solar-dev}
spec:
  impersonation: {name: copyhold-runner}
  defaultDuration: 1h
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: "{{ request.name }}"
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects:
      - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "{{ request.username }}"}
