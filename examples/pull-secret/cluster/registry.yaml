apiVersion: v1
kind: Namespace
metadata:
  name: registry
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: copier
  namespace: copyhold-accounts
---
apiVersion: v1
kind: Secret
metadata:
  name: pull
  namespace: registry
  labels:
    share: lunar
type: kubernetes.io/dockerconfigjson
stringData:
  .dockerconfigjson: '{"auths": {"registry.example": {"auth": "Zmlyc3Q6b25l"}}}'
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pull-secret-copier
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pull-secret-copier
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: pull-secret-copier
subjects:
- kind: ServiceAccount
  name: copier
  namespace: copyhold-accounts
