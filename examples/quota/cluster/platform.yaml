apiVersion: v1
kind: ServiceAccount
metadata:
  name: distributor
  namespace: copyhold-accounts
---
# Copyhold impersonates this ServiceAccount, so the GlobalTenantResource has only these permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: platform-distributor
rules:
- apiGroups: [""]
  resources: [configmaps, resourcequotas]
  verbs: [get, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: platform-distributor
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: platform-distributor
subjects:
- kind: ServiceAccount
  name: distributor
  namespace: copyhold-accounts
