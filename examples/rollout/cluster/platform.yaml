apiVersion: v1
kind: Namespace
metadata:
  name: platform
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: limits
  namespace: platform
data:
  pods: "10"
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: limits
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: limits
rules:
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [limits]
  verbs: [get]
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: limits
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: limits
subjects:
- kind: ServiceAccount
  name: limits
  namespace: copyhold-accounts
