apiVersion: v1
kind: ServiceAccount
metadata:
  name: budgets
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vega-budgets
rules:
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vega-budgets
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vega-budgets
subjects:
- kind: ServiceAccount
  name: budgets
  namespace: copyhold-accounts
