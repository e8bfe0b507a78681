apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: maintenance
spec:
  description: Scale Deployments during a maintenance window.
  impersonation: {name: permit-window}
  namespaceSelectors:
  - matchLabels:
      kubernetes.io/metadata.name: warehouse
  maxDuration: 4h
  keepFor: 30d
  approvals:
    deadline: 7d
    validFor: 1h
  resources:
  - name: access
    targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: "{{ request.name }}"
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: maintenance
      subjects:
      - apiGroup: rbac.authorization.k8s.io
        kind: User
        name: "{{ request.username }}"
