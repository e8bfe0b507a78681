"""The example of each kind in the API reference, without `apiVersion` and `kind`."""

_PERMIT_TEMPLATE = """\
  defaultDuration: 30m
  maxDuration: 2h
  paramSchema:
    type: object
    required: [user]
    properties:
      user: {type: string}
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: "view-{{ request.name }}"
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects:
      - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "{{ params.user }}"}
"""

_CLUSTER_INSTANCE = """\
metadata:
  name: settings
spec:
  template: settings
  sync: true
  selector:
    matchLabels:
      stage: dev
"""

EXAMPLES = {
    "GlobalResourcePermitTemplate": f"""\
metadata:
  name: viewer
spec:
  impersonation:
    name: viewer
{_PERMIT_TEMPLATE}""",
    "GlobalTenantResource": """\
metadata:
  name: quota
spec:
  tenantSelector:
    matchLabels:
      plan: gold
  resources:
  - targets:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: "{{ tenant.metadata.name }}-quota"
      spec:
        hard:
          pods: "20"
""",
    "PermitRecord": """\
metadata:
  name: 6f1c2a9e-3b7d-4c58-9a10-5e2d8f4b7c31  # only the controller writes PermitRecords
permit:
  apiVersion: copyhold.dev/v1alpha1
  kind: ResourcePermit
  metadata: {name: incident-1042, namespace: solar-dev}
  status: {phase: Expired, keepUntil: "2027-04-09T13:00:00Z"}
""",
    "ResourcePermit": """\
metadata:
  name: incident-1042
  namespace: solar-dev
spec:
  template:
    kind: GlobalResourcePermitTemplate
    name: viewer
  params:
    user: alice
  duration: 1h
  reason: Investigate INC-1042
""",
    "ResourcePermitTemplate": f"""\
metadata:
  name: viewer
  namespace: solar-dev
spec:
  impersonation:
    name: copyhold-runner
{_PERMIT_TEMPLATE}""",
    "TargetRecord": """\
metadata:
  name: example  # Do not create TargetRecords. The controller writes them.
parent:
  kind: GlobalTenantResource
  name: quota
  uid: 6f1c2a9e-3b7d-4c58-9a10-5e2d8f4b7c31
shard: 0
count: 950
digest: 3f1c9a7be2d04c55
data: eJyLjgUAARUAuQ==
""",
    "Tenant": """\
metadata:
  name: solar
  labels:
    plan: gold
spec:
  owners:
  - kind: Group
    name: solar-admins
  namespaceSelector:
    matchLabels:
      team: solar
""",
    "TenantResource": """\
metadata:
  name: registry
  namespace: solar-dev
spec:
  serviceAccount:
    name: copyhold-runner
  resources:
  - namespacedItems:
    - apiVersion: v1
      kind: Secret
      name: registry
""",
    "ClusterTemplateInstance": _CLUSTER_INSTANCE,
    "TemplateGroupInstance": _CLUSTER_INSTANCE,
    "Template": """\
metadata:
  name: settings
parameters:
- name: LOG_LEVEL
  value: info
resources:
  manifests:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: settings
    data:
      logLevel: ${LOG_LEVEL}
""",
    "TemplateInstance": """\
metadata:
  name: settings
  namespace: solar-dev
spec:
  template: settings
  sync: true
  parameters:
  - name: LOG_LEVEL
    value: debug
""",
    "v2/Template": """\
metadata:
  name: settings
  namespace: solar-dev
spec:
  parameters:
  - name: logLevel
    value: info
  sync:
    mode: revert
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: settings
    data:
      logLevel: {{ .parameters.logLevel | quote }}
""",
    "v2/TemplateInstance": """\
metadata:
  name: settings
  namespace: solar-dev
spec:
  templateRef:
    name: settings
  parameters:
  - name: logLevel
    value: debug
""",
}
