"""What a takeover removes from an object, and from the entries of other field managers."""

import pytest

from policy.ssa.take_over import ending_claims, remnants
from tests.support.api import ref
from tests.support.build import MANAGER, entry

KYVERNO = "generate.kyverno.io/policy-name"
ALLOWED = "reflector.v1.k8s.emberstack.com/reflection-allowed"
MANAGED_BY = "app.kubernetes.io/managed-by"
WANTED = ref("v1", "Secret", "x") | {"data": {"a": ""}}


def found(*entries, **metadata):
    """The metadata of a live object."""
    return {"metadata": {"resourceVersion": "1", "managedFields": list(entries), **metadata}}


def written(label, *keys, manager="tool"):
    """The entry of a tool that has written this label and these keys."""
    fields = {"f:metadata": {"f:labels": {f"f:{label}": {}}}, "f:data": {".": {}} | {f"f:{key}": {} for key in keys}}
    return entry(manager, fields, operation="Apply" if manager == MANAGER else "Update")


@pytest.mark.parametrize(
    ("label", "manager", "wanted", "removed"),
    [
        pytest.param(KYVERNO, "tool", WANTED, [KYVERNO, "old"], id="a replicated key"),
        pytest.param(KYVERNO, "tool", ref("v1", "Secret", "x"), [KYVERNO], id="a manifest without data"),
        pytest.param(MANAGED_BY, "tool", WANTED, [MANAGED_BY], id="a key that Helm has generated"),
        pytest.param(MANAGED_BY, "tool", WANTED | {"metadata": {"labels": {MANAGED_BY: "x"}}}, [], id="a rendered label"),
        pytest.param(MANAGED_BY, MANAGER, WANTED, [], id="a label of a parent"),
        pytest.param(ALLOWED, "tool", WANTED, [], id="a source of the tool"),
    ],
)
def test_only_metadata_and_copied_data_of_the_old_tool_are_removed(label, manager, wanted, removed):
    live = found(written(label, "a", "old", manager=manager), labels={label: "x"})
    assert [path[-1] for path in remnants(live, wanted)] == removed


@pytest.mark.parametrize(("kind", "removed"), [("Secret", [("metadata", "ownerReferences")]), ("Namespace", [])])
def test_a_namespace_keeps_its_owners(kind, removed):
    """One of the owners may be its Capsule Tenant."""
    assert remnants(found(ownerReferences=[{"uid": "1"}]), ref("v1", kind, "x")) == removed


def test_other_managers_lose_only_the_applied_fields():
    applied = {"f:spec": {"f:replicas": {}, "f:list": {'k:{"name":"a"}': {".": {}, "f:name": {}}}}}
    shared = {"f:spec": {"f:paused": {}, "f:list": {".": {}, 'k:{"name":"a"}': {".": {}, "f:name": {}, "f:default": {}}}}}
    kept = [entry(MANAGER, applied), entry(f"{MANAGER}-2", applied), entry("hpa", applied, subresource="scale")]
    live = found(*kept, entry("helm", shared, operation="Update"), entry("flux", applied))
    _, patch = ending_claims(live, MANAGER, WANTED)
    left = {"f:spec": {"f:paused": {}, "f:list": {".": {}, 'k:{"name":"a"}': {"f:default": {}}}}}
    assert patch["value"] == [*kept, entry("helm", left, operation="Update")]
    assert ending_claims(found(*patch["value"]), MANAGER, WANTED) == []
