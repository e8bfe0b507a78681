"""The guides to many namespaces, to instances of instances, and to outputs of v2 (cases B33-B35)."""

from tests.support.api import Manifest, ref
from tests.support.stage import config_map
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import HOLD, becomes, conditions, config, let_go, message

NAMESPACES: Manifest = {"objectFieldRef": {"apiVersion": "v1", "kind": "Namespace", "jsonPath": ".items[*]"}}

CLUSTER_INFO = """\
{{- range $ns := .parameters.namespaces }}
{{- $labels := default dict (index $ns.metadata "labels") }}
{{- if and (hasKey $labels "TEAM") (not (hasKey $ns.metadata "deletionTimestamp")) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-info
  namespace: {{ $ns.metadata.name }}
data:
  cluster: production
  team: {{ index $labels "TEAM" | quote }}
{{- end }}
{{- end }}
"""

QUOTA = """\
apiVersion: v1
kind: ResourceQuota
metadata:
  name: default-quota
  namespace: {{ .parameters.namespace }}
spec:
  hard:
    pods: "20"
"""

QUOTAS = """\
{{- range $ns := .parameters.namespaces }}
{{- $labels := default dict (index $ns.metadata "labels") }}
{{- if hasKey $labels "TEAM" }}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata:
  name: quota-{{ $ns.metadata.name }}
spec:
  templateRef: {name: CHILD, namespace: {{ $.instance.namespace }}}
  parameters: [{name: namespace, value: {{ $ns.metadata.name }}}]
{{- end }}
{{- end }}
"""

EDGE = """\
apiVersion: v1
kind: Service
metadata:
  name: {{ .parameters.name }}
spec:
  type: LoadBalancer
  selector:
    app: {{ .parameters.name }}
  ports:
    - port: 80
"""


def label(stage: TemplateStage) -> str:
    """The guides call it `team`; on a server that many tests share it must be this one's."""
    return f"team-{stage.mark}"


def relabel(stage: TemplateStage, namespace: str, value: str | None) -> None:
    """Give a namespace the label, or take it."""
    stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": {label(stage): value}}}).expect(200)


def test_case_b33_each_namespace_of_a_team_has_its_cluster_info(stage: TemplateStage) -> None:
    """A label adds one, its removal takes it away, and a namespace that ends is passed over."""
    stage.manager()
    solar, wind, ending, plain = (stage.namespace(word) for word in ("solar", "wind", "ending", "plain"))
    relabel(stage, solar, "solar")
    relabel(stage, ending, "ending")
    held = stage.api.create(config_map("held", {}, ending, finalizers=[HOLD])).expect(201).body
    text = CLUSTER_INFO.replace("TEAM", label(stage))
    parameters = [{"name": "namespaces", "required": True}]
    template = stage.v2_template("cluster-info", stage.home, text, parameters=parameters, sync={"mode": "revert"})
    instance = stage.v2_instance("cluster-info", template, stage.home, {"name": "namespaces", "valueFrom": NAMESPACES})
    stage.phase(instance)
    made = stage.read(config("cluster-info", solar))
    assert made["data"] == {"cluster": "production", "team": "solar"}
    stage.read(config("cluster-info", ending))
    stage.api.get(config("cluster-info", plain)).expect(404)
    relabel(stage, wind, "wind")
    stage.there(config("cluster-info", wind))
    stage.api.delete(ref("v1", "Namespace", ending)).expect(200, 202)
    stage.gone(config("cluster-info", ending))
    relabel(stage, solar, None)
    stage.gone(config("cluster-info", solar))
    stage.becomes(instance, lambda live: [each["namespace"] for each in live["status"]["renderedResources"]] == [wind])
    stage.phase(instance)
    let_go(stage, held)
    stage.delete(instance)
    stage.gone(config("cluster-info", wind))


def test_case_b34_a_parent_has_one_child_for_each_namespace_and_a_bad_one_fails_alone(stage: TemplateStage) -> None:
    """Here another instance already gives one of them its quota; when that ends, the child gets what it asked for."""
    stage.manager()
    solar, wind = (stage.namespace(word) for word in ("solar", "wind"))
    relabel(stage, solar, "solar")
    relabel(stage, wind, "wind")
    asked = [{"name": "namespace", "required": True}]
    inner = stage.v2_template("namespace-quota-child", stage.home, QUOTA, parameters=asked, sync={"mode": "strict"})
    first = stage.v2_instance("first", inner, stage.home, {"name": "namespace", "value": wind})
    stage.phase(first)
    text = QUOTAS.replace("TEAM", label(stage)).replace("CHILD", inner["metadata"]["name"])
    listed = [{"name": "namespaces", "required": True}]
    outer = stage.v2_template("namespace-quota-parent", stage.home, text, parameters=listed, sync={"mode": "strict"})
    parent = stage.v2_instance("quotas", outer, stage.home, {"name": "namespaces", "valueFrom": NAMESPACES})
    stage.phase(parent)
    good, bad = (ref(f"{V2}/v2alpha1", "TemplateInstance", f"quota-{space}", stage.home) for space in (solar, wind))
    stage.phase(good)
    quota = stage.read(ref("v1", "ResourceQuota", "default-quota", solar))
    assert quota["spec"] == {"hard": {"pods": "20"}}
    live = becomes(stage, bad, {"Applied": ("False", "ApplyFailed"), "Ready": ("False", "ApplyFailed")})
    assert "default-quota" in message(live)
    stage.phase(parent)
    stage.delete(first)
    stage.phase(bad, timeout=60)
    relabel(stage, solar, None)
    stage.gone(good)
    stage.gone(quota)
    stage.delete(parent)
    stage.gone(bad)
    stage.gone(ref("v1", "ResourceQuota", "default-quota", wind))


def test_case_b35_an_address_that_the_server_gave_is_read_back(stage: TemplateStage) -> None:
    """A scalar as it is, several values as JSON text; what is not there yet is said and changes no phase."""
    stage.manager()
    consumer = stage.namespace("consumer-a")
    service = {"apiVersion": "v1", "kind": "Service", "name": "{.parameters.name}"}
    fields = [
        {"name": "ip", "jsonPath": "{.status.loadBalancer.ingress[0].ip}"},
        {"name": "clusterIP", "jsonPath": "{.spec.clusterIP}"},
    ]
    template = stage.v2_template(
        "edge-service",
        stage.home,
        EDGE,
        parameters=[{"name": "name", "required": True, "exposeInStatus": True}],
        targetNamespaces={"explicit": {"allow": {"literal": [consumer]}}},
        outputs=[{"name": "endpoint", "from": service, "fields": fields}],
    )
    instance = stage.v2_instance("edge", template, consumer, name="edge")
    live = becomes(stage, instance, {"OutputsResolved": ("False", "OutputResolutionFailed"), "Ready": ("True", "Reconciled")})
    edge = ref("v1", "Service", "edge", consumer)
    address = stage.read(edge)["spec"]["clusterIP"]
    assert live["status"]["outputs"] == {"clusterIP": {"edge": address}}
    assert "'ip'" in message(live, "OutputsResolved")
    assert live["status"]["phase"] == "Ready"
    assigned = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}, {"ip": "192.0.2.2"}]}}
    stage.api.merge_patch(edge, {"status": assigned}, subresource="status").expect(200)
    live = becomes(stage, instance, {"OutputsResolved": ("True", "AllOutputsResolved")})
    assert live["status"]["outputs"] == {"clusterIP": {"edge": address}, "ip": {"edge": "192.0.2.1"}}
    assert conditions(live)["Synced"] == ("False", "Frozen")
