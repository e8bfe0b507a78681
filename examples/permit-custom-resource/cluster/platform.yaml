apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databases.store.example.com
spec:
  group: store.example.com
  names:
    kind: Database
    plural: databases
    singular: database
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size:
                type: string
              restoreFrom:
                type: string
---
apiVersion: v1
kind: Namespace
metadata:
  name: library
---
# A user with `edit` can impersonate every ServiceAccount of the namespace, so the runner is in copyhold-accounts.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: permit-custom-resource
  namespace: copyhold-accounts
---
# Kubernetes lets the runner grant only the permissions that it has itself.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: permit-runner
  namespace: library
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, create, patch, delete]
- apiGroups: [store.example.com]
  resources: [databases]
  verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-runner
  namespace: library
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: permit-runner
subjects:
- kind: ServiceAccount
  name: permit-custom-resource
  namespace: copyhold-accounts
