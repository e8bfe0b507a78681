apiVersion: shop.example.com/v1
kind: Database
metadata:
  name: orders
spec:
  version: "17"
