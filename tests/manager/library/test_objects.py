"""The objects of other clients as owners and targets. Each client is imported by the first test that needs it."""

import re
import subprocess
import sys
import traceback
from collections.abc import Callable
from copy import deepcopy
from datetime import UTC, datetime, timedelta
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from pydantic import BaseModel, ConfigDict, Field, RootModel, SecretBytes, SecretStr, create_model, field_serializer

import copyhold
from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.apimachinery.kinds.types import facts
from copyhold.manager.library.objects import GivenOwner, given_owner, is_object, manifest_of

PLACE = ("groups", 0, "targets", 1)
NOON = datetime(2026, 1, 2, 12, tzinfo=UTC)
BODY = {"metadata": {"name": "a"}, "data": {"api_version": "1", "dryRun": ""}}
CONFIGMAP = {"apiVersion": "v1", "kind": "ConfigMap", **BODY}
DEPLOYMENT = {"selector": {}, "template": {}}
AUTOSCALER = {"maxReplicas": 1, "scaleTargetRef": {"kind": "Deployment", "name": "a"}}
METADATA = {"name": "orders", "namespace": "shop", "uid": "u", "generation": 2, "deletionTimestamp": "2026-01-02T12:00:00Z"}
OWNER = {"apiVersion": "shop.example.com/v1", "kind": "Database", "metadata": METADATA}


class Lazy:
    """A module that is imported at its first use."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, name: str) -> Any:
        if name.startswith(("_", "pytest")):  # pytest inspects each global when it collects
            raise AttributeError(name)
        return getattr(import_module(self._name), name)


client, dynamic, kopf = Lazy("kubernetes.client"), Lazy("kubernetes.dynamic"), Lazy("kopf")
kr8s, async_kr8s = Lazy("kr8s.objects"), Lazy("kr8s.asyncio.objects")
lightkube, generic = Lazy("lightkube.resources.core_v1"), Lazy("lightkube.generic_resource")
lightkube_meta = Lazy("lightkube.models.meta_v1")


class Custom(BaseModel):
    """A user's model of a custom kind."""

    model_config = ConfigDict(arbitrary_types_allowed=True)
    api_version: str = Field("shop.example.com/v1", alias="apiVersion")
    kind: str = "Database"
    metadata: dict[str, Any] = {"name": "a"}
    spec: Any = None


class Login(BaseModel):
    """Has secrets, and serializes one of them by itself."""

    password: SecretStr
    token: SecretStr

    @field_serializer("token", when_used="json")
    def _bearer(self, token: SecretStr) -> str:
        return f"Bearer {token.get_secret_value()}"


class Unaliased(BaseModel):
    """Lacks the alias `apiVersion`."""

    api_version: str = "v1"
    kind: str = "Secret"


class Broken:
    """Its conversion fails with a value in the message."""

    def to_dict(self) -> Manifest:
        raise KeyError("hunter" + str(2))


class Wrapper:
    """Has a conversion method, as the object of any further client."""

    def __init__(self, content: object = None) -> None:
        self._content = content

    def to_dict(self) -> object:
        """The content, or else the object itself, so that the conversion makes no progress."""
        return self._content or self


def listed(item: Manifest) -> Any:
    """A list of the dynamic client, whose item has no apiVersion and kind in the response."""
    body = {key: value for key, value in item.items() if key not in ("apiVersion", "kind")}
    return dynamic.ResourceInstance(None, {"apiVersion": item["apiVersion"], "kind": f"{item['kind']}List", "items": [body]})


def lightkube_database(**fields: Any) -> Any:
    """A generic resource of lightkube."""
    return generic.create_namespaced_resource("shop.example.com", "v1", "Database", "databases")(**fields)


CONFIGMAPS = {
    "model": lambda: client.V1ConfigMap(metadata=client.V1ObjectMeta(name="a"), data=BODY["data"]),
    "subclass": lambda: type("Settings", (client.V1ConfigMap,), {"__module__": __name__})(**BODY),
    "model in dict": lambda: CONFIGMAP | {"metadata": client.V1ObjectMeta(name="a")},
    "dynamic": lambda: dynamic.ResourceInstance(None, CONFIGMAP),
    "dynamic item": lambda: listed(CONFIGMAP).items[0],
    "kr8s": lambda: kr8s.ConfigMap(BODY, api=object()),  # without `api`, it would read a kubeconfig
    "async kr8s": lambda: async_kr8s.ConfigMap(BODY),
    "lightkube": lambda: lightkube.ConfigMap(metadata=lightkube_meta.ObjectMeta(name="a"), data=BODY["data"]),
    "pydantic": lambda: RootModel[Manifest](CONFIGMAP),
    "kopf": lambda: kopf.Body(CONFIGMAP),
}


