# Applied after manifests/cluster/platform.yaml. Add to this file and to changes.yaml, and remove nothing:
# the commands must still print every key that a release has recorded.
apiVersion: v1
kind: ConfigMap
metadata: {name: shared, namespace: solar-dev}
data: {owner: application}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: app}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - namespaceNames: {include: [solar-dev]}
    targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: edited}, data: {v: "1"}}
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: team}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
  - namespaceNames: {include: [solar-dev]}
    policy: {creation: Merge, protect: false}
    targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: adopted}, data: {v: "1"}}
---
# Its target is refused, so its record has a message.
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: refused, namespace: solar-dev}
spec:
  serviceAccount: {name: runner}
  resources:
  - targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: refused}, data: {"not a key": "1"}}
---
# It is deleted before the commands run, and waits for the finalizer of its target.
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: leaving, namespace: solar-dev}
spec:
  serviceAccount: {name: runner}
  resources:
  - namespaceNames: {include: [solar-dev]}
    targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: leaving, finalizers: [example.com/keep]}}
---
apiVersion: templates.stakater.com/v1alpha1
kind: Template
metadata: {name: sized}
parameters: [{name: SIZE, value: small}]
resources:
  manifests:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: frozen}
    data:
      size: ${SIZE}
---
apiVersion: templates.stakater.com/v1alpha1
kind: TemplateInstance
metadata: {name: frozen, namespace: solar-dev}
spec: {template: sized}
---
apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: reader, namespace: solar-dev}
spec:
  impersonation: {name: runner}
  paramSchema:
    type: object
    properties:
      user: {type: string}
  defaultDuration: 1h
  maxDuration: 8h
  keepFor: 30d
  approvals:
    deadline: 7d
    requireReason: true
    reasonPattern: .+
    approvers: [{kind: User, name: bob}]
    conditions: ["true"]
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: reader}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
      subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: "{{ params.user }}"}]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: reader}
      rules: [{apiGroups: [""], resources: [pods], resourceNames: [web], verbs: [get]}]
