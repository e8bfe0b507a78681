apiVersion: capsule.clastix.io/v1beta2
kind: Tenant
metadata:
  name: tidal
  labels:
    region: coast
spec:
  owners:
  - kind: User
    name: alice
---
apiVersion: v1
kind: Namespace
metadata:
  name: tidal-dev
  labels:
    capsule.clastix.io/tenant: tidal
