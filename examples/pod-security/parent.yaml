apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: pod-security
spec:
  tenantSelector:
    matchLabels:
      pod-security: restricted
  serviceAccount: {name: pod-security}
  resources:
  - name: labels
    policy:
      creation: Merge
    targets:
    - apiVersion: v1
      kind: Namespace
      metadata:
        name: "{{ namespace.metadata.name }}"
        labels:
          pod-security.kubernetes.io/enforce: restricted
