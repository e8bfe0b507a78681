# Objects to which a later release gives another meaning. They need manifests/cluster.
apiVersion: v1
kind: ServiceAccount
metadata: {name: default, namespace: solar-prod}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: solar-prod}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: default, namespace: solar-prod}]
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: blocked}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: blocked}}]
---
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: departed, namespace: solar-prod}
spec:
  resources:
  - targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: departed}}]
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: system}
spec:
  scope: AllNamespaces
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-public}}
    targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: system}}]
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata: {name: explicit, namespace: platform}
spec:
  targetNamespaces: {explicit: {}}
  gotemplate: "{apiVersion: v1, kind: ConfigMap, metadata: {name: explicit}}"
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata: {name: outsider, namespace: solar-dev}
spec:
  templateRef: {name: explicit, namespace: platform}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata: {name: list, namespace: solar-dev}
spec:
  sync: {mode: revert}
  parameters: [{name: tenants, type: array}]
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ kindOf (index .parameters.tenants 0) }}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata: {name: lister, namespace: solar-dev}
spec:
  templateRef: {name: list, namespace: solar-dev}
  parameters:
  - name: tenants
    valueFrom:
      objectFieldRef: {apiVersion: copyhold.dev/v1alpha1, kind: Tenant, jsonPath: .items}
---
apiVersion: templates.stakater.com/v1alpha1
kind: Template
metadata: {name: keys}
parameters: [{name: EMPTY, value: ""}, {name: UNSET}]
resources:
  manifests:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: dropped}, data: {old: "1"}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: blank}, data: {a: "1", empty: "${{EMPTY}}", unset: "${{UNSET}}"}}
---
apiVersion: templates.stakater.com/v1alpha1
kind: TemplateInstance
metadata: {name: synced, namespace: solar-dev}
spec: {template: keys, sync: true}
