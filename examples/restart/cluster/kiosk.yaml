apiVersion: v1
kind: Namespace
metadata:
  name: kiosk
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cart
  namespace: kiosk
  labels: {copyhold.dev/restart: "true"}
spec:
  selector:
    matchLabels: {app: cart}
  template:
    metadata:
      labels: {app: cart}
    spec:
      containers:
      - name: cart
        image: registry.example/cart:1
        envFrom:
        - secretRef: {name: db}
