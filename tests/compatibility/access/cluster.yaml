# Applied after manifests/cluster/platform.yaml.
apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: fail-safe, namespace: solar-dev}
spec:
  impersonation: {name: runner}
  failSafe: true
  defaultDuration: 2h
  keepFor: 30d
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: fail-safe}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: dave}]
