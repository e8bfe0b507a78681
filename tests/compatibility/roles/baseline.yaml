apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: baseline}
spec:
  scope: AllNamespaces
  serviceAccount: {name: baseline, namespace: platform}
  resources:
  - namespaceNames: {include: [solar-dev, solar-prod]}
    targets:
    - {apiVersion: v1, kind: ResourceQuota, metadata: {name: quota}, spec: {hard: {pods: "10"}}}
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: auditors}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: carol}]
