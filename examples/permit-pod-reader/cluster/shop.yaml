apiVersion: v1
kind: Namespace
metadata:
  name: shop
---
# A user with `edit` can impersonate every ServiceAccount of the namespace, so the runner is in copyhold-accounts.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: permit-pod-reader
  namespace: copyhold-accounts
---
# Kubernetes lets the runner grant only the permissions that it has itself.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: permit-runner
  namespace: shop
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [pods, pods/log]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-runner
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: permit-runner
subjects:
- kind: ServiceAccount
  name: permit-pod-reader
  namespace: copyhold-accounts
