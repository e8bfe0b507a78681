# The folder ./copyhold contains helmrelease.yaml. The folder ./tenants contains your Tenants and parents.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: copyhold
  namespace: flux-system
spec:
  interval: 10m
  path: ./copyhold
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
  wait: true
  timeout: 5m
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: tenants
  namespace: flux-system
spec:
  dependsOn:
  - name: copyhold
  interval: 10m
  path: ./tenants
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
  wait: true
  timeout: 3m
  # Flux evaluates these only when status.observedGeneration is current.
  healthCheckExprs:
  - apiVersion: copyhold.dev/v1alpha1
    kind: GlobalTenantResource
    current: &ready status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    failed: &stalled status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
  - apiVersion: copyhold.dev/v1alpha1
    kind: TenantResource
    current: *ready
    failed: *stalled
  - apiVersion: copyhold.dev/v1alpha1
    kind: Tenant
    current: *ready
  - apiVersion: copyhold.dev/v1alpha1
    kind: GlobalResourcePermitTemplate
    current: *ready
    failed: &invalid status.conditions.exists(c, c.type == 'Ready' && c.reason == 'Failed')
  - apiVersion: copyhold.dev/v1alpha1
    kind: ResourcePermitTemplate
    current: *ready
    failed: *invalid
  - apiVersion: copyhold.dev/v1alpha1
    kind: ResourcePermit
    current: *ready
    failed: has(status.phase) && status.phase in ['Denied', 'Failed']
  # Leave out the API groups that Stakater's Template Operator still serves.
  - apiVersion: tenantoperator.stakater.com/v1alpha1
    kind: TemplateGroupInstance
    current: *ready
    failed: *stalled
  - apiVersion: tenantoperator.stakater.com/v1alpha1
    kind: TemplateInstance
    current: *ready
    failed: *stalled
  - apiVersion: templates.stakater.com/v1alpha1
    kind: ClusterTemplateInstance
    current: *ready
    failed: *stalled
  - apiVersion: templates.stakater.com/v1alpha1
    kind: TemplateInstance
    current: *ready
    failed: *stalled
  - apiVersion: templates.v2.stakater.com/v2alpha1
    kind: TemplateInstance
    current: *ready
  - apiVersion: templates.v2.stakater.com/v2alpha1
    kind: Template
    current: status.phase == 'Valid'
    failed: status.phase == 'Invalid'
