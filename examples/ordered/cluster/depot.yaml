apiVersion: v1
kind: Namespace
metadata:
  name: depot
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: schema
  namespace: depot
data:
  version: created manually
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: builder
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: builder
  namespace: depot
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: builder
  namespace: depot
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: builder
subjects:
- kind: ServiceAccount
  name: builder
  namespace: copyhold-accounts
