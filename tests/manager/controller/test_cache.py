"""The controller's cache computes tenancy once per change, and parses a spec once per generation."""

from typing import Any

import pytest

from copyhold.apis.kind import EVERY, Kind, Parent, find, parents
from copyhold.apis.meta import TENANT_LABEL, Key, Manifest
from copyhold.apis.stakater import LEGACY, V1, V2
from copyhold.manager.controller.cache import Cache, is_ready, visible_change
from tests.support.build import parent

READY = {"observedGeneration": 1, "conditions": [{"type": "Ready", "status": "True"}]}


def tenant(name: str = "solar", generation: int = 1, **spec: Any) -> Manifest:
    """A Tenant as the server stores it."""
    return {
        "apiVersion": "copyhold.dev/v1alpha1",
        "kind": "Tenant",
        "metadata": {"name": name, "uid": f"uid-{name}", "generation": generation, "creationTimestamp": "2026-01-01T00:00:00Z"},
        "spec": spec,
    }


def space(name: str, **labels: str) -> Manifest:
    return {"metadata": {"name": name, "labels": labels}}


def state(*parents: Parent, tenants: list[Manifest] | None = None, namespaces: list[Manifest] | None = None) -> Cache:
    """A cache with these objects."""
    return Cache(
        parents={one.uid: one for one in parents},
        tenants={one["metadata"]["name"]: one for one in tenants or []},
        namespaces={one["metadata"]["name"]: one for one in namespaces or []},
    )


# Tenants.


def test_tenant_selects_the_label_with_its_name_by_default() -> None:
    seen = state(
        tenants=[tenant("solar"), tenant("lunar", namespaceSelector={"matchLabels": {"env": "moon"}})],
        namespaces=[space("a", **{TENANT_LABEL: "solar"}), space("b", env="moon"), space("c")],
    )
    assert seen.tenancy.owner == {"a": "solar", "b": "lunar"}


def test_tenancy_is_computed_once_per_change() -> None:
    seen = state(tenants=[tenant()], namespaces=[space("a", **{TENANT_LABEL: "solar"})])
    first = seen.tenancy
    assert seen.tenancy is first
    seen.namespaces["b"] = space("b", **{TENANT_LABEL: "solar"})
    seen.reset_tenancy_index()
    assert seen.tenancy.members("solar") == ("a", "b")


def test_edited_selector_takes_effect() -> None:
    seen = state(tenants=[tenant()], namespaces=[space("a", **{TENANT_LABEL: "solar"}), space("b", env="sun")])
    assert seen.tenancy.owner == {"a": "solar"}
    seen.tenants["solar"] = tenant(generation=2, namespaceSelector={"matchLabels": {"env": "sun"}})
    seen.reset_tenancy_index()
    assert seen.tenancy.owner == {"b": "solar"}


def test_recreated_tenant_is_parsed_again() -> None:
    seen = state(tenants=[tenant()], namespaces=[space("a", env="sun")])
    assert seen.tenancy.owner == {}
    again = tenant(namespaceSelector={"matchLabels": {"env": "sun"}})
    again["metadata"]["uid"] = "uid-again"
    seen.tenants["solar"] = again
    seen.reset_tenancy_index()
    assert seen.tenancy.owner == {"a": "solar"}


def test_invalid_tenant_selects_nothing_and_affects_no_other_tenant() -> None:
    seen = state(
        tenants=[tenant("bad", namespaceSelector={}), tenant("solar")], namespaces=[space("a", **{TENANT_LABEL: "solar"})]
    )
    assert seen.tenancy.owner == {"a": "solar"}
    assert set(seen.tenancy.tenants) == {"solar"}


# Parents.


def test_an_intent_is_parsed_once_per_generation() -> None:
    seen = state()
    first = seen.intent(parent())
    assert first is not None
    assert seen.intent(parent(status=READY, resourceVersion="2")) is first
    after = seen.intent(parent(generation=2, spec={"resyncPeriod": "1h"}))
    assert after is not None
    assert after.resync == 3600


def test_an_invalid_parent_has_no_intent_until_it_is_edited() -> None:
    seen = state()
    assert seen.intent(parent(spec={"resources": []})) is None
    assert seen.intent(parent(spec={"resources": []})) is None
    assert seen.intent(parent(generation=2)) is not None


