apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata:
  name: members
  namespace: crew
spec:
  serviceAccount: {name: copyhold-runner}
  resources:
  - name: readers
    targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: reader
      rules:
      - apiGroups: [""]
        resources: [pods]
        verbs: [get, list, watch]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: reader
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: reader
      subjects:
      - apiGroup: rbac.authorization.k8s.io
        kind: User
        name: bob
