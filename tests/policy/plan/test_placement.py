"""The allowed namespace of a document, and the errors for invalid documents."""

import base64
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Policy, ScopeKind, WriteOptions
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.render.documents import check_document
from copyhold.policy.render.placement import NEEDED_VERBS, KindInfo, Place, place
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import Unit

SOURCE = "spec.resources[0].targets[1]"
CONFIG_MAPS = KindInfo("configmaps", True, NEEDED_VERBS | {"list", "watch"})
ROLES = KindInfo("clusterroles", False, NEEDED_VERBS)
NO_STRING = "is missing or not a string: every target needs one"
UNIT = Unit("solar-dev", "solar", "solar-dev")


def placed(manifest: Manifest, served: KindInfo, spot: Place) -> Desired:
    """Validate a document, and assign its namespace."""
    return place(check_document(manifest, spot.source), manifest, served, spot)


def document(kind: str = "ConfigMap", *, namespace: str | None = None, **fields: Any) -> Manifest:
    """A rendered document of this kind."""
    metadata: Manifest = {"name": "settings"} | ({} if namespace is None else {"namespace": namespace})
    api = "v1" if kind == "ConfigMap" else "rbac.authorization.k8s.io/v1"
    return {"apiVersion": api, "kind": kind, "metadata": metadata, **fields}


def where(scope: ScopeKind = ScopeKind.NAMESPACE, *, namespaced: bool = False, unit: Unit = UNIT, **rest: Any) -> Place:
    """A place for documents."""
    about: dict[str, Any] = {"account": "platform/distributor", "policy": Policy(), "source": SOURCE, **rest}
    return Place(unit, scope, namespaced, **about)


@pytest.mark.parametrize("value", [["a"], {"a": "b"}, True, 1], ids=str)
def test_non_string_in_string_data_is_a_spec_error(value: Any) -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "settings"}, "stringData": {"key": value, "none": None}}
    with pytest.raises(Invalid, match=r"stringData has a value that is not a string: quote it$"):
        placed(secret, KindInfo("secrets", True, NEEDED_VERBS), where())


@pytest.mark.parametrize(
    ("manifest", "served", "spot", "namespace"),
    [
        pytest.param(document(), CONFIG_MAPS, where(), "solar-dev", id="the namespace is omitted"),
        pytest.param(document(namespace="solar-dev"), CONFIG_MAPS, where(), "solar-dev", id="the namespace is set"),
        pytest.param(document(namespace=""), CONFIG_MAPS, where(), "solar-dev", id="an empty namespace counts as omitted"),
        pytest.param(document(), CONFIG_MAPS, where(ScopeKind.ALL_NAMESPACES), "solar-dev", id="all namespaces"),
        pytest.param(document(namespace="a"), CONFIG_MAPS, where(ScopeKind.TENANT, unit=Unit("solar")), "a", id="tenant"),
        pytest.param(document(namespace="a"), CONFIG_MAPS, where(ScopeKind.NONE, unit=Unit("")), "a", id="once"),
        pytest.param(
            document(namespace="a"),
            CONFIG_MAPS,
            where(ScopeKind.ALL_NAMESPACES, elsewhere=True),
            "a",
            id="another namespace, if allowed",
        ),
        pytest.param(
            document(),
            CONFIG_MAPS,
            where(ScopeKind.ALL_NAMESPACES, elsewhere=True),
            "solar-dev",
            id="omitted, with other namespaces allowed",
        ),
        pytest.param(
            document("ClusterRole"),
            ROLES,
            where(ScopeKind.ALL_NAMESPACES, namespaced=True, is_permit_or_instance=True),
            "",
            id="a cluster-scoped kind of a Template",
        ),
        pytest.param(document("ClusterRole"), ROLES, where(), "", id="a cluster-scoped kind"),
        pytest.param(
            document("ClusterRole", namespace="x"), ROLES, where(), "", id="a cluster-scoped kind ignores the namespace"
        ),
    ],
)
def test_reference_and_payload_get_the_same_namespace(manifest: Manifest, served: KindInfo, spot: Place, namespace: str) -> None:
    desired = placed(manifest, served, spot)
    assert desired.ref.namespace == namespace
    assert desired.manifest["metadata"].get("namespace", "") == namespace
    assert desired.cluster_scoped is not served.namespaced


def test_placed_document_has_its_unit_resource_and_source() -> None:
    desired = placed(document(status={}, data={"a": None}), CONFIG_MAPS, where())
    assert (desired.resource, desired.unit, desired.tenant, desired.sources) == ("configmaps", "solar-dev", "solar", (SOURCE,))
    assert desired.manifest == document(namespace="solar-dev", data={})


