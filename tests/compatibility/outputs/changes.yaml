# Planned against cluster.yaml, and never applied. Each part causes some optional keys of the plan.
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: app}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - namespaceNames: {include: [solar-dev]}
    policy: {protect: false, recreate: true}
    targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: edited}, data: {v: "2"}}
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: team}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
  - namespaceNames: {include: [solar-dev]}
    policy: {creation: Merge, force: true}
    targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: shared}, data: {owner: platform}}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: waves}
spec:
  serviceAccount: {name: runner, namespace: platform}
  rollout: {batchSize: 1}
  resources:
  - targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: waves}}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: broken}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - template: "{{ absent.name }}"
---
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: refused, namespace: solar-dev}
spec:
  serviceAccount: {name: runner}
  resources:
  - targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: refused}, data: {"not a key": "1"}}
---
apiVersion: templates.stakater.com/v1alpha1
kind: TemplateInstance
metadata: {name: frozen, namespace: solar-dev}
spec: {template: absent, sync: true}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: paused}
spec:
  cordoned: true
  resources:
  - targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: paused}}
