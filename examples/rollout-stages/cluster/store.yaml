apiVersion: v1
kind: Namespace
metadata:
  name: store-staging
  labels:
    team: store
    stage: staging
---
apiVersion: v1
kind: Namespace
metadata:
  name: store-asia
  labels:
    team: store
    stage: prod
---
apiVersion: v1
kind: Namespace
metadata:
  name: store-eu
  labels:
    team: store
    stage: prod
---
apiVersion: v1
kind: Namespace
metadata:
  name: store-us
  labels:
    team: store
    stage: prod
