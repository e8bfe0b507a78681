title: Distribute a Role with a TenantResource
steps:
- title: the ServiceAccount has created the Role and its RoleBinding
  expect:
    ready: {kind: TenantResource, namespace: crew, name: members}
    objects:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: reader, namespace: crew}
      subjects: [{kind: User, name: bob}]
    - apiVersion: copyhold.dev/v1alpha1
      kind: TenantResource
      metadata: {name: members, namespace: crew}
      status: {serviceAccount: {namespace: crew, name: copyhold-runner}}

- title: a user adds a permission that the ServiceAccount lacks
  edit:
    apiVersion: copyhold.dev/v1alpha1
    kind: TenantResource
    metadata: {name: members, namespace: crew}
    spec:
      resources:
      - name: readers
        targets:
        - apiVersion: rbac.authorization.k8s.io/v1
          kind: Role
          metadata: {name: reader}
          rules:
          - apiGroups: [""]
            resources: [pods, secrets]
            verbs: [get, list, watch]
        - apiVersion: rbac.authorization.k8s.io/v1
          kind: RoleBinding
          metadata: {name: reader}
          roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
          subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: bob}]
- title: the API server refuses, the status reports it, and the Role stays unchanged
  expect:
    ready: {kind: TenantResource, namespace: crew, name: members, status: "False", message: Forbidden}
    objects:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: reader, namespace: crew}
      rules: [{apiGroups: [""], resources: [pods], verbs: [get, list, watch]}]

- title: the ServiceAccount gets the permission
  edit:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: {name: copyhold-runner, namespace: crew}
    rules:
    - {apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [get, create, patch, delete]}
    - {apiGroups: [""], resources: [pods, secrets], verbs: [get, list, watch]}
- title: Copyhold adds the permission to the Role
  expect:
    within: 60s
    ready: {kind: TenantResource, namespace: crew, name: members}
    objects:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: reader, namespace: crew}
      rules: [{apiGroups: [""], resources: [pods, secrets], verbs: [get, list, watch]}]
