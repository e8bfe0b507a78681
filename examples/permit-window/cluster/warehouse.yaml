apiVersion: v1
kind: Namespace
metadata:
  name: warehouse
---
# A user with `edit` can impersonate every ServiceAccount of the namespace, so the runner is in copyhold-accounts.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: permit-window
  namespace: copyhold-accounts
---
# Kubernetes lets the runner grant only the permissions that it has itself.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: permit-runner
  namespace: warehouse
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings]
  verbs: [get, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments, deployments/scale]
  verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-runner
  namespace: warehouse
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: permit-runner
subjects:
- kind: ServiceAccount
  name: permit-window
  namespace: copyhold-accounts
---
# The permissions for maintenance. Only permits bind this Role.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: maintenance
  namespace: warehouse
rules:
- apiGroups: [apps]
  resources: [deployments, deployments/scale]
  verbs: [get, patch]
