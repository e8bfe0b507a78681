apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: settings, namespace: solar-dev}
spec:
  serviceAccount: {name: settings}
  resources:
  - targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {region: eu}}
