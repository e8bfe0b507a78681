apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata:
  name: draco
  labels:
    dashboards: platform
spec:
  owners:
  - kind: User
    name: alice
---
apiVersion: v1
kind: Namespace
metadata:
  name: draco-dev
  labels:
    copyhold.dev/tenant: draco
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders
  namespace: draco-dev
  labels: {example.org/dashboard: "true"}
data: {orders.json: '{"title": "Orders"}'}
