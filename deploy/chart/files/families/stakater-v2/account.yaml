# The ServiceAccount that Copyhold impersonates for all instances of stakater-v2. Anyone who can edit a Template in any
# namespace can use all its permissions, so by default it can only manage instances and read namespaces.
#
# It needs get, list, watch, create, update, patch and delete on each kind that your Templates render, and get and list on
# each kind that it reads for parameters. Grant them in a ClusterRole with the label
# rbac.copyhold.dev/aggregate-to-templates-v2: "true". For custom resources, also let the controller list and watch them, in
# a ClusterRole with the label rbac.copyhold.dev/aggregate-to-watch: "true".
apiVersion: v1
kind: ServiceAccount
metadata:
  name: copyhold-templates-v2
  namespace: copyhold-system
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-templates-v2
aggregationRule:
  clusterRoleSelectors:
  - matchLabels:
      rbac.copyhold.dev/aggregate-to-templates-v2: "true"
# Kubernetes fills `rules`. Do not set the field, not even to []: each upgrade would clear it, or fail with a conflict.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-templates-v2-common
  labels:
    rbac.copyhold.dev/aggregate-to-templates-v2: "true"
rules:
- apiGroups: [templates.v2.stakater.com]
  resources: [templateinstances]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [templates.v2.stakater.com]
  resources: [templates]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-templates-v2
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-templates-v2
subjects:
- kind: ServiceAccount
  name: copyhold-templates-v2
  namespace: copyhold-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: copyhold-impersonate-templates-v2
  namespace: copyhold-system
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [copyhold-templates-v2]
  verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-impersonate-templates-v2
  namespace: copyhold-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: copyhold-impersonate-templates-v2
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
