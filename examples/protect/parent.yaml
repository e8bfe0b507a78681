apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: vault-rules
spec:
  scope: None
  serviceAccount: {name: keeper}
  resources:
  - name: rules
    policy:
      protect: true
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: rules
        namespace: vault
      data:
        first: do not edit
