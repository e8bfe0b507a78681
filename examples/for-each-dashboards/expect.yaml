title: Collect the dashboards of all teams in one namespace
steps:
- title: the dashboard is in the central namespace
  expect:
    ready: {kind: GlobalTenantResource, name: dashboards}
    objects:
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: draco-dev.orders, namespace: draco-platform}
      data: {orders.json: '{"title": "Orders"}'}

- title: the team adds a binary file
  edit:
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: orders, namespace: draco-dev}
    binaryData: {logo: /w==}
- title: the central ConfigMap has it too
  expect:
    ready: {kind: GlobalTenantResource, name: dashboards}
    objects:
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: draco-dev.orders, namespace: draco-platform}
      binaryData: {logo: /w==}

- title: the team deletes the dashboard
  delete:
    apiVersion: v1
    kind: ConfigMap
    namespace: draco-dev
    name: orders
- title: Copyhold deletes the central ConfigMap
  expect:
    ready: {kind: GlobalTenantResource, name: dashboards}
    absent:
      apiVersion: v1
      kind: ConfigMap
      namespace: draco-platform
      name: draco-dev.orders
