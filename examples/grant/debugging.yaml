apiVersion: access.example.com/v1
kind: Grant
metadata:
  name: debugging
spec:
  user: developer
  seconds: 60
