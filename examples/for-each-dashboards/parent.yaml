apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: dashboards
spec:
  tenantSelector:
    matchLabels: {dashboards: platform}
  serviceAccount: {name: dashboards}
  resources:
  - forEach:
      apiVersion: v1
      kind: ConfigMap
      selector: {matchLabels: {example.org/dashboard: "true"}}
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        namespace: draco-platform
        name: "{{ item.metadata.namespace }}.{{ item.metadata.name }}"
      data: "{{ item.data | default({}) }}"
      binaryData: "{{ item.binaryData | default({}) }}"
