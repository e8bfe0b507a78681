apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: store
spec:
  scope: AllNamespaces
  serviceAccount: {name: store}
  rollout:
    revert: Immediate
    stages:
    - name: staging
      selector:
        matchLabels: {stage: staging}
    - name: production
      selector:
        matchLabels: {stage: prod}
      batchSize: 50%
      promotion: Manual
  resources:
  - name: settings
    namespaceSelector:
      matchLabels: {team: store}
    namespacedItems:
    - {apiVersion: v1, kind: ConfigMap, namespace: store-platform, name: settings}
  - name: pull-secret
    policy:
      rollout: Immediate    # a rotated credential must not wait for a promotion
    namespaceSelector:
      matchLabels: {team: store}
    namespacedItems:
    - {apiVersion: v1, kind: Secret, namespace: store-platform, name: pull}
