# Few targets: the inventory is in status.processedItems.
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: inline}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - namespacedItems:
    - {apiVersion: v1, kind: Secret, namespace: platform, name: registry}
  - policy: {deletion: Orphan}
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: orphaned}
      data: {tenant: "{{ tenant.metadata.name }}"}
---
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: merging, namespace: solar-dev}
spec:
  serviceAccount: {name: runner}
  resources:
  - policy: {creation: Merge, protect: false}
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: adopted}
      data: {proxy: "on"}
---
# More than 200 targets: the inventory is in TargetRecords.
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: recorded}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - policy: {protect: false}
    template: |
      {% for number in range(101) %}
      ---
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: recorded-{{ number }}}
      data: {number: "{{ number }}"}
      {% endfor %}
---
apiVersion: tenantoperator.stakater.com/v1alpha1
kind: TemplateInstance
metadata: {name: legacy, namespace: solar-dev}
spec:
  template: legacy
  sync: true
  parameters: [{name: NAME, value: legacy}]
---
apiVersion: tenantoperator.stakater.com/v1alpha1
kind: TemplateGroupInstance
metadata: {name: legacy-group}
spec:
  template: legacy
  selector:
    matchLabels: {copyhold.dev/tenant: solar}
  parameters: [{name: NAME, value: legacy-group}]
---
apiVersion: templates.stakater.com/v1alpha1
kind: TemplateInstance
metadata: {name: v1, namespace: solar-dev}
spec:
  template: v1
  sync: true
  parameters: [{name: NAME, value: v1}]
---
apiVersion: templates.stakater.com/v1alpha1
kind: ClusterTemplateInstance
metadata: {name: v1-cluster}
spec:
  template: v1
  selector:
    matchLabels: {copyhold.dev/tenant: solar}
  parameters: [{name: NAME, value: v1-cluster}]
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata: {name: v2, namespace: solar-dev}
spec:
  templateRef: {name: v2, namespace: solar-dev}
