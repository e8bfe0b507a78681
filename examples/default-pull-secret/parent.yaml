apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: default-pull-secret
spec:
  tenantSelector:
    matchLabels:
      images: platform
  serviceAccount: {name: default-pull-secret}
  resources:
  - name: secret
    namespacedItems:
    - apiVersion: v1
      kind: Secret
      namespace: images
      name: platform-pull
      optional: false
  - name: service-account
    policy:
      creation: Merge                   # Kubernetes creates this ServiceAccount.
      protection: Fields                # The tenant can still edit it.
      mergeLists: [.imagePullSecrets]   # The tenant's entries stay.
    targets:
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: default
      imagePullSecrets:
      - name: platform-pull
