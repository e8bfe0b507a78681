apiVersion: v1
kind: Namespace
metadata:
  name: draco-platform
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dashboards
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: draco-platform-dashboards
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: draco-platform-dashboards
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: draco-platform-dashboards
subjects:
- kind: ServiceAccount
  name: dashboards
  namespace: copyhold-accounts
