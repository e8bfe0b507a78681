apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata:
  name: database-operator
spec:
  description: Access to the databases of one team.
  impersonation: {name: permit-custom-resource}
  namespaceSelectors:
  - matchLabels:
      kubernetes.io/metadata.name: library
  paramSchema:
    type: object
    required: [team]
    properties:
      team:
        type: string
        description: The team that owns the databases
        enum: [lending, people]
  context:
    resources:
    - index: databases
      apiVersion: store.example.com/v1
      kind: Database
      namespace: library
      selector:
        matchLabels:
          team: "{{ params.team }}"
  defaultDuration: 1h
  maxDuration: 4h
  keepFor: 30d
  resources:
  - name: access
    template: |
      {% set names = context.databases | map(attribute='metadata.name') | list %}
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: {{ request.name }}
      rules:
      - apiGroups: [store.example.com]
        resources: [databases]
        resourceNames: {{ names | tojson }}
        verbs: [get, patch]
      ---
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: {{ request.name }}
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: {{ request.name }}
      subjects:
      - apiGroup: rbac.authorization.k8s.io
        kind: User
        name: {{ request.username | tojson }}
