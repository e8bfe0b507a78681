# Applied after manifests/cluster/platform.yaml.
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Namespace
metadata: {name: blog}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: shop}
stringData: {note: not a credential}
