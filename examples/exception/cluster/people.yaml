# Requesters can create permits, and end their own.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-requesters
  namespace: outlet
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-permit-requester
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: alice
---
# Reviewers can approve, deny and end permits.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: permit-reviewers
  namespace: outlet
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: copyhold-permit-reviewer
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: bob