@pytest.mark.parametrize(
    ("manifest", "served", "spot", "reason", "message"),
    [
        pytest.param(
            document(namespace="lunar-dev"),
            CONFIG_MAPS,
            where(),
            Reason.FOREIGN_NAMESPACE,
            "v1/ConfigMap settings: metadata.namespace is lunar-dev, but the target is rendered for namespace solar-dev: "
            "remove it, or to write to another namespace, add "
            "`forEach: {apiVersion: v1, kind: Namespace, name: '{{ namespace.metadata.name }}'}` to the group",
            id="another namespace",
        ),
        pytest.param(
            document(namespace="kube-system"),
            CONFIG_MAPS,
            where(ScopeKind.ALL_NAMESPACES),
            Reason.FOREIGN_NAMESPACE,
            "v1/ConfigMap settings: metadata.namespace is kube-system, but the target is rendered for namespace solar-dev: "
            "remove it, or to write to another namespace, add "
            "`forEach: {apiVersion: v1, kind: Namespace, name: '{{ namespace.metadata.name }}'}` to the group",
            id="another namespace, all namespaces",
        ),
        pytest.param(
            document("ClusterRole"),
            ROLES,
            where(namespaced=True),
            Reason.CLUSTER_SCOPED,
            "rbac.authorization.k8s.io/v1/ClusterRole settings: cluster-scoped kind rbac.authorization.k8s.io/v1/ClusterRole "
            "is not allowed in a TenantResource: ask an administrator to use a GlobalTenantResource",
            id="a cluster-scoped kind from a tenant",
        ),
        pytest.param(
            document("ClusterRole", namespace="solar-dev"),
            ROLES,
            where(namespaced=True),
            Reason.CLUSTER_SCOPED,
            "rbac.authorization.k8s.io/v1/ClusterRole settings: cluster-scoped kind rbac.authorization.k8s.io/v1/ClusterRole "
            "is not allowed in a TenantResource: ask an administrator to use a GlobalTenantResource",
            id="with a namespace on it",
        ),
        pytest.param(
            document(),
            CONFIG_MAPS,
            where(ScopeKind.TENANT),
            Reason.INVALID,
            "v1/ConfigMap settings: metadata.namespace is missing: set it, because scope Tenant has no default namespace",
            id="no namespace, tenant",
        ),
        pytest.param(
            document(),
            CONFIG_MAPS,
            where(ScopeKind.NONE),
            Reason.INVALID,
            "v1/ConfigMap settings: metadata.namespace is missing: set it, because scope None has no default namespace",
            id="no namespace, once",
        ),
        pytest.param(
            document(),
            KindInfo("tokenreviews", True, frozenset({"create"})),
            where(),
            Reason.INVALID,
            "v1/ConfigMap settings: the kind does not support delete, get, patch, so it cannot be managed",
            id="a kind without the verbs",
        ),
    ],
)
def test_document_in_a_forbidden_namespace_is_a_spec_error(
    manifest: Manifest, served: KindInfo, spot: Place, reason: Reason, message: str
) -> None:
    with pytest.raises(Invalid) as mistake:
        placed(manifest, served, spot)
    assert (mistake.value.reason, str(mistake.value)) == (reason, f"{SOURCE}: {message}")


def test_kind_of_a_terminating_crd_is_not_a_spec_error() -> None:
    """Discovery lists such a kind without its write verbs."""
    going = KindInfo("widgets", True, frozenset({"delete", "deletecollection", "get", "list", "watch"}))
    with pytest.raises(Blocked) as found:
        placed(document(), going, where())
    assert found.value.reason == Reason.KIND_UNKNOWN
    assert "the CustomResourceDefinition is being deleted: install it again afterwards" in str(found.value)


