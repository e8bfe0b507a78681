apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: pull-secret
spec:
  tenantSelector:
    matchLabels:
      registry: shared
  serviceAccount: {name: copier}
  resources:
  - name: registry
    namespacedItems:
    - apiVersion: v1
      kind: Secret
      namespace: registry
      selector:
        matchLabels:
          share: lunar
