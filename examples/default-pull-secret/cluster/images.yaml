apiVersion: v1
kind: Namespace
metadata:
  name: images
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: default-pull-secret
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: images-distributor
rules:
- apiGroups: [""]
  resources: [secrets, serviceaccounts]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: images-distributor
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: images-distributor
subjects:
- kind: ServiceAccount
  name: default-pull-secret
  namespace: copyhold-accounts
---
apiVersion: v1
kind: Secret
metadata:
  name: platform-pull
  namespace: images
type: kubernetes.io/dockerconfigjson
stringData:
  .dockerconfigjson: '{"auths": {}}'
