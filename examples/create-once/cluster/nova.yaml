apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata:
  name: nova
  labels:
    starter: "yes"
spec:
  owners:
  - kind: User
    name: alice
---
apiVersion: v1
kind: Namespace
metadata:
  name: nova-a
  labels:
    copyhold.dev/tenant: nova
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: starter
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: nova-starter
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: nova-starter
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: nova-starter
subjects:
- kind: ServiceAccount
  name: starter
  namespace: copyhold-accounts
