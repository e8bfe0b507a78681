apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: kiosk-db
spec:
  scope: AllNamespaces
  serviceAccount: {name: kiosk-db}
  resources:
  - namespaceNames:
      include: [kiosk]
    policy:
      restart: true
    namespacedItems:
    - apiVersion: v1
      kind: Secret
      namespace: kiosk-platform
      name: db
      optional: false
