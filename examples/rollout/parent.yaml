apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: limits
spec:
  scope: AllNamespaces
  serviceAccount: {name: limits}
  rollout:
    revert: Immediate
    canary:
      matchLabels: {stage: dev}
    batchSize: 50%
    interval: 500ms    # use minutes in production
  resources:
  - name: quota
    namespaceSelector:
      matchLabels: {team: shop}
    context:
      resources:
      - {index: limits, apiVersion: v1, kind: ConfigMap, namespace: platform, name: limits, optional: false}
    targets:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: limits
      spec:
        hard:
          pods: "{{ context.limits[0].data.pods }}"
