# The ServiceAccount that Copyhold impersonates for all instances of stakater-v1 and stakater-legacy. As in Stakater's
# Template Operator, it has the role admin in all namespaces, which includes Secrets. Anyone who can edit a Template can
# use all its permissions. To add more, create a ClusterRole with the label rbac.copyhold.dev/aggregate-to-templates:
# "true".
apiVersion: v1
kind: ServiceAccount
metadata:
  name: copyhold-templates
  namespace: copyhold-system
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-templates-admin
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: admin
subjects:
- kind: ServiceAccount
  name: copyhold-templates
  namespace: copyhold-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-templates
aggregationRule:
  clusterRoleSelectors:
  - matchLabels:
      rbac.copyhold.dev/aggregate-to-templates: "true"
# Kubernetes fills `rules`. Do not set the field, not even to []: each upgrade would clear it, or fail with a conflict.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: copyhold-templates-common
  labels:
    rbac.copyhold.dev/aggregate-to-templates: "true"
rules:
# The objects that Templates copy, and the credentials of chart repositories.
- apiGroups: [""]
  resources: [configmaps, secrets]
  verbs: [get, list, watch, create, update, patch, delete]
# The role admin can only read these.
- apiGroups: [""]
  resources: [limitranges, resourcequotas]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
# Needed on clusters with the admission plugin OwnerReferencesPermissionEnforcement.
- apiGroups: [templates.stakater.com, tenantoperator.stakater.com]
  resources:
  - templates/finalizers
  - templateinstances/finalizers
  - clustertemplateinstances/finalizers
  - templategroupinstances/finalizers
  verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: copyhold-templates
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-templates
subjects:
- kind: ServiceAccount
  name: copyhold-templates
  namespace: copyhold-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: copyhold-impersonate-templates
  namespace: copyhold-system
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  resourceNames: [copyhold-templates]
  verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: copyhold-impersonate-templates
  namespace: copyhold-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: copyhold-impersonate-templates
subjects:
- kind: ServiceAccount
  name: copyhold
  namespace: copyhold-system
