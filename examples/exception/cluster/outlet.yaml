apiVersion: v1
kind: Namespace
metadata:
  name: outlet
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: outlet-quota
  namespace: copyhold-accounts
---
# The runner, which applies the permits.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: more-pods
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quota-writer
  namespace: outlet
rules:
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quota-writer
  namespace: outlet
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quota-writer
subjects:
- kind: ServiceAccount
  name: outlet-quota
  namespace: copyhold-accounts
- kind: ServiceAccount
  name: more-pods
  namespace: copyhold-accounts
