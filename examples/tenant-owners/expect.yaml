title: Bind the owners of a Tenant
steps:
- title: the owners are admins in the tenant's namespaces, and nowhere else
  expect:
    ready: {kind: GlobalTenantResource, name: tenant-owners}
    can:
    - {as: alice, verb: create, resource: configmaps, namespace: harbor-dev}
    - &prod {as: alice, verb: create, resource: configmaps, namespace: harbor-prod}
    - {as: "system:serviceaccount:harbor-dev:deployer", verb: create, resource: configmaps, namespace: harbor-prod}
    cannot: {as: alice, verb: create, resource: configmaps, namespace: default}

- title: bob replaces the other owners
  edit:
    apiVersion: copyhold.dev/v1alpha1
    kind: Tenant
    metadata: {name: harbor}
    spec:
      owners: [{kind: User, name: bob}]
- title: bob gets the role, and alice loses it
  expect:
    can: {as: bob, verb: create, resource: configmaps, namespace: harbor-prod}
    cannot: *prod

- title: the last owner is removed
  edit:
    apiVersion: copyhold.dev/v1alpha1
    kind: Tenant
    metadata: {name: harbor}
    spec:
      owners: null
- title: Copyhold deletes the RoleBindings
  expect:
    ready: {kind: GlobalTenantResource, name: tenant-owners}
    absent:
    - {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, namespace: harbor-dev, name: tenant-owners}
    - {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, namespace: harbor-prod, name: tenant-owners}
