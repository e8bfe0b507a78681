apiVersion: v1
kind: Namespace
metadata:
  name: shop-dev
  labels:
    team: shop
    stage: dev
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop-asia
  labels:
    team: shop
    stage: prod
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop-eu
  labels:
    team: shop
    stage: prod
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop-us
  labels:
    team: shop
    stage: prod
