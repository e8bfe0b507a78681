apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: baseline
spec:
  tenantSelector:
    matchLabels:
      plan: gold
  serviceAccount: {name: distributor}
  resources:
  - name: quota
    targets:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: baseline
      spec:
        hard:
          pods: "{{ 10 * 2 }}"
  # Pods accept traffic only from namespaces of the same tenant.
  - name: network
    targets:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: same-tenant
      spec:
        podSelector: {}
        policyTypes: [Ingress]
        ingress:
        - from:
          - namespaceSelector:
              matchLabels:
                copyhold.dev/tenant: "{{ tenant.metadata.name }}"
  - name: settings
    policy:
      protect: false
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: tenant
      data:
        name: "{{ tenant.metadata.name }}"
        plan: "{{ tenant.metadata.labels.plan }}"
        namespace: "{{ namespace.metadata.name }}"
