apiVersion: v1
kind: Namespace
metadata:
  name: kiosk-platform
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kiosk-db
  namespace: copyhold-accounts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kiosk-db
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [db]
  verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kiosk-db
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kiosk-db
subjects:
- kind: ServiceAccount
  name: kiosk-db
  namespace: copyhold-accounts
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: kiosk-platform}
stringData: {password: first}
