apiVersion: tenantoperator.stakater.com/v1alpha1
kind: Template
metadata: {name: legacy}
parameters: [{name: NAME, required: true}]
resources:
  manifests:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: ${NAME}
    data: {generation: legacy}
---
apiVersion: templates.stakater.com/v1alpha1
kind: Template
metadata: {name: v1}
parameters: [{name: NAME, required: true}]
resources:
  manifests:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: ${NAME}
    data: {generation: v1}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata: {name: v2, namespace: solar-dev}
spec:
  sync: {mode: revert}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .instance.name }}
    data: {generation: v2}
---
apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: viewer, namespace: solar-dev}
spec:
  impersonation: {name: runner}
  defaultDuration: 1h
  maxDuration: 8h
  keepFor: 30d
  approvals: {deadline: 7d}
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: "{{ request.name }}"
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects:
      - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "{{ request.username }}"}