@pytest.mark.parametrize(
    ("group", "kind", "spec"),
    [
        pytest.param(V1, "ClusterTemplateInstance", {"template": "app", "selector": {"matchLabels": {"-": ""}}}, id="v1"),
        pytest.param(LEGACY, "TemplateGroupInstance", {"template": "app", "selector": {"matchLabels": {"-": ""}}}, id="legacy"),
        pytest.param(V2, "TemplateInstance", {"templateRef": {"name": "app"}, "parameters": [{"name": "x"}]}, id="v2"),
    ],
)
def test_instance_with_an_invalid_spec_still_refers_to_its_template(group: str, kind: str, spec: Manifest) -> None:
    """The Template must stay, because the next edit may make the instance valid again."""
    found = find(group, kind)
    assert found is not None
    namespace = {"namespace": "team"} if found.namespaced else {}
    wrong = Parent(found, {"metadata": {"name": "x", "uid": "u", "generation": 1, **namespace}, "spec": spec})
    seen = state(wrong)
    assert seen.intent(wrong) is None
    assert list(seen.instances_of(Key(group, "Template", namespace.get("namespace", ""), "app"))) == [wrong]


@pytest.mark.parametrize("kind", parents(EVERY), ids=str)
def test_parent_without_a_template_reference_uses_no_template(kind: Kind) -> None:
    for spec in ({}, None, "text", {"template": ["app"], "templateRef": {"name": {"app": 1}}}, {"templateRef": "app"}):
        assert state().templates_of(Parent(kind, {"metadata": {"name": "x", "namespace": "team"}, "spec": spec})) == frozenset()


def test_deleted_parent_is_removed_from_the_cache() -> None:
    one = parent()
    seen = state(one)
    seen.intent(one)
    seen.forget(one.uid)
    seen.forget(one.uid)
    assert seen.parents == {}


def test_siblings_are_of_one_kind_and_namespace() -> None:
    kind = "TenantResource"
    mine = parent("a", kind=kind, namespace="x", uid="1")
    near = parent("b", kind=kind, namespace="x", uid="2")
    seen = state(mine, near, parent("c", kind=kind, namespace="y", uid="3"), parent("d", uid="4"))
    assert list(seen.siblings(mine)) == [mine, near]


def test_dependency_graph_includes_the_readiness_of_each_parent() -> None:
    first = parent("a", uid="1", spec={"dependsOn": [{"name": "b"}, {"name": "c"}]})
    seen = state(first, parent("b", uid="2", status=READY), parent("c", uid="3", spec={"resources": []}))
    assert seen.dependencies(first) == ({"a": ("b", "c"), "b": (), "c": ()}, {"a": False, "b": True, "c": False})


@pytest.mark.parametrize(
    ("of", "ready", "reason"),
    [
        pytest.param(parent(status=READY), True, "Ready is True for this generation", id="ready"),
        pytest.param(parent(generation=2, status=READY), False, "Ready is True for an older generation", id="old"),
        pytest.param(parent(), False, "the parent has no status", id="new"),
        pytest.param(parent(status={"observedGeneration": 1}), False, "the status has no Ready condition", id="no conditions"),
        pytest.param(
            parent(status={"observedGeneration": 1, "conditions": [{"type": "Ready", "status": "Unknown"}]}),
            False,
            "the parent is still reconciling",
            id="working",
        ),
        pytest.param(
            parent(status={"observedGeneration": 1, "conditions": [{"type": "Cordoned", "status": "True"}]}),
            False,
            "the condition is not Ready",
            id="another condition",
        ),
        pytest.param(parent(status=READY, deletionTimestamp="x"), False, "the parent is being deleted", id="deleting"),
    ],
)
def test_parent_is_ready_only_for_its_current_generation(of: Parent, ready: bool, reason: str) -> None:
    assert is_ready(of) is ready, reason


@pytest.mark.parametrize(
    ("before", "after", "visible"),
    [
        pytest.param(None, parent(), True, id="new"),
        pytest.param(parent(), parent(), False, id="unchanged"),
        pytest.param(parent(), parent(generation=2), True, id="the spec"),
        pytest.param(parent(), parent(annotations={"copyhold.dev/confirm-prune": "x"}), True, id="an annotation"),
        pytest.param(parent(), parent(labels={"a": "b"}), True, id="a label, which templates can read"),
        pytest.param(parent(), parent(deletionTimestamp="x"), True, id="a deletion"),
        pytest.param(parent(), parent(status=READY, resourceVersion="2"), False, id="Copyhold's status"),
        pytest.param(parent(), parent(finalizers=["copyhold.dev/cleanup"]), False, id="Copyhold's finalizer"),
    ],
)
def test_only_changes_that_a_reconcile_reads_are_visible(before: Parent | None, after: Parent, visible: bool) -> None:
    assert visible_change(before, after) is visible
