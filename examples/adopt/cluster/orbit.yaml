apiVersion: v1
kind: Namespace
metadata:
  name: orbit
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  namespace: orbit
data:
  colour: blue
  region: north
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: adopter
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: adopter
  namespace: orbit
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: adopter
  namespace: orbit
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: adopter
subjects:
- kind: ServiceAccount
  name: adopter
  namespace: copyhold-accounts
