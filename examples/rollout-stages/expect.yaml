title: Promote a change from staging to production
steps:
- title: production has the pull secret, and waits for the settings
  expect:
    ready: &waiting {kind: GlobalTenantResource, name: store, status: Unknown, message: the stage production waits for its promotion}
    objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: store-staging}, data: {logLevel: info}}
    - {apiVersion: v1, kind: Secret, metadata: {name: pull, namespace: store-us}}
    absent: &settings {apiVersion: v1, kind: ConfigMap, name: settings, namespace: store-asia}

- title: the pull secret is rotated
  edit:
    apiVersion: v1
    kind: Secret
    metadata: {name: pull, namespace: store-platform}
    stringData: &rotated
      .dockerconfigjson: '{"auths": {"registry.example": {"auth": "c2Vjb25kOnR3bw=="}}}'
- title: production gets it without a promotion
  expect:
    ready: *waiting
    objects:
    - {apiVersion: v1, kind: Secret, metadata: {name: pull, namespace: store-us}, stringData: *rotated}
    absent: *settings

# A test cannot run `copyhold rollout promote`, and the value of its annotation differs in each run.
- title: production no longer needs a promotion
  edit:
    apiVersion: copyhold.dev/v1alpha1
    kind: GlobalTenantResource
    metadata: {name: store}
    spec:
      rollout:
        stages:
        - {name: staging, selector: {matchLabels: {stage: staging}}}
        - {name: production, selector: {matchLabels: {stage: prod}}, batchSize: 50%, promotion: Automatic}
- title: production gets the settings
  expect:
    ready: {kind: GlobalTenantResource, name: store, message: 8 targets}
    objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: store-us}, data: {logLevel: info}}
