apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: break-glass
spec:
  description: Emergency access for the group break-glass. It needs no reviewer, and the reason must name an incident.
  impersonation: {name: permit-break-glass}
  namespaceSelectors:
  - matchLabels:
      kubernetes.io/metadata.name: payments
  maxDuration: 1h
  keepFor: 90d
  # No reviewer is needed. A member of the group gets access at once if the reason names an incident.
  approvals:
    auto: true
    requireReason: true
    reasonPattern: "INC-[0-9]+"
    conditions: ["'break-glass' in requester.groups"]
  resources:
  - name: access
    targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: "{{ request.name }}"
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: copyhold-incident
      subjects:
      - apiGroup: rbac.authorization.k8s.io
        kind: User
        name: "{{ request.username }}"
