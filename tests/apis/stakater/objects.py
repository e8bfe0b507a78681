"""Objects of Template Operator's kinds, as its documentation shows them."""

from copy import deepcopy
from typing import Any

import yaml

from copyhold.apis.meta import Manifest

V1 = "templates.stakater.com/v1alpha1"
LEGACY = "tenantoperator.stakater.com/v1alpha1"
V2 = "templates.v2.stakater.com/v2alpha1"
MEMBER = "stakater.com/tenant"


def template(name: str = "namespace-limits", api_version: str = V1, **fields: Any) -> Manifest:
    """A Template of v1 or of the legacy group. Its fields are at the top level."""
    return {"apiVersion": api_version, "kind": "Template", "metadata": {"name": name}} | deepcopy(fields)


def instance(api_version: str = V1, **spec: Any) -> Manifest:
    """A TemplateInstance of v1 or of its legacy group."""
    return _object(api_version, "TemplateInstance", {"template": "namespace-limits"} | spec, "build")


def cluster_instance(api_version: str = V1, **spec: Any) -> Manifest:
    """A ClusterTemplateInstance, or what the legacy group calls TemplateGroupInstance."""
    kind = "ClusterTemplateInstance" if api_version == V1 else "TemplateGroupInstance"
    return _object(api_version, kind, {"template": "namespace-limits"} | spec)


def v2_template(**spec: Any) -> Manifest:
    """A Template of v2, by default with a Go template."""
    engine = {} if {"gotemplate", "helm"} & spec.keys() else {"gotemplate": "apiVersion: v1\nkind: ConfigMap\n"}
    return _object(V2, "Template", engine | spec, "foo")


def v2_instance(*parameters: Manifest, **spec: Any) -> Manifest:
    """A TemplateInstance of v2."""
    given = {"parameters": list(parameters)} if parameters else {}
    return _object(V2, "TemplateInstance", {"templateRef": {"name": "app", "namespace": "foo"}} | given | spec, "team-a")


def chart(version: str = "18.1.0", **helm: Any) -> Manifest:
    """The field `helm` of a Template of v2."""
    return {"chart": {"repository": {"url": "https://charts.example.com", "name": "nginx", "version": version}}} | helm


def _object(api_version: str, kind: str, spec: Manifest, namespace: str = "") -> Manifest:
    metadata = {"name": "example"} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": deepcopy(spec)}


