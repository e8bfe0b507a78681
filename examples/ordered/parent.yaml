apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: schema
spec:
  scope: None
  serviceAccount: {name: builder}
  resources:
  - name: schema
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: schema
        namespace: depot
      data:
        version: "7"
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: application
spec:
  scope: None
  dependsOn:
  - name: schema
  serviceAccount: {name: builder}
  resources:
  - name: application
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: application
        namespace: depot
      data:
        needs: schema 7
