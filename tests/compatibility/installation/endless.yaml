apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata: {name: endless}
spec:
  impersonation: {name: endless}
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: endless}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: olga}]
