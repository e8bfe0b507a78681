# The ServiceAccounts that the controller may impersonate. To allow all those of another namespace, bind this role there.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-impersonate
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [impersonate]
---
# The ServiceAccounts of GlobalTenantResources and global permit templates.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-impersonate
  namespace: copyhold-accounts
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-impersonate
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
---
# The ServiceAccount of a TenantResource or a local permit template, in any namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-impersonate-named
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [copyhold-runner]
  verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-impersonate-named
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-impersonate-named
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
---
# The controller impersonates itself, to send the UID of a parent with its own requests.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: copyhold-impersonate-named
  namespace: copyhold-system
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [copyhold, distributor]
  verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-impersonate-named
  namespace: copyhold-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: copyhold-impersonate-named
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
