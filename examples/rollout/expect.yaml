title: Roll out a change in waves
steps:
- title: the first rollout reaches all namespaces
  expect:
    ready: {kind: GlobalTenantResource, name: limits, message: 4 targets}

- title: the source gets a value that the API server refuses
  edit:
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: limits, namespace: platform}
    data: {pods: "-20"}
- title: the rollout halts in the canary namespace
  expect:
    ready: {kind: GlobalTenantResource, name: limits, status: "False", reason: RolloutHalted, message: 1 namespace failed (shop-dev)}

- title: each wave must now stay healthy for an hour
  edit:
    apiVersion: copyhold.dev/v1alpha1
    kind: GlobalTenantResource
    metadata: {name: limits}
    spec: {rollout: {interval: 1h, batchSize: 3}}
- title: the rollout is still halted
  expect:
    ready: {kind: GlobalTenantResource, name: limits, status: "False", reason: RolloutHalted}
- title: the value is corrected
  edit:
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: limits, namespace: platform}
    data: {pods: "20"}
- title: only the canary has the new value
  expect:
    ready: {kind: GlobalTenantResource, name: limits, status: Unknown, message: spec.rollout.interval}
    objects:
    - {apiVersion: v1, kind: ResourceQuota, metadata: {name: limits, namespace: shop-dev}, spec: {hard: {pods: "20"}}}
    - {apiVersion: v1, kind: ResourceQuota, metadata: {name: limits, namespace: shop-us}, spec: {hard: {pods: "10"}}}

- advance: 1h
- title: the other namespaces follow
  expect:
    ready: {kind: GlobalTenantResource, name: limits}
    objects:
    - {apiVersion: v1, kind: ResourceQuota, metadata: {name: limits, namespace: shop-us}, spec: {hard: {pods: "20"}}}
