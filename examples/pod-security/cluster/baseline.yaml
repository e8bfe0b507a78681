apiVersion: v1
kind: ServiceAccount
metadata:
  name: pod-security
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: baseline-distributor
rules:
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: baseline-distributor
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: baseline-distributor
subjects:
- kind: ServiceAccount
  name: pod-security
  namespace: copyhold-accounts
