# The baseline.
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: outlet-quota
spec:
  scope: AllNamespaces
  serviceAccount: {name: outlet-quota}
  resources:
  - namespaceNames: {include: [outlet]}
    targets:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: quota
      spec:
        hard:
          pods: "10"
          services: "5"
---
# The exception that a team can request.
apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: more-pods
spec:
  description: Raises the quota to 50 Pods, for at most three days.
  impersonation: {name: more-pods}
  namespaceSelectors:
  - matchLabels:
      kubernetes.io/metadata.name: outlet
  defaultDuration: 48h
  maxDuration: 72h
  keepFor: 90d
  resources:
  # With Merge and force, the permit owns this one field until its end.
  - policy: {creation: Merge, force: true}
    targets:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: quota
      spec:
        hard:
          pods: "50"
