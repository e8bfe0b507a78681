"""A copy of each built-in kind is accepted by the API server and follows its source."""

from base64 import b64encode
from dataclasses import dataclass, field
from typing import Any

import pytest

from copyhold.manager.render import copies
from copyhold.manager.render.documents import Document
from tests.support.api import Manifest, ref
from tests.support.stage import RBAC, Stage, config_map, group

APP = {"app": "web"}
PORTS = [{"name": "http", "port": 80}]
CONTAINERS = [{"name": "web", "image": "web:1"}]
NEW_IMAGE = {"containers": [{"name": "web", "image": "web:2"}]}
POD = {"metadata": {"labels": APP}, "spec": {"containers": CONTAINERS}}
WORKLOAD = {"selector": {"matchLabels": APP}, "template": POD}
BATCH = {"template": {"spec": {"containers": CONTAINERS, "restartPolicy": "Never"}}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
TOKEN = {"name": "kube-api-access-x7k2p"}
SCHEDULED = {
    "nodeName": "node-1",
    "serviceAccountName": "default",
    "volumes": [{"name": "cache", "emptyDir": {}}, TOKEN | {"projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}}],
    "containers": [CONTAINERS[0] | {"volumeMounts": [TOKEN | {"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}]}],
}


@dataclass(frozen=True)
class Case:
    """A source, and a merge patch that its copy must follow. `differs` are fields of the spec that the two must not share."""

    source: Manifest
    edit: Manifest = field(default_factory=dict)
    differs: tuple[str, ...] = ()


def one(api_version: str, kind: str, name: str = "web", metadata: Manifest | None = None, **fields: Any) -> Manifest:
    """A manifest without a namespace."""
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields}


def service(name: str, edit: Manifest, *differs: str, **spec: Any) -> Case:
    """A Service, and an edit of its spec."""
    return Case(one("v1", "Service", name, spec={"selector": APP, "ports": PORTS} | spec), {"spec": edit}, differs)


def workload(kind: str, **spec: Any) -> Case:
    """A workload whose image changes."""
    return Case(one("apps/v1", kind, spec=WORKLOAD | spec), {"spec": {"template": {"spec": NEW_IMAGE}}})


CASES = (
    service("plain", {"ports": [{"name": "http", "port": 8080}]}, "clusterIP"),
    service("opened", {"type": "NodePort"}, "clusterIP"),
    service("aliased", {"type": "ExternalName", "externalName": "web.example.org"}, "clusterIP"),
    service("headless", {"publishNotReadyAddresses": True}, clusterIP="None"),
    service("node-port", {"sessionAffinity": "ClientIP"}, "clusterIP", "ports", type="NodePort"),
    service("closed", {"type": "ClusterIP"}, "clusterIP", "ports", type="NodePort"),
    service(
        "balanced",
        {"externalTrafficPolicy": "Cluster"},
        "healthCheckNodePort",
        type="LoadBalancer",
        externalTrafficPolicy="Local",
    ),
    service("unbalanced", {"type": "ClusterIP"}, "ports", type="LoadBalancer", externalTrafficPolicy="Local"),
    service("dual", {"ipFamilyPolicy": "SingleStack"}, "clusterIPs", ipFamilyPolicy="PreferDualStack"),
    service("alias", {"externalName": "b.example.org"}, type="ExternalName", externalName="a.example.org"),
    service("unaliased", {"type": "ClusterIP", "externalName": None}, type="ExternalName", externalName="a.example.org"),
    Case(one("v1", "ConfigMap", metadata={"generateName": "we"}, data={"a": "1", "b": "2"}), {"data": {"a": None}}),
    Case(one("v1", "Secret", data={"token": "YQ=="}), {"data": {"token": "Yg=="}}),
    Case(one("v1", "ServiceAccount", secrets=[{"name": "git"}]), {"imagePullSecrets": [{"name": "pull"}]}),
    Case(one("v1", "PersistentVolumeClaim", spec=CLAIM | {"volumeName": "pv-1"}), differs=("volumeName",)),
    Case(one("v1", "Pod", spec=SCHEDULED), {"spec": {"activeDeadlineSeconds": 600}}, ("nodeName", "volumes", "containers")),
    Case(one("v1", "PodTemplate", template=POD), {"template": {"spec": NEW_IMAGE}}),
    Case(one("v1", "ReplicationController", spec={"template": POD}), {"spec": {"replicas": 3}}),
    Case(one("v1", "Endpoints", subsets=[{"addresses": [{"ip": "192.0.2.1"}], "ports": PORTS}]), {"subsets": None}),
    Case(one("v1", "ResourceQuota", spec={"hard": {"count/widgets.example.org": "1"}})),
    Case(one("v1", "LimitRange", spec={"limits": [{"type": "PersistentVolumeClaim", "max": {"storage": "9Gi"}}]})),
    workload("Deployment"),
    workload("ReplicaSet"),
    workload("DaemonSet"),
    workload("StatefulSet", serviceName="web", volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]),
    Case(one("batch/v1", "Job", spec=BATCH), {"spec": {"suspend": True}}, ("selector",)),
    Case(
        one("batch/v1", "Job", "manual", spec=WORKLOAD | {"manualSelector": True, "template": POD | BATCH["template"]}),
        {"spec": {"parallelism": 2}},
    ),
    Case(one("batch/v1", "CronJob", spec={"schedule": "@daily", "jobTemplate": {"spec": BATCH}}), {"spec": {"suspend": True}}),
    Case(
        one("autoscaling/v2", "HorizontalPodAutoscaler")
        | {"spec": {"maxReplicas": 3, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}},
        {"spec": {"maxReplicas": 5}},
    ),
    Case(one("policy/v1", "PodDisruptionBudget", spec={"minAvailable": 1}), {"spec": {"minAvailable": "50%"}}),
    Case(
        one("networking.k8s.io/v1", "Ingress", spec={"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}),
        {"spec": {"ingressClassName": "public"}},
    ),
    Case(one("networking.k8s.io/v1", "NetworkPolicy", spec={"podSelector": {}}), {"spec": {"ingress": [{}]}}),
    Case(
        one("discovery.k8s.io/v1", "EndpointSlice", addressType="IPv4", endpoints=[{"addresses": ["192.0.2.1"]}]),
        {"endpoints": [{"addresses": ["192.0.2.2"]}]},
    ),
    Case(one(f"{RBAC}/v1", "Role"), {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}),
    Case(
        one(f"{RBAC}/v1", "RoleBinding", roleRef={"apiGroup": RBAC, "kind": "Role", "name": "web"}),
        {"subjects": [{"apiGroup": RBAC, "kind": "User", "name": "alice"}]},
    ),
    Case(
        one("coordination.k8s.io/v1", "Lease", spec={"holderIdentity": "web-0", "leaseDurationSeconds": 15}),
        {"spec": {"leaseDurationSeconds": 30}},
        ("holderIdentity",),
    ),
    *(
        Case(one("resource.k8s.io/v1", kind, spec=spec))
        for devices in [{"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu"}}]}}]
        for kind, spec in (("ResourceClaim", devices), ("ResourceClaimTemplate", {"spec": devices}))
    ),
)


def within(manifest: Manifest, namespace: str) -> Manifest:
    """The manifest in a namespace."""
    return manifest | {"metadata": manifest["metadata"] | {"namespace": namespace}}


def contains(whole: Any, part: Any) -> bool:
    """Whether an object has the result of a merge patch, apart from defaults."""
    if isinstance(part, dict):
        return isinstance(whole, dict) and all(contains(whole.get(key), value) for key, value in part.items())
    if isinstance(part, list):
        return isinstance(whole, list) and len(whole) == len(part) and all(map(contains, whole, part, strict=True))
    return bool(whole == part)


def copying(stage: Stage, *sources: Manifest, **fields: Any) -> tuple[Manifest, str]:
    """A parent that copies these objects from the stage's home namespace, and the namespace of the copies."""
    space = stage.namespace("space", stage.tenant(of=stage.mark))
    items = [
        {"apiVersion": source["apiVersion"], "kind": source["kind"], "namespace": stage.home} | source["metadata"]
        for source in sources
    ]
    groups = [group(namespacedItems=items, **fields)]
    return stage.global_resource("copies", *groups, tenantSelector={"matchLabels": {"of": stage.mark}}), space


def named(manifest: Manifest) -> Manifest:
    """The kind and the name of an object."""
    return ref(manifest["apiVersion"], manifest["kind"], manifest["metadata"]["name"])


@pytest.mark.e2e
def test_a_copy_of_each_kind_is_created_and_follows_its_source(stage: Stage) -> None:
    sources = [stage.create(within(case.source, stage.home)) for case in CASES]
    stage.manager()
    parent, space = copying(stage, *map(named, sources))
    stage.ready(parent)
    created = [stage.read(within(source, space)) for source in sources]
    assert [
        (source["metadata"]["name"], name)
        for case, source, copy in zip(CASES, sources, created, strict=True)
        for name in case.differs
        if source["spec"][name] == copy["spec"].get(name)
    ] == []
    edits = [case.edit | {"metadata": {"labels": {"edited": "yes"}}} for case in CASES]
    for source, edit in zip(sources, edits, strict=True):
        stage.api.merge_patch(source, edit).expect(200)
    stage.nudge(parent)  # by default, the controller has no permission to watch some of these kinds
    for copy, edit in zip(created, edits, strict=True):
        followed = stage.becomes(copy, lambda live, edit=edit: contains(live, edit))  # type: ignore[misc]
        assert followed["metadata"]["uid"] == copy["metadata"]["uid"]
    stage.ready(parent)


@pytest.mark.soak
def test_a_copied_token_secret_has_no_token_of_its_source(stage: Stage) -> None:
    """Kubernetes issues a token for the ServiceAccount in the namespace of the copy."""
    account = {"kubernetes.io/service-account.name": "default"}
    metadata = {"annotations": account | {"kubernetes.io/service-account.uid": stage.read(_default(stage))["metadata"]["uid"]}}
    source = one("v1", "Secret", metadata=metadata, type="kubernetes.io/service-account-token", data={"token": "c291cmNl"})
    stage.create(within(source, stage.home))
    stage.manager()
    parent, space = copying(stage, named(source))
    stage.ready(parent)
    assert stage.read(within(source, space)).get("data", {}).get("token") != "c291cmNl"


def _default(stage: Stage) -> Manifest:
    return ref("v1", "ServiceAccount", "default", stage.home)


@pytest.mark.soak
def test_a_query_for_a_whole_kind_skips_what_each_namespace_has_already(stage: Stage) -> None:
    """The ServiceAccount `default` would otherwise be a permanent conflict."""
    stage.manager()
    parent, space = copying(stage, {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {}})
    stage.ready(parent)
    assert list(stage.items(parent)) == [f"ServiceAccount {space}/runner"]


@pytest.mark.soak
def test_copies_with_the_fields_of_their_source_are_taken_over(stage: Stage, monkeypatch: pytest.MonkeyPatch) -> None:
    """Earlier versions copied these immutable fields. The copies keep them, and lose only the tracking metadata."""
    tracked = {"annotations": {"argocd.argoproj.io/tracking-id": "web"}}
    sources = [
        one("v1", "Pod", metadata=tracked, spec=SCHEDULED),
        one("v1", "PersistentVolumeClaim", metadata=tracked, spec=CLAIM | {"volumeName": "pv-1"}),
        one("v1", "Service", metadata=tracked, spec={"clusterIP": "None", "ports": PORTS}),
    ]
    for source in sources:
        stage.create(within(source, stage.home))
    with monkeypatch.context() as earlier:
        earlier.setattr(copies, "copy_document", lambda _, copy: Document(_verbatim(copy.manifest, tracked), "copy"))
        manager = stage.manager()
        parent, space = copying(stage, *map(named, sources))
        stage.ready(parent)
        before = [stage.read(within(source, space)) for source in sources]
    manager.restart()
    after = [stage.becomes(copy, lambda live: "argocd.argoproj.io/tracking-id" not in str(live["metadata"])) for copy in before]
    assert [copy["spec"] for copy in after] == [copy["spec"] for copy in before]
    assert stage.nudge(parent)["status"] == "True"


def _verbatim(source: Manifest, metadata: Manifest) -> Manifest:
    return one(source["apiVersion"], source["kind"], metadata=metadata, spec=source["spec"])


@pytest.mark.soak
def test_config_maps_near_the_size_limit_are_copied(stage: Stage) -> None:
    """Each has 900 kB of binary data, and together they exceed what a template may render."""
    data = {"blob": b64encode(bytes(900_000)).decode()}
    sources = [stage.create(config_map(f"big-{number}", namespace=stage.home) | {"binaryData": data}) for number in range(4)]
    stage.manager()
    parent, space = copying(stage, *map(named, sources))
    stage.ready(parent)
    assert [stage.read(within(source, space))["binaryData"] == data for source in sources] == [True] * 4


@pytest.mark.soak
def test_a_target_adds_to_a_copy_that_has_sticky_fields(stage: Stage) -> None:
    claim = one("v1", "PersistentVolumeClaim", spec=CLAIM | {"volumeName": "pv-1"})
    stage.create(within(claim, stage.home))
    stage.manager()
    parent, space = copying(stage, named(claim), targets=[one("v1", "PersistentVolumeClaim", metadata={"labels": APP})])
    stage.ready(parent)
    assert contains(stage.read(within(claim, space)), {"metadata": {"labels": APP}, "spec": CLAIM})
