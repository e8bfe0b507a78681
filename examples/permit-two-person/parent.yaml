apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: secret-reader
spec:
  description: Read named Secrets, after two members of the group security have approved.
  impersonation: {name: permit-two-person}
  namespaceSelectors:
  - matchLabels:
      kubernetes.io/metadata.name: ledger
  paramSchema:
    type: object
    required: [secrets]
    properties:
      secrets:
        type: array
        description: The names of the Secrets. An empty list means all Secrets.
        items:
          type: string
  defaultDuration: 15m
  maxDuration: 1h
  keepFor: 365d
  approvals:
    required: 2
    approvers:
    - kind: Group
      name: security
    requireDigest: true
    deadline: 24h
    # The condition checks the rendered permissions: only read access, and only to named Secrets.
    conditions:
    - grants.all(g, g.unresolved == '' && g.verbs == ['get'] && size(g.resourceNames) > 0)
  resources:
  - name: access
    targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: "{{ request.name }}"
      rules:
      - apiGroups: [""]
        resources: [secrets]
        resourceNames: "{{ params.secrets }}"
        verbs: [get]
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
