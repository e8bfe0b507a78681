apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: break-glass
spec:
  description: Emergency access for the group break-glass. It needs no reviewer, and the reason must name an incident.
  impersonation:
    name: permit-runner
    namespace: payments-runners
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
      kind: Role
      metadata:
        name: "{{ request.name }}"
      rules:
      - apiGroups: [apps]
        resources: [deployments]
        verbs: [get, list, watch, patch]
      - apiGroups: [""]
        resources: [pods]
        verbs: [get, list, watch, delete]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: "{{ request.name }}"
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: "{{ request.name }}"
      subjects:
      - apiGroup: rbac.authorization.k8s.io
        kind: User
        name: "{{ request.username }}"
