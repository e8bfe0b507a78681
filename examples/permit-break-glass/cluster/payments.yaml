apiVersion: v1
kind: Namespace
metadata:
  name: payments
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: checkout
  namespace: payments
spec:
  replicas: 0
  selector:
    matchLabels:
      app: checkout
  template:
    metadata:
      labels:
        app: checkout
    spec:
      containers:
      - name: checkout
        image: registry.example.com/checkout:1.4
---
# A user with `edit` can impersonate every ServiceAccount of the namespace, so the runner is in copyhold-accounts.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: permit-break-glass
  namespace: copyhold-accounts
---
# The verb bind lets the runner grant this one role.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: permit-runner
  namespace: payments
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings]
  verbs: [get, create, patch, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [copyhold-incident]
  verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-runner
  namespace: payments
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: permit-runner
subjects:
- kind: ServiceAccount
  name: permit-break-glass
  namespace: copyhold-accounts
