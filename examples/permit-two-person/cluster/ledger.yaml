apiVersion: v1
kind: Namespace
metadata:
  name: ledger
---
apiVersion: v1
kind: Secret
metadata:
  name: database
  namespace: ledger
stringData:
  password: example-password
---
apiVersion: v1
kind: Secret
metadata:
  name: signing-key
  namespace: ledger
stringData:
  key: example-key
---
# A user with `edit` can impersonate every ServiceAccount of the namespace, so the runner is in copyhold-accounts.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: permit-two-person
  namespace: copyhold-accounts
---
# Kubernetes lets the runner grant only the permissions that it has itself.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: permit-runner
  namespace: ledger
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-runner
  namespace: ledger
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: permit-runner
subjects:
- kind: ServiceAccount
  name: permit-two-person
  namespace: copyhold-accounts
