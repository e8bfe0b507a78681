title: Emergency access without a reviewer
steps:
- expect:
    ready: {kind: GlobalResourcePermitTemplate, name: break-glass}
- title: an engineer who is not in the group is refused
  as: {user: dave, groups: [engineers]}
  apply: permit.yaml
  refused: condition
- title: a reason without an incident number is refused
  as: &alice {user: alice, groups: [engineers, break-glass]}
  apply:
    apiVersion: copyhold.dev/v1alpha1
    kind: ResourcePermit
    metadata: {name: no-incident, namespace: payments}
    spec: {template: {kind: GlobalResourcePermitTemplate, name: break-glass}, reason: just looking}
  refused: spec.reason
- title: alice is in the group, and names the incident
  as: *alice
  apply: permit.yaml
- title: alice gets access at once
  expect:
    phases: {namespace: payments, name: outage-7, phase: Active, reason: ActivatedBySystem}
    can: &restart
    - {as: alice, verb: patch, resource: deployments.apps, namespace: payments}
    - {as: alice, verb: delete, resource: pods, namespace: payments}
    cannot:
    - {as: alice, verb: create, resource: secrets, namespace: payments}
    - {as: alice, verb: impersonate, resource: serviceaccounts, namespace: payments}
    - {as: alice, verb: create, resource: tenantresources.copyhold.dev, namespace: payments}
    objects:
      apiVersion: copyhold.dev/v1alpha1
      kind: ResourcePermit
      metadata: {name: outage-7, namespace: payments}
      spec: {requester: {name: alice}, reason: "INC-7, payments are failing"}
      status: {review: {verdict: Approved, reviewer: {type: System}}}
- as: alice
  edit:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: checkout, namespace: payments}
    spec: {template: {metadata: {annotations: {restarted-for: outage-7}}}}

- title: an edit of the granted objects is refused
  edit:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: {name: outage-7, namespace: payments}
    subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: dave}]
  refused: is protected by ResourcePermit

- title: alice ends her permit early, with only the requester role
  as: *alice
  expire: {namespace: payments, name: outage-7, message: fixed}
- title: the access is revoked, and the permit records the user, the time and the reason
  expect:
    phases: {namespace: payments, name: outage-7, phase: Expired, reason: ExpiredByUser}
    cannot: *restart
    absent:
    - {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, namespace: payments, name: outage-7}

- title: the deletion of the permit is refused
  as: *alice
  delete: {apiVersion: copyhold.dev/v1alpha1, kind: ResourcePermit, namespace: payments, name: outage-7}
  refused: cannot
