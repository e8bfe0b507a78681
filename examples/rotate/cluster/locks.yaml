apiVersion: v1
kind: Namespace
metadata:
  name: locks
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: locksmith
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: locksmith
  namespace: locks
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: locksmith
  namespace: locks
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: locksmith
subjects:
- kind: ServiceAccount
  name: locksmith
  namespace: copyhold-accounts
