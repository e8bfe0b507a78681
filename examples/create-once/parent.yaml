apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: starter
spec:
  tenantSelector:
    matchLabels:
      starter: "yes"
  serviceAccount: {name: starter}
  resources:
  - name: starter
    policy:
      condition: object == null
      protect: false
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: starter
      data:
        greeting: hello, {{ namespace.metadata.name }}
