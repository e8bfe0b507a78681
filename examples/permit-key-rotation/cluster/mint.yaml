apiVersion: v1
kind: Namespace
metadata:
  name: mint
---
apiVersion: v1
kind: Secret
metadata:
  name: signing-key
  namespace: mint
  annotations:
    example.com/made-at: "2026-01-01T00:00:00Z"
stringData:
  key: example-initial-key
---
# A user with `edit` can impersonate every ServiceAccount of the namespace, so the runner is in copyhold-accounts.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: permit-key-rotation
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: permit-runner
  namespace: mint
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-runner
  namespace: mint
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: permit-runner
subjects:
- kind: ServiceAccount
  name: permit-key-rotation
  namespace: copyhold-accounts
