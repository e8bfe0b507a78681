apiVersion: v1
kind: ServiceAccount
metadata:
  name: owner-binder
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: owner-binder
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings]
  verbs: [get, create, patch, delete]
# With `bind`, the ServiceAccount can bind the role admin without having its permissions.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [admin]
  verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: owner-binder
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: owner-binder
subjects:
- kind: ServiceAccount
  name: owner-binder
  namespace: copyhold-accounts