PUBLISHED: list[Manifest] = list(
    yaml.safe_load_all(f"""
apiVersion: {V1}
kind: Template
metadata:
  name: namespace-limits
parameters:
- name: DEFAULT_CPU_LIMIT
  value: "1"
- name: DEFAULT_CPU_REQUESTS
  value: "0.5"
  required: true
  validation: ^[0-9.]+$
resources:
  manifests:
  - apiVersion: v1
    kind: LimitRange
    metadata:
      name: namespace-limit-range-${{namespace}}
    spec:
      limits:
      - default:
          cpu: "${{{{DEFAULT_CPU_LIMIT}}}}"
        type: Container
---
apiVersion: {V1}
kind: Template
metadata:
  name: redis
resources:
  helm:
    releaseName: redis
    chart:
      repository:
        name: redis
        version: 14.6.0
        repoUrl: https://charts.example.com
        username:
          key: username
          name: repository-creds
          namespace: namespace-n1
        password:
          key: password
          name: repository-creds
          namespace: namespace-n1
    setValues:
    - name: port
      value: "6379"
      forceString: true
    values: |
      redisPort: 6379
---
apiVersion: {V1}
kind: Template
metadata:
  name: sample
parameters:
- name: Name
- name: LogLevel
  value: INFO
resources:
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{{{ .Name | lower }}}}-config
    data:
      date: {{{{ now | date "2006-01-02" }}}}
---
apiVersion: {V1}
kind: Template
metadata:
  name: copies
resources:
  resourceMappings:
    secrets:
    - name: secret-s1
      namespace: namespace-n1
    configMaps:
    - name: configmap-c1
      namespace: namespace-n2
---
apiVersion: {V1}
kind: TemplateInstance
metadata:
  name: namespace-limits
  namespace: build
spec:
  template: namespace-limits
  sync: true
  parameters:
  - name: DEFAULT_CPU_LIMIT
    value: "1.5"
---
apiVersion: {V1}
kind: ClusterTemplateInstance
metadata:
  name: namespace-parameterized-restrictions-tgi
spec:
  template: namespace-parameterized-restrictions
  sync: true
  selector:
    matchExpressions:
    - key: stakater.com/tenant
      operator: In
      values:
      - alpha
      - beta
  parameters:
  - name: CIDR_IP
    value: "172.17.0.0/16"
---
apiVersion: {LEGACY}
kind: Template
metadata:
  name: docker-pull-secret
resources:
  manifests:
  - kind: Secret
    apiVersion: v1
    metadata:
      name: docker-pull-secret
    data:
      .dockercfg: eyJhIjoxfQ==
    type: kubernetes.io/dockercfg
---
apiVersion: {LEGACY}
kind: TemplateInstance
metadata:
  name: docker-pull-secret
  namespace: bluesky-build
spec:
  template: docker-pull-secret
---
apiVersion: {LEGACY}
kind: TemplateGroupInstance
metadata:
  name: docker-pull-secret
spec:
  template: docker-pull-secret
  selector:
    matchLabels:
      kind: build
  sync: true
---
apiVersion: {V2}
kind: Template
metadata:
  name: foo-template
  namespace: foo
spec:
  gotemplate: |
    apiVersion: v1
    kind: Pod
    metadata:
      name: {{{{ .parameters.name }}}}
  parameters:
  - name: name
    value: my-pod
    type: string
  - name: replicas
    value: "2"
    type: number
    exposeInStatus: true
  - name: registry
    value: registry.example.com
    disableOverride: true
  - name: ports
    type: array
    required: true
  targetNamespaces:
    explicit:
      allow:
        literal:
        - team-a
        - team-b
    selector:
      matchLabels:
        kind: tenant
  sync:
    mode: revert
    ignoreFields:
    - metadata.annotations
    - spec.template.spec.containers[*].env
  outputs:
  - name: service
    from:
      apiVersion: v1
      kind: Service
      name: "{{.parameters.name}}"
    fields:
    - name: clusterIP
      jsonPath: "{{.spec.clusterIP}}"
  - name: addresses
    from:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      name: web
    forEach: "{{.status.loadBalancer.ingress}}"
    keyTemplate: "{{.hostname}}"
    fields:
    - name: ip
      jsonPath: "{{.ip}}"
  - name: maps
    fromAll:
      apiVersion: v1
      kind: ConfigMap
    fields:
    - name: uid
      jsonPath: "{{.metadata.uid}}"
---
apiVersion: {V2}
kind: Template
metadata:
  name: nginx
  namespace: foo
spec:
  helm:
    releaseName: nginx
    version: v4
    chart:
      repository:
        url: oci://registry.example.com/charts
        name: my-chart
        version: 0.1.0
        auth:
          secretRef:
            name: registry
    valuesTemplate: |
      host: {{{{ .instance.name }}}}.example.com
---
apiVersion: {V2}
kind: TemplateInstance
metadata:
  name: my-app
  namespace: team-a
spec:
  templateRef:
    name: foo-template
    namespace: foo
  parameters:
  - name: name
    value: my-custom-pod
  - name: password
    valueFrom:
      secretKeyRef:
        name: db
        key: password
    defaultValue: changeme
  - name: level
    valueFrom:
      configMapKeyRef:
        name: settings
        key: level
        namespace: shared
  - name: serviceNames
    valueFrom:
      objectFieldRef:
        apiVersion: v1
        kind: ConfigMap
        jsonPath: .items[*].metadata.name
""")
)
"""The documented manifests, which together use every field of every kind."""
