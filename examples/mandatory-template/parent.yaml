apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: meadow-mandatory
spec:
  scope: Namespace
  tenantSelector:
    matchLabels:
      pull-secret: mandatory
  serviceAccount: {name: mandator}
  resources:
  - name: pull-secret
    namespaceSelector:
      matchLabels:
        kind: build
    policy: {disposable: true}
    targets:
    - apiVersion: tenantoperator.stakater.com/v1alpha1
      kind: TemplateInstance
      metadata:
        name: pull-secret
      spec:
        template: meadow-pull-secret
        sync: true
        parameters:
        - name: REGISTRY
          value: "{{ tenant.metadata.name }}.registry.example"
