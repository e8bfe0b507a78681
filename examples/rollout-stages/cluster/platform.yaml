apiVersion: v1
kind: Namespace
metadata:
  name: store-platform
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  namespace: store-platform
data:
  logLevel: info
---
apiVersion: v1
kind: Secret
metadata:
  name: pull
  namespace: store-platform
type: kubernetes.io/dockerconfigjson
stringData:
  .dockerconfigjson: '{"auths": {"registry.example": {"auth": "Zmlyc3Q6b25l"}}}'
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: store
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: store
rules:
- apiGroups: [""]
  resources: [configmaps, secrets]
  resourceNames: [settings, pull]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: store
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: store
subjects:
- kind: ServiceAccount
  name: store
  namespace: copyhold-accounts
