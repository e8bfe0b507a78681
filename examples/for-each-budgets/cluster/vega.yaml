apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata:
  name: vega
  labels:
    budgets: platform
spec:
  owners:
  - kind: User
    name: alice
---
apiVersion: v1
kind: Namespace
metadata:
  name: vega-dev
  labels:
    copyhold.dev/tenant: vega
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: vega-dev
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web, tier: front}
    spec:
      containers:
      - {name: web, image: "registry.example/web:2"}
