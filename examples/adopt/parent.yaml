apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: proxy-settings
spec:
  scope: None
  serviceAccount: {name: adopter}
  resources:
  - name: proxy
    policy:
      creation: Merge
      protect: false
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: app
        namespace: orbit
      data:
        proxy: http://proxy.example
        region: north
