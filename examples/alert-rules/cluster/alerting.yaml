apiVersion: v1
kind: ServiceAccount
metadata:
  name: alert-rules
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: alerting-distributor
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: alerting-distributor
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: alerting-distributor
subjects:
- kind: ServiceAccount
  name: alert-rules
  namespace: copyhold-accounts
