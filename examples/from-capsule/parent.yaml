apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: tenant-info
spec:
  tenantSelector:
    matchLabels:
      region: coast
  serviceAccount:
    name: replicator
    namespace: copyhold-accounts
  resources:
  - policy:
      protect: true
      disposable: true
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: tenant-info
      data:
        place: '{{ tenant.metadata.name }}/{{ namespace.metadata.name }}'
  - policy:
      protect: true
      disposable: true
    engine: gotemplate
    missingKey: zero
    template: |
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: tenant-info
      data:
        contact: {{ (first $.tenant.spec.owners).name | quote }}
