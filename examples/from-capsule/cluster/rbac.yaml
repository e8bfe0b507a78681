apiVersion: v1
kind: ServiceAccount
metadata:
  name: replicator
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold:imported:tenant-info
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - create
  - patch
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold:imported:tenant-info
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold:imported:tenant-info
subjects:
- kind: ServiceAccount
  name: replicator
  namespace: copyhold-accounts
