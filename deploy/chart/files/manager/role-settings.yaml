# Commands such as `copyhold plan` read the controller's version and settings from the ConfigMap copyhold-settings.
# They look for it only in the namespace of the ServiceAccount in this ClusterRoleBinding, which no tenant can edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-settings
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings]
  resourceNames: [copyhold-settings]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-settings
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-settings
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:authenticated
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: copyhold-settings
  namespace: copyhold-system
rules:
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [copyhold-settings]
  verbs: [get]
# `copyhold status` and the console read from these Leases whether the controller runs. They contain a Pod's name and times.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [copyhold-shard-0, copyhold-shard-1, copyhold-shard-2, copyhold-shard-3]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-settings
  namespace: copyhold-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: copyhold-settings
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:authenticated
