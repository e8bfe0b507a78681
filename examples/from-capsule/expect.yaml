title: Run a converted Capsule replication
tenants: capsule
steps:
- title: the raw item and the generator create one ConfigMap
  expect:
    ready: {kind: GlobalTenantResource, name: tenant-info}
    objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: tenant-info, namespace: tidal-dev}
      data: {place: tidal/tidal-dev, contact: alice}

- title: Capsule's Tenant gets another owner
  edit:
    apiVersion: capsule.clastix.io/v1beta2
    kind: Tenant
    metadata: {name: tidal}
    spec:
      owners:
      - {kind: User, name: bob}
- title: Copyhold updates the ConfigMap without a resync
  expect:
    objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: tenant-info, namespace: tidal-dev}
      data: {contact: bob}