@pytest.mark.parametrize("make", CONFIGMAPS.values(), ids=CONFIGMAPS)
def test_each_client_gives_the_same_manifest(make: Callable[[], Any]) -> None:
    target = make()
    assert is_object(target)
    assert manifest_of(target, PLACE, "shop") == CONFIGMAP | {"metadata": {"name": "a", "namespace": "shop"}}
    assert manifest_of(target, PLACE, "") == CONFIGMAP


@pytest.mark.parametrize("value", [[CONFIGMAP], (), iter(()), "a", 1, None, Custom, SecretStr("a")])
def test_a_list_a_scalar_or_a_class_is_not_an_object(value: object) -> None:
    assert not is_object(value)


@pytest.mark.parametrize(
    ("make", "expected"),
    [
        (lambda: client.V1NetworkPolicyIngressRule(_from=[client.V1NetworkPolicyPeer()]), {"from": [{}]}),
        (lambda: client.V1ListMeta(_continue="a"), {"continue": "a"}),
        (
            lambda: client.V1JSONSchemaProps(ref="a", schema="b", x_kubernetes_int_or_string=False, default={"a_b": None}),
            {"$ref": "a", "$schema": "b", "x-kubernetes-int-or-string": False, "default": {"a_b": None}},
        ),
        (lambda: client.V1ServiceSpec(external_name="", ports=[]), {"externalName": "", "ports": []}),
        (lambda: client.V1Volume(name="a", empty_dir=client.V1EmptyDirVolumeSource()), {"name": "a", "emptyDir": {}}),
        (lambda: client.V1Volume(name="a", empty_dir={}), {"name": "a", "emptyDir": {}}),
        (
            lambda: client.V1LeaseSpec(renew_time=NOON, lease_transitions=0),
            {"renewTime": "2026-01-02T12:00:00Z", "leaseTransitions": 0},
        ),
        (lambda: [client.V1PersistentVolumeClaim(metadata={"name": "a"})], [{"metadata": {"name": "a"}}]),
        (lambda: lightkube_meta.ListMeta(continue_="a"), {"continue": "a"}),
        (lambda: {"every": RootModel[timedelta](timedelta(days=1))}, {"every": "P1D"}),
        (lambda: {"key": SecretStr("a")}, {"key": "a"}),
        (lambda: Wrapper({"key": SecretStr("a")}), {"key": "a"}),
        (lambda: [Login(password="a", token="b")], [{"password": "a", "token": "Bearer b"}]),
    ],
)
def test_a_nested_model_has_its_json_names_and_values(make: Callable[[], Any], expected: object) -> None:
    outer = {"apiVersion": "shop.example.com/v1", "kind": "Database", "metadata": {"name": "a"}}
    assert manifest_of(outer | {"spec": make()}, PLACE, "") == outer | {"spec": expected}
    assert manifest_of(Custom(spec=make()), PLACE, "") == outer | {"spec": expected}


@pytest.mark.parametrize(
    ("make", "expected"),
    [
        (lambda: client.V1Deployment(spec=DEPLOYMENT), "apps/v1 Deployment"),
        (lambda: client.V1HorizontalPodAutoscaler(spec=AUTOSCALER), "autoscaling/v1 HorizontalPodAutoscaler"),
        (lambda: client.V2HorizontalPodAutoscaler(spec=AUTOSCALER), "autoscaling/v2 HorizontalPodAutoscaler"),
        (lambda: client.CoreV1Event(metadata={}, involved_object={}), "v1 Event"),
        (lambda: client.EventsV1Event(event_time=NOON), "events.k8s.io/v1 Event"),
        (lambda: client.V1Role(api_version=""), "rbac.authorization.k8s.io/v1 Role"),
        (lambda: client.V1Deployment(api_version="apps/v2", spec=DEPLOYMENT), "apps/v2 Deployment"),
        (lambda: client.V1Scale(api_version="a.example.com/v1", kind="Size"), "a.example.com/v1 Size"),
        (lightkube_database, "shop.example.com/v1 Database"),
        (lambda: lightkube_database(apiVersion="shop.example.com/v2"), "shop.example.com/v2 Database"),
        (Custom, "shop.example.com/v1 Database"),
    ],
)
def test_kind_comes_from_the_class_unless_the_object_sets_it(make: Callable[[], Any], expected: str) -> None:
    target = make()
    before = deepcopy(target)
    assert "{apiVersion} {kind}".format_map(manifest_of(target, PLACE, "shop")) == expected
    assert target == before


