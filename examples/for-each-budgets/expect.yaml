title: A PodDisruptionBudget for each Deployment
steps:
- title: the Deployment has a default budget
  expect:
    ready: {kind: GlobalTenantResource, name: budgets}
    objects:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web-default, namespace: vega-dev}
      spec: {selector: {matchLabels: {app: web}}}

- title: the team creates a budget for the whole tier
  apply:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: team, namespace: vega-dev}
    spec:
      minAvailable: 1
      selector: {matchLabels: {tier: front}}
- title: Copyhold deletes the default budget
  expect:
    ready: {kind: GlobalTenantResource, name: budgets}
    absent:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      namespace: vega-dev
      name: web-default

- title: the team's budget excludes the Pods
  apply:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: team, namespace: vega-dev}
    spec:
      minAvailable: 1
      selector:
        matchExpressions:
        - {key: app, operator: NotIn, values: [web]}
- title: the Deployment has a default budget
  expect:
    ready: {kind: GlobalTenantResource, name: budgets}
    objects:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web-default, namespace: vega-dev}
      spec: {selector: {matchLabels: {app: web}}}

- title: the team's budget selects the Pods by expressions
  apply:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: team, namespace: vega-dev}
    spec:
      minAvailable: 1
      selector:
        matchExpressions:
        - {key: app, operator: In, values: [web, cart]}
        - {key: tier, operator: Exists}
        - {key: track, operator: NotIn, values: [canary]}
        - {key: batch, operator: DoesNotExist}
- title: Copyhold deletes the default budget
  expect:
    ready: {kind: GlobalTenantResource, name: budgets}
    absent:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      namespace: vega-dev
      name: web-default

- title: the team deletes its budget
  delete:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    namespace: vega-dev
    name: team
- title: the Deployment has a default budget
  expect:
    ready: {kind: GlobalTenantResource, name: budgets}
    objects:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web-default, namespace: vega-dev}
      spec: {selector: {matchLabels: {app: web}}}

- title: the team creates a budget for all Pods
  apply:
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: team, namespace: vega-dev}
    spec:
      minAvailable: 1
      selector: {}
- title: Copyhold deletes the default budget
  expect:
    ready: {kind: GlobalTenantResource, name: budgets}
    absent:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      namespace: vega-dev
      name: web-default
