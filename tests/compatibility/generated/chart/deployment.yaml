apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
      annotations:
        checksum/secret: {{ include (print .Template.BasePath "/password.yaml") . | sha256sum | quote }}
        checksum/keys: {{ include (print .Template.BasePath "/keys.yaml") . | sha256sum | quote }}
    spec:
      containers:
      - {name: database, image: "registry.example.com/database:1"}
