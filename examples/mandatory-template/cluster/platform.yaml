apiVersion: v1
kind: Namespace
metadata:
  name: meadow
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mandator
  namespace: copyhold-accounts
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: templates
  namespace: meadow
---
# The GlobalTenantResource may only create instances.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: meadow-mandator
rules:
- apiGroups: [tenantoperator.stakater.com]
  resources: [templateinstances]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: meadow-mandator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: meadow-mandator
subjects:
- kind: ServiceAccount
  name: mandator
  namespace: copyhold-accounts
---
# The instances may only create Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: meadow-templates
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch, delete]
- apiGroups: [tenantoperator.stakater.com]
  resources: [templateinstances/finalizers]
  verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: meadow-templates
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: meadow-templates
subjects:
- kind: ServiceAccount
  name: templates
  namespace: meadow
