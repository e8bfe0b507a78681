# Requesters can create permits, and end their own.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-requesters
  namespace: payments
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-permit-requester
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: engineers
