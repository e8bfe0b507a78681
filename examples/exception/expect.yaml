title: An exception that raises a quota for a weekend
steps:
- expect:
    ready:
    - &baseline {kind: GlobalTenantResource, name: outlet-quota}
    - {kind: GlobalResourcePermitTemplate, name: more-pods}
- as: alice
  apply: permit.yaml
- title: the request alone changes nothing
  expect:
    phases: {namespace: outlet, name: weekend, phase: Requested}
    objects: &usual
      apiVersion: v1
      kind: ResourceQuota
      metadata: {name: quota, namespace: outlet}
      spec: {hard: {pods: "10", services: "5"}}

- as: bob
  approve: {namespace: outlet, name: weekend}
- title: the permit raises one limit, and the baseline stays Ready
  expect:
    phases: {namespace: outlet, name: weekend, phase: Active}
    ready: *baseline
    objects:
      apiVersion: v1
      kind: ResourceQuota
      metadata: {name: quota, namespace: outlet}
      spec: {hard: {pods: "50", services: "5"}}

- advance: 49h
- title: the permit ends, and the limit of the baseline returns
  expect:
    phases: {namespace: outlet, name: weekend, phase: Expired, reason: ExpiredBySystem}
    ready: *baseline
    objects: *usual