NOT_STORED = r".*(Review|V1Binding|Scale|TokenRequest|V1Eviction|APIGroupDiscovery)"
NEWER_GROUPS = {
    "certificates.k8s.io": "ClusterTrustBundle PodCertificateRequest",
    "coordination.k8s.io": "LeaseCandidate",
    "internal.apiserver.k8s.io": "StorageVersion",
    "lifecycle.k8s.io": "Eviction EvictionRequest",
    "resource.k8s.io": "DeviceTaintRule ResourcePoolStatusRequest",
    "scheduling.k8s.io": "CompositePodGroup PodGroup Workload",
    "storagemigration.k8s.io": "StorageVersionMigration",
}
"""The kinds of the client that the embedded cluster does not serve."""


@pytest.mark.soak
def test_each_model_of_a_stored_kind_gets_its_group_version_and_kind() -> None:
    """The expected groups are those of a real API server. The other models are bodies of requests, which cannot be applied."""
    known = {(key.split("/")[0], key.split("/")[2]) for key in facts().kinds}
    known |= {(group, kind) for group, kinds in NEWER_GROUPS.items() for kind in kinds.split()}
    models = {name: getattr(client, name) for name in dir(import_module("kubernetes.client.models")) if name[0].isupper()}
    found, unknown = {}, set()
    for name, model in models.items():
        if model.openapi_types.get("metadata") == "V1ObjectMeta" and "kind" in model.openapi_types:
            empty = model.model_construct(**dict.fromkeys(model.model_fields))
            try:
                found[name] = Ref.of(manifest_of(empty, PLACE, "") | {"metadata": {"name": "a"}})
            except copyhold.InvalidInput:
                unknown.add(name)
    assert [name for name, ref in found.items() if (ref.group, ref.kind) not in known] == []
    assert [name for name, ref in found.items() if not name.endswith(ref.version.capitalize() + ref.kind)] == []
    assert len(set(found.values())) == len(found) > 70
    assert [name for name in unknown if not re.fullmatch(NOT_STORED, name)] == []


def test_a_field_that_a_subclass_adds_is_kept() -> None:
    model = create_model("Sealed", __base__=client.V1ConfigMap, key_id=(str, Field("a", serialization_alias="keyID")))
    assert manifest_of(model(**BODY), PLACE, "") == CONFIGMAP | {"keyID": "a"}


def test_a_model_keeps_what_kopf_adopt_adds() -> None:
    model, manifest = CONFIGMAPS["model"](), deepcopy(CONFIGMAP)
    kopf.adopt([model, manifest], owner=kopf.Body(OWNER | {"metadata": METADATA | {"labels": {"a_b": "c"}}}))
    assert manifest_of(model, PLACE, "") == manifest
    assert manifest["metadata"]["ownerReferences"][0]["blockOwnerDeletion"]


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (lambda: client.V1Container(name="hunter2"), ": V1Container is only a part of an object"),
        (lambda: client.V1PodTemplateSpec(), ": V1PodTemplateSpec is only a part of an object"),
        (lambda: client.V1ObjectReference(api_version="v1", kind="Pod"), ": V1ObjectReference is only a part of an object"),
        (lambda: client.V1ConfigMapList(items=[]), ": the target is a list of objects"),
        (lambda: listed(CONFIGMAP), ": the target is a list of objects"),
        (lambda: client.V1Scale(), ": the API group of V1Scale is unknown: set api_version and kind"),
        (lambda: client.V1Secret(string_data={"a": "hunter2"}).to_dict(), "pass the model itself"),
        (Unaliased, "the alias apiVersion"),
        (lambda: dynamic.ResourceField({"metadata": {"name": "hunter2"}}), ": this ResourceField has no apiVersion or no kind"),
        (lambda: RootModel[str]("hunter2"), ": the target has the type RootModel[str]"),
        (Broken, ": the conversion of this Broken raised KeyError"),
        (lambda: {"spec": [Broken()]}, ".spec[0]: the conversion of this Broken raised KeyError"),
        (lambda: Custom(spec=[b"hunter2\xff"]), ": the conversion of this Custom raised"),
        (lambda: Custom(spec={"a": SecretBytes(b"hunter2")}), ".spec.a: this value of type bytes cannot be sent"),
        (lambda: {"spec": Wrapper()}, ".spec: this value of type Wrapper cannot be sent"),
    ],
)
def test_invalid_target_is_named_by_its_position_and_without_its_values(make: Callable[[], Any], says: str) -> None:
    target = make()
    with pytest.raises(copyhold.InvalidInput, match=r"^groups\[0\]\.targets\[1\]") as raised:
        manifest_of(target, PLACE, "")
    assert says in str(raised.value)
    assert "hunter2" not in "".join(traceback.format_exception(raised.value))


