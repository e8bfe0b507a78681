apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata:
  name: crew
spec:
  owners:
  - kind: Group
    name: crew-leads
---
apiVersion: v1
kind: Namespace
metadata:
  name: crew
  labels:
    copyhold.dev/tenant: crew
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: copyhold-runner
  namespace: crew
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: copyhold-runner
  namespace: crew
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-runner
  namespace: crew
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: copyhold-runner
subjects:
- kind: ServiceAccount
  name: copyhold-runner
  namespace: crew
