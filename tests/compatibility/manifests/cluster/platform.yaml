apiVersion: v1
kind: Namespace
metadata: {name: platform}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: runner, namespace: platform}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: platform}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
- {kind: ServiceAccount, name: runner, namespace: platform}
- {kind: ServiceAccount, name: runner, namespace: solar-dev}
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: alice}
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: bob}
---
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
kind: Namespace
metadata:
  name: solar-prod
  labels: {copyhold.dev/tenant: solar}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: runner, namespace: solar-dev}
---
apiVersion: v1
kind: Secret
metadata: {name: registry, namespace: platform}
stringData: {note: not a credential}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: adopted, namespace: solar-dev}
data: {owner: application}