OWNERS = {
    "model in dict": lambda: OWNER | {"metadata": client.V1ObjectMeta.from_dict(METADATA)},
    "dynamic": lambda: dynamic.ResourceInstance(None, OWNER),
    "dynamic item": lambda: listed(OWNER).items[0],
    "kr8s": lambda: async_kr8s.new_class("Database", "shop.example.com/v1")({"metadata": METADATA}),
    "lightkube": lambda: lightkube_database(metadata=lightkube_meta.ObjectMeta.from_dict(METADATA)),
    "pydantic": lambda: Custom(metadata=METADATA),
    "kopf": lambda: kopf.Body(OWNER | {"spec": b"is not read"}),
}


@pytest.mark.parametrize("make", OWNERS.values(), ids=OWNERS)
def test_each_client_gives_the_same_owner(make: Callable[[], Any]) -> None:
    assert given_owner(make()) == GivenOwner(Ref.of(OWNER), "u", 2, deleting=True, orphaning=False)


@pytest.mark.parametrize(
    ("make", "error", "says"),
    [
        (CONFIGMAPS["model"], copyhold.InvalidOwner, "a built-in kind cannot store the inventory"),
        (lambda: CONFIGMAPS["model"]().to_dict(), copyhold.InvalidInput, "^owner: .* pass the model itself"),
        (Broken, copyhold.InvalidInput, "^owner: the conversion of this Broken raised KeyError"),
    ],
)
def test_invalid_model_is_refused_as_an_owner(make: Callable[[], Any], error: type[Exception], says: str) -> None:
    with pytest.raises(error, match=says):
        given_owner(make())


@pytest.mark.soak
def test_a_conversion_imports_no_client() -> None:
    """The API classes of the official client take seconds to import."""
    code = """
import sys
from copyhold.manager.library.objects import manifest_of
manifest_of({"kind": "Secret"}, (), "")
assert not {"kubernetes", "kr8s", "lightkube"} & set(sys.modules)
from kubernetes.client import V1Secret
before = set(sys.modules)
assert manifest_of(V1Secret(), (), "")["apiVersion"] == "v1"
assert [name for name in set(sys.modules) - before if name.startswith("kubernetes")] == []
"""
    subprocess.run([sys.executable, "-c", code], check=True)


PROGRAM = """
from collections.abc import Sequence
import kopf, kr8s.asyncio.objects, kr8s.objects, pydantic
from kubernetes.client import V1ConfigMap, V1Secret
from kubernetes.dynamic.resource import ResourceField, ResourceInstance
from lightkube.generic_resource import GenericNamespacedResource
from lightkube.resources.core_v1 import ConfigMap, Namespace, Secret
from copyhold.manager.library.objects import KubernetesObject

def apply(targets: Sequence[KubernetesObject]) -> None: ...

def main(body: kopf.Body, model: pydantic.BaseModel, instance: ResourceInstance, item: ResourceField) -> None:
    mixed: list[KubernetesObject] = [{"a": 1}, body, model, instance, item, V1Secret(), Secret(), GenericNamespacedResource()]
    official = [V1ConfigMap(), V1Secret()]
    light = [ConfigMap(), Secret(), Namespace()]
    either = [kr8s.objects.ConfigMap("a"), kr8s.asyncio.objects.Secret("a")]
    apply(mixed)
    apply(official)
    apply(light)
    apply(either)
    apply(["a"])  # type: ignore[list-item]
    apply([1])  # type: ignore[list-item]
"""


@pytest.mark.soak
def test_the_type_of_an_object_accepts_each_client_and_no_scalar(tmp_path: Path) -> None:
    """`mypy --strict` also reports an unused `type: ignore`, which checks the rejected types."""
    command = [sys.executable, "-m", "mypy", "--strict", "--config-file=", "--cache-dir", str(tmp_path), "-c", PROGRAM]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