@pytest.mark.parametrize(
    ("manifest", "message"),
    [
        ({}, "apiVersion is missing or not a string: every target needs one"),
        (
            {"apiVersion": 1, "kind": "A", "metadata": {"name": "a"}},
            "apiVersion is missing or not a string: every target needs one",
        ),
        ({"apiVersion": "v1", "kind": "", "metadata": {"name": "a"}}, "kind is missing or not a string: every target needs one"),
        ({"apiVersion": "v1", "kind": "A"}, "v1/A: metadata is missing: set metadata.name"),
        ({"apiVersion": "v1", "kind": "A", "metadata": []}, "v1/A: metadata is missing: set metadata.name"),
        (
            {"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "generateName": "a-"}},
            "v1/A: metadata.generateName is not supported: set metadata.name",
        ),
        ({"apiVersion": "v1", "kind": "A", "metadata": {"name": 7}}, "v1/A: metadata.name is not a string: quote it"),
        (
            {"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "namespace": 7}},
            "v1/A: metadata.namespace is not a string: quote it",
        ),
        ({"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "labels": ["x"]}}, "v1/A: metadata.labels is not a map"),
        (
            {"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "annotations": "x"}},
            "v1/A: metadata.annotations is not a map",
        ),
        (
            {"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "ownerReferences": {"uid": "x"}}},
            "v1/A: metadata.ownerReferences is not a list of maps",
        ),
        (
            {"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "ownerReferences": ["x"]}},
            "v1/A: metadata.ownerReferences is not a list of maps",
        ),
        (
            {"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "finalizers": "x"}},
            "v1/A: metadata.finalizers is not a list of strings",
        ),
        ({"apiVersion": "v1", "kind": "A", "metadata": {"name": ""}}, "v1/A: metadata.name is missing"),
        ({"apiVersion": "v1", "kind": "A", "metadata": {"name": None}}, "v1/A: metadata.name is missing"),
    ],
)
def test_document_without_an_identity_is_a_spec_error(manifest: Manifest, message: str) -> None:
    with pytest.raises(Invalid) as mistake:
        check_document(manifest, SOURCE)
    assert str(mistake.value) == f"{SOURCE}: {message}"


@pytest.mark.parametrize("value", ["wax", "d2F4=", "d2F4IQ", "d2F4IQ==d2F4", "d2_4", "é", "d2F4 "])
@pytest.mark.parametrize(
    ("kind", "field", "remedy"),
    [("Secret", "data", "stringData"), ("ConfigMap", "binaryData", "data")],
)
def test_undecodable_value_is_a_spec_error(kind: str, field: str, remedy: str, value: str) -> None:
    """The server would respond with 500, which would be retried forever."""
    manifest = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "a"}, field: {"fine": "", "wrong": value}}
    with pytest.raises(Invalid) as mistake:
        check_document(manifest, SOURCE)
    said = f"{field} has a value that is not base64: encode it, or move it to {remedy}"
    assert str(mistake.value) == f"{SOURCE}: v1/{kind}: {said}"


@given(st.binary(max_size=200), st.sampled_from(["\n", "\r\n", ""]))
def test_valid_base64_is_accepted(value: bytes, end: str) -> None:
    encoded = base64.encodebytes(value).decode().replace("\n", end)
    check_document({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "data": {"key": encoded}}, SOURCE)
    check_document({"apiVersion": "x/v1", "kind": "Secret", "metadata": {"name": "a"}, "data": {"key": "wax"}}, SOURCE)


def test_identity_is_read_from_the_document() -> None:
    manifest = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": None, "labels": None}}
    assert check_document(manifest, SOURCE) == Ref("apps", "v1", "Deployment", "", "web")


def _digest(**changes: Any) -> str:
    desired: Desired = placed(document(data=changes.pop("data", {"a": "1"})), CONFIG_MAPS, where(**changes))
    return desired.digest


@pytest.mark.parametrize(
    ("changes", "same", "reason"),
    [
        pytest.param({}, True, "the same document, placed again", id="nothing"),
        pytest.param({"source": "elsewhere"}, True, "the position in the spec is not in the payload", id="source"),
        pytest.param({"policy": Policy(force=True)}, True, "force does not change the payload", id="force"),
        pytest.param({"policy": Policy(condition="true")}, True, "a condition does not change the payload", id="condition"),
        pytest.param({"data": {"a": "1", "b": None}}, True, "null values are dropped", id="null"),
        pytest.param({"data": {"a": "2"}}, False, "the content changed", id="content"),
        pytest.param({"policy": Policy(protect=False)}, False, "protection is a label on the target", id="protection"),
        pytest.param({"account": "platform/other"}, False, "an annotation records the ServiceAccount", id="account"),
        pytest.param({"unit": Unit("solar-prod", "solar", "solar-prod")}, False, "another namespace", id="namespace"),
        pytest.param(
            {"write_options": WriteOptions(repair=False, take=True)}, True, "drift options do not change the payload", id="repair"
        ),
        pytest.param({"write_options": WriteOptions(retain=True)}, True, "without nulls it is the same manifest", id="retain"),
        pytest.param(
            {"write_options": WriteOptions(retain=True), "data": {"a": "1", "b": None}},
            False,
            "a null value removes a field",
            id="a null with retain",
        ),
        pytest.param({"write_options": WriteOptions(salt="2/1")}, False, "the Template was edited", id="salt"),
        pytest.param({"write_options": WriteOptions(owner={"uid": "x"})}, False, "another owner", id="owner"),
        pytest.param({"write_options": WriteOptions(ignore=("spec.replicas",))}, False, "the ignored paths changed", id="ignore"),
    ],
)
def test_digest_changes_with_the_payload(changes: dict[str, Any], same: bool, reason: str) -> None:
    assert (_digest(**changes) == _digest()) is same, reason
