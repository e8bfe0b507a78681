apiVersion: v1
kind: Namespace
metadata:
  name: lyra-platform
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: restarts
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lyra-platform-restarts
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lyra-platform-restarts
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lyra-platform-restarts
subjects:
- kind: ServiceAccount
  name: restarts
  namespace: copyhold-accounts
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: lyra-platform}
data: {level: info}
