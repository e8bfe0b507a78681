"""Which parents and units each event queues."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis import capsule
from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import FINALIZER, Key, Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.stakater import V1, V2
from copyhold.manager.controller.triggers import namespace_of
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.tenancy import TenantSource, as_member
from tests.support.build import FIELDS, OTHER, hold, live, parent, record, want
from tests.support.manager.triggers import ALL, EVERY, GOLD, READY, local, scene, selecting, space, tenant

MADE = "2026-01-01T00:00:00Z"

Changes = dict[str, Manifest | None]
"""The new objects by name. None means deleted."""


# Namespaces and tenants.

PLACES = [
    pytest.param(
        {"spaces": {"solar-new": space("solar-new", "solar")}},
        {"every": {"solar-new"}, "gold": {"solar-new"}, "spaces": {"solar-new"}, "sun": {"solar-new"}},
        "a new namespace triggers a reconcile of only that namespace",
        id="a namespace joins",
    ),
    pytest.param(
        {"spaces": {"stray": space("stray")}},
        {"spaces": {"stray"}},
        "it belongs to no tenant",
        id="a namespace without a Tenant",
    ),
    pytest.param({"spaces": {"kube-new": space("kube-new", "solar")}}, {}, "no parent selects it", id="a system namespace"),
    pytest.param(
        {"spaces": {"copyhold-system": space("copyhold-system", "solar")}}, {}, "no parent selects it", id="Copyhold's namespace"
    ),
    pytest.param(
        {"spaces": {"free": space("free", "lunar")}},
        {"every": {"free"}, "spaces": {"free"}, "moon": {"free"}},
        "a label moved it to the tenant lunar",
        id="a namespace is assigned to a tenant",
    ),
    pytest.param(
        {"spaces": {"solar-prod": space("solar-prod", "solar", annotations={"a": "b"})}},
        {"every": {"solar-prod"}, "gold": {"solar-prod"}, "spaces": {"solar-prod"}, "sun": {"solar-prod"}},
        "templates can read its metadata",
        id="a namespace is edited",
    ),
    pytest.param(
        {"spaces": {"solar-dev": space("solar-dev", "solar", annotations={"a": "b"})}},
        {"every": {"solar-dev"}, "gold": {"solar-dev"}, "spaces": {"solar-dev"}, "sun": {ALL}},
        "the namespace contains a parent and determines the tenant of that parent",
        id="the namespace of a TenantResource is edited",
    ),
    pytest.param(
        {"tenants": {"solar": tenant("solar", plan="gold", stage="two")}},
        {"every": {ALL}, "gold": {ALL}, "tenants": {ALL}, "spaces": {ALL}, "sun": {ALL}},
        "the templates of all its namespaces can read it",
        id="a tenant is edited",
    ),
    pytest.param(
        {"tenants": {"lunar": tenant("lunar", plan="silver", stage="two")}},
        {"every": {ALL}, "tenants": {ALL}, "spaces": {ALL}, "moon": {ALL}},
        "parents that select other tenants are not reconciled",
        id="an unselected tenant is edited",
    ),
    pytest.param(
        {"tenants": {"lunar": tenant("lunar", plan="gold")}},
        {"every": {ALL}, "gold": {ALL}, "tenants": {ALL}, "spaces": {ALL}, "moon": {ALL}},
        "it is selected from now on",
        id="a tenant becomes selected",
    ),
]


@pytest.mark.parametrize(("change", "expected", "reason"), PLACES)
async def test_change_of_namespaces_or_tenants_queues_the_affected_parents(
    change: dict[str, Any], expected: dict[str, set[str]], reason: str
) -> None:
    there = scene(*EVERY)
    there.places(**change)
    assert await there.woken() == expected, reason


def instance(name: str, kind: str, group: str = V1, **spec: Any) -> Parent:
    """An instance of a Template, with its name as UID. A namespaced one is in `solar-dev`."""
    found = find(group, kind)
    assert found is not None
    metadata = {"name": name, "uid": name, "generation": 1, **({"namespace": "solar-dev"} if found.namespaced else {})}
    return Parent(found, {"apiVersion": found.api_version, "kind": kind, "metadata": metadata, "spec": spec})


INSTANCES = (
    instance("here", "TemplateInstance", template="app"),
    instance("two", "TemplateInstance", V2, templateRef={"name": "app", "namespace": "free"}),
    instance("all", "ClusterTemplateInstance", template="app", selector={}),
    instance("some", "ClusterTemplateInstance", template="app", selector={"matchLabels": {"kind": "build"}}),
    instance("none", "ClusterTemplateInstance", template="app"),
)


@pytest.mark.parametrize(
    ("spaces", "expected"),
    [
        pytest.param({"free": space("free")}, {"all": {"free"}}, id="a namespace"),
        pytest.param(
            {"free": {"metadata": {"name": "free", "labels": {"kind": "build"}}}},
            {"all": {"free"}, "some": {"free"}},
            id="a namespace that matches the selector",
        ),
        pytest.param(
            {"solar-dev": space("solar-dev", "solar", annotations={"a": "b"})},
            {"here": {ALL}, "two": {ALL}, "all": {"solar-dev"}},
            id="the namespace of an instance",
        ),
        pytest.param({"kube-system": space("kube-system")}, {}, id="a system namespace"),
    ],
)
async def test_namespace_change_queues_the_instances_that_render_there(
    spaces: dict[str, Manifest | None], expected: dict[str, set[str]]
) -> None:
    there = scene(*INSTANCES)
    there.places(spaces=spaces)
    assert await there.woken() == expected


async def test_leaving_namespace_queues_only_its_unit() -> None:
    there = scene(*EVERY)
    for one in EVERY:
        there.parent_state(
            one,
            record(want(namespace="solar-prod", unit="solar-prod")),
            units=frozenset({"solar-dev", "solar-prod"}),
            reconciled_generation=1,
            wanted=frozenset({want(namespace="solar-prod").key}),
        )
    there.places(spaces={"solar-prod": space("solar-prod")})
    woken = await there.woken()
    assert woken == {one.uid: {"solar-prod"} for one in EVERY}


async def test_deleted_namespace_queues_the_parents_with_targets_there() -> None:
    of = selecting("tenants", scope="Tenant")
    there = scene(of)
    there.parent_state(of, record(want(namespace="solar-dev", unit="solar"), tenant="solar"), units=frozenset({"solar", "lunar"}))
    there.places(spaces={"solar-dev": None})
    assert await there.woken() == {"tenants": {"solar"}}


async def test_a_namespace_where_nothing_was_rendered_is_a_unit_too() -> None:
    """A unit without targets may have sources that read its namespace."""
    of = selecting("every")
    there = scene(of)
    there.parent_state(of, units=frozenset({"solar-dev"}))
    there.places(spaces={"solar-dev": space("solar-dev")})
    assert await there.woken() == {"every": {"solar-dev"}}


async def test_unrelated_namespace_queues_nothing() -> None:
    of = selecting("gold", **GOLD)
    there = scene(of)
    there.parent_state(of, record(), units=frozenset({"solar-dev"}))
    there.places(spaces={"lunar-dev": space("lunar-dev", "lunar", annotations={"a": "b"})})
    assert await there.woken() == {}


async def test_deselected_tenant_queues_its_former_parents() -> None:
    of = selecting("gold", **GOLD)
    there = scene(of)
    there.parent_state(of, tenants=("solar",), units=frozenset({"solar-dev", "solar-prod"}))
    there.places(tenants={"solar": tenant("solar", plan="iron")})
    assert await there.woken() == {"gold": {ALL}}


async def test_deleted_tenant_queues_the_parents_that_selected_it() -> None:
    of, other = selecting("gold", **GOLD), local("moon", "lunar-dev")
    there = scene(of, other)
    there.parent_state(of, tenants=("solar",), units=frozenset({"solar-dev", "solar-prod"}))
    there.places(tenants={"solar": None})
    assert await there.woken() == {"gold": {ALL}}


async def test_invalid_parent_is_not_queued_by_namespace_changes() -> None:
    there = scene(parent("bad", uid="bad", spec={"resources": []}))
    there.places(spaces={"solar-new": space("solar-new", "solar")}, tenants={"solar": tenant("solar")})
    assert await there.woken() == {}


async def test_tenants_are_queued_when_their_namespaces_change() -> None:
    there = scene()
    there.places(spaces={"solar-dev": space("solar-dev", "lunar")})
    assert sorted(there.told) == ["lunar", "solar"]


# Parents.


@pytest.mark.parametrize(
    ("before", "after", "expected", "reason"),
    [
        pytest.param(
            None, selecting("base"), {"base": {ALL}, "top": {ALL}}, "the parents that depend on it are reconciled", id="new"
        ),
        pytest.param(
            selecting("base"),
            parent("base", uid="base", status=READY),
            {"top": {ALL}},
            "it became Ready, which triggers only the parents that depend on it",
            id="becomes ready",
        ),
        pytest.param(
            parent("base", uid="base", status=READY),
            parent("base", uid="base", status=READY, generation=2),
            {"base": {ALL}, "top": {ALL}},
            "its spec was edited, so it is not Ready for now",
            id="edited",
        ),
        pytest.param(
            selecting("base"),
            parent("base", uid="base", finalizers=[FINALIZER], resourceVersion="2"),
            {},
            "Copyhold's own write",
            id="Copyhold's finalizer",
        ),
        pytest.param(
            selecting("base"),
            parent("base", uid="base", annotations={"a": "b"}),
            {"base": {ALL}},
            "templates can read annotations",
            id="annotated",
        ),
    ],
)
async def test_changed_parent_queues_itself_and_its_dependents(
    before: Parent | None, after: Parent, expected: dict[str, set[str]], reason: str
) -> None:
    there = scene(
        after, selecting("top", dependsOn=[{"name": "base"}]), selecting("third"), local("x", "a", dependsOn=[{"name": "base"}])
    )
    there.triggers.parent(before, after)
    assert await there.woken() == expected, reason


async def test_deleted_parent_queues_itself_and_its_dependents() -> None:
    base = selecting("base")
    there = scene(selecting("top", dependsOn=[{"name": "base"}]), selecting("third"))
    there.triggers.parent_gone(base)
    assert await there.woken() == {"base": {ALL}, "top": {ALL}}


# Targets.

MINE = "me"
MANAGER_HOLD = hold(MINE)
WANT = want(unit="solar-dev")
AS_RECORDED = live(MANAGER_HOLD)

TARGETS = [
    pytest.param(AS_RECORDED, record(WANT), False, "the event comes from Copyhold's own write", id="as recorded"),
    pytest.param(live(MANAGER_HOLD, version="99"), record(WANT), False, "only the status changed", id="another version"),
    pytest.param(
        live(MANAGER_HOLD, hold(OTHER)), record(WANT), False, "the parent's own fields are unchanged", id="another parent joins"
    ),
    pytest.param(live(hold(MINE, fields="x")), record(WANT), True, "Copyhold no longer owns a field", id="drift"),
    pytest.param(live(), record(WANT), True, "Copyhold no longer owns any field", id="Copyhold's managedFields entry is removed"),
    pytest.param(live(hold(MINE), uid="u2"), record(WANT), True, "it is another object", id="another uid"),
    pytest.param(None, record(WANT), True, "it was deleted, or lost its label", id="deleted"),
    pytest.param(live(MANAGER_HOLD, terminating=True), record(WANT), True, "it is being deleted", id="terminating"),
    pytest.param(
        AS_RECORDED,
        record(WANT, reason=Reason.FIELD_TAKEN, ok=False),
        True,
        "a Conflict waits for the object to change",
        id="recorded with a conflict",
    ),
    pytest.param(
        AS_RECORDED, record(WANT, reason=Reason.TERMINATING), True, "the parent waits for it", id="recorded as terminating"
    ),
    pytest.param(None, record(WANT, uid=""), False, "it was never created: nothing to compare", id="never created"),
    pytest.param(None, None, False, "it is not recorded", id="not recorded"),
]


@pytest.mark.parametrize(("after", "remembered", "wakes", "reason"), TARGETS)
async def test_target_that_differs_from_its_record_queues_its_unit(
    after: Live | None, remembered: Record | None, wakes: bool, reason: str
) -> None:
    of = selecting(MINE)
    there = scene(of, selecting("bystander"))
    there.parent_state(of, *([remembered] if remembered else []))
    there.parent_state(selecting("bystander"), record(WANT))
    there.triggers.target(WANT.key, live(MANAGER_HOLD), after)
    assert await there.woken() == ({MINE: {"solar-dev"}} if wakes else {}), reason


@pytest.mark.parametrize(
    ("young", "version", "woken"), [(9.0, "99", True), (0.0, "99", False), (9.0, AS_RECORDED.version, False)]
)
async def test_unexpected_write_is_undone_while_the_previous_replica_may_still_write(
    young: float, version: str, woken: bool
) -> None:
    """A late write of that replica has the same field manager and the same fields, but other values."""
    of = selecting(MINE)
    there = scene(of)
    parent_state = there.parent_state(of, record(WANT))
    there.triggers.late_write_seconds = lambda uid: young if uid == MINE else 0.0
    there.triggers.target(WANT.key, AS_RECORDED, live(MANAGER_HOLD, version=version))
    assert await there.woken() == ({MINE: {"solar-dev"}} if woken else {})
    assert (parent_state.records[WANT.key].payload == "") is woken


async def test_change_of_a_shared_target_queues_every_affected_parent() -> None:
    one, two = selecting("one"), selecting("two")
    there = scene(one, two)
    there.parent_state(one, record(WANT))
    there.parent_state(two, record(WANT, unit="elsewhere"))
    there.triggers.target(WANT.key, live(hold("one"), hold("two")), live(hold("one", fields="x"), hold("two", fields="y")))
    assert await there.woken() == {"one": {"solar-dev"}, "two": {"elsewhere"}}


async def test_event_during_a_write_in_flight_queues_nothing() -> None:
    of = selecting(MINE)
    there = scene(of)
    there.parent_state(of, record(WANT), in_flight={WANT.key})
    there.triggers.target(WANT.key, live(MANAGER_HOLD), live(hold(MINE, fields="x")))
    assert await there.woken() == {}


async def test_parent_of_another_replica_is_not_queued() -> None:
    there = scene(selecting(MINE))
    there.triggers.target(WANT.key, live(MANAGER_HOLD), None)
    assert await there.woken() == {}


async def test_relist_queues_the_targets_that_changed_without_a_watch() -> None:
    of = selecting(MINE)
    there = scene(of)
    good, gone, drifted = want("good"), want("gone", unit="a"), want("drifted", unit="b")
    secret = want("s", kind="Secret", unit="c")
    there.parent_state(of, *(record(one) for one in (good, gone, drifted, secret)))
    there.index.note(good.key, AS_RECORDED)
    there.index.note(drifted.key, live(hold(MINE, fields="x")))
    there.triggers.kind_listed("", "ConfigMap")
    assert await there.woken() == {MINE: {"a", "b"}}


async def test_unchanged_cluster_queues_nothing_after_a_restart() -> None:
    of = selecting(MINE)
    there = scene(of)
    first = record(WANT)
    keys = [Key("", "ConfigMap", f"n{at % 100}", f"t{at}") for at in range(10_000)]
    refs = (replace(first.ref, namespace=key.namespace, name=key.name) for key in keys)
    there.parent_state(of, *(replace(first, ref=ref, fields=FIELDS) for ref in refs))
    for key in keys:
        there.index.note(key, AS_RECORDED)
    there.triggers.kind_listed("", "ConfigMap")
    assert await there.woken() == {}


async def test_new_crd_queues_the_parents_that_wait_for_a_kind() -> None:
    waiting, other, content = selecting("waiting"), selecting("other"), selecting("content")
    there = scene(waiting, other, content)
    there.parent_state(waiting, problems={"a": (UnitProblem("a", Blocked(Reason.KIND_UNKNOWN, "no kind Gateway")),)})
    there.parent_state(other, problems={"a": (UnitProblem("a", Blocked(Reason.SOURCE_MISSING, "no Secret")),)})
    there.parent_state(content, instances={"a": RenderedInstance({})})
    there.triggers.kinds_changed()
    assert await there.woken() == {"waiting": {ALL}}


async def test_new_crd_queues_the_instances_that_used_a_default_value_instead() -> None:
    """A parameter reads an object of that kind. The read did not fail, and no watch could be started."""
    of = selecting("waiting")
    there = scene(of)
    there.parent_state(of, instances={"a": RenderedInstance({}, unserved=True)})
    there.triggers.kinds_changed()
    assert await there.woken() == {"waiting": {ALL}}


# Sources.

SECRETS = Resource("", "v1", "Secret", "secrets", namespaced=True)
PULL = Source(SECRETS, "platform", "pull", "")
EACH = Source(SECRETS, "", "settings", "")


@pytest.mark.parametrize(
    ("source", "namespace", "expected"),
    [
        pytest.param(PULL, "platform", {"one": {ALL}}, id="read for all units"),
        pytest.param(EACH, "solar-dev", {"one": {"solar-dev"}, "two": {"solar-dev"}}, id="read for the unit in its namespace"),
        pytest.param(EACH, "solar-prod", {"one": {"solar-prod"}}, id="read by one parent"),
        pytest.param(EACH, "free", {}, id="not read in that namespace"),
        pytest.param(Source(SECRETS, "x", "", ""), "x", {}, id="not read at all"),
    ],
)
async def test_changed_source_queues_its_readers(source: Source, namespace: str, expected: dict[str, set[str]]) -> None:
    there = scene()
    there.triggers.set_sources("one", [(PULL, frozenset({""})), (EACH, frozenset({"solar-dev", "solar-prod"}))])
    there.triggers.set_sources("two", [(EACH, frozenset({"solar-dev"}))])
    there.triggers.source(source, namespace)
    assert await there.woken() == expected


async def test_the_status_of_a_capsule_tenant_queues_only_its_namespaces() -> None:
    """Capsule writes the status for each new namespace, often while the reconcile for that namespace is running."""
    there, solar = scene(one := selecting("one")), tenant("solar")
    there.state.tenant_source = TenantSource.CAPSULE
    there.places(spaces={"a": as_member(space("a", labels={capsule.TENANT_LABEL: "solar"}), solar)}, tenants={"solar": solar})
    there.parent_state(one, reconciled_generation=1)
    await there.queue.take()
    there.places(tenants={"solar": solar | {"status": {"size": 1}}})
    there.queue.done("one")
    assert await there.woken() == {"one": {"a"}}


async def test_start_of_a_source_watch_queues_its_readers_once_more() -> None:
    """The source may have changed between the read and the start of the watch."""
    there = scene()
    there.triggers.set_sources("one", [(PULL, frozenset({""}))])
    there.triggers.set_sources("two", [(EACH, frozenset({"solar-dev"}))])
    there.triggers.queue_readers(PULL)
    there.triggers.queue_readers(EACH)
    assert await there.woken() == {"one": {ALL}, "two": {"solar-dev"}}


async def test_change_during_a_reconcile_queues_the_units_that_read_the_source_first() -> None:
    """The watch was already running for other readers, so its start does not queue them."""
    there = scene()
    there.triggers.set_sources("one", [(EACH, frozenset({"solar-dev"}))])
    there.triggers.missed("one", EACH, frozenset({"solar-dev", "solar-prod"}))
    there.triggers.missed("two", EACH, frozenset({""}))
    assert await there.woken() == {"one": {"solar-prod"}, "two": {ALL}}


async def test_source_without_readers_is_reported_so_that_its_watch_can_end() -> None:
    there = scene()
    assert there.triggers.set_sources("one", [(PULL, frozenset({""})), (EACH, frozenset({"a"}))]) == set()
    assert there.triggers.set_sources("two", [(EACH, frozenset({"b"}))]) == set()
    assert there.triggers.set_sources("one", []) == {PULL}
    assert there.triggers.sources == {EACH: {"two": frozenset({"b"})}}
    there.triggers.source(PULL, "platform")
    assert await there.woken() == {}


def test_cluster_scoped_source_queues_all_units_of_its_readers() -> None:
    assert [namespace_of({"metadata": metadata}) for metadata in ({"namespace": "a"}, {})] == ["a", ""]
