# The controller reads Capsule's Tenants, and never writes them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-capsule-tenants
rules:
- apiGroups: [capsule.clastix.io]
  resources: [tenants]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-capsule-tenants
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-capsule-tenants
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
