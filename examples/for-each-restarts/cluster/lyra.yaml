apiVersion: copyhold.dev/v1alpha1
kind: Tenant
metadata:
  name: lyra
  labels:
    restarts: platform
spec:
  owners:
  - kind: User
    name: alice
---
apiVersion: v1
kind: Namespace
metadata:
  name: lyra-dev
  labels:
    copyhold.dev/tenant: lyra
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: lyra-dev
  labels: {example.org/uses: settings}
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
