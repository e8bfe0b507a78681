apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: budgets
spec:
  tenantSelector:
    matchLabels: {budgets: platform}
  serviceAccount: {name: budgets}
  resources:
  - forEach:
      apiVersion: apps/v1
      kind: Deployment
      where: >-
        item.spec.replicas > 1 &&
        [item.spec.template.metadata.?labels.orValue({})].all(labels,
          !context.budgets.exists(b, has(b.spec.selector) &&
            b.spec.selector.?matchLabels.orValue({}).all(key, value,
              key in labels && labels[key] == value) &&
            b.spec.selector.?matchExpressions.orValue([]).all(e,
              (e.operator in ['In', 'Exists']) == (e.key in labels &&
                (!has(e.values) || labels[e.key] in e.values)))))
    context:
      resources:
      - {index: budgets, apiVersion: policy/v1, kind: PodDisruptionBudget}
    targets:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: "{{ item.metadata.name }}-default"
      spec:
        maxUnavailable: 1
        selector: "{{ item.spec.selector }}"
