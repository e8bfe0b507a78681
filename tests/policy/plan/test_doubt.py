"""Which failed units and items keep a target."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Group, Intent, Query, Scope, ScopeKind
from copyhold.apis.parts import several
from copyhold.apis.record import SHARED
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.kept_by_failures import Failures, may_be_kept_elsewhere
from copyhold.policy.tenancy import Tenancy, tenancy
from tests.support.build import record, want
from tests.support.policy.tenancy import space, tenant

OWNERS = {"dev": "solar", "prod": "solar", "mill": "wind"}
WORLD = Tenancy({"solar": {}, "wind": {}}, {name: {} for name in OWNERS}, OWNERS)
UNITS = {"Namespace": {"dev", "prod", "mill"}, "Tenant": {"solar", "wind"}, "None": {""}}
APIS = {"ClusterRole": "rbac.authorization.k8s.io/v1", "PriorityClass": "scheduling.k8s.io/v1"}
CLAIM = "PersistentVolumeClaim"
TEMPLATE = Group("g", template="{{ anything }}")


def recorded(kind, place, unit, **fields):
    namespace, _, name = place.rpartition("/")
    target = want(name, kind=kind, namespace=namespace, api=APIS.get(kind, "v1"))
    [scope] = [scope for scope, units in UNITS.items() if unit in units] if kind in ("Secret", "ClusterRole") else [""]
    return record(target, unit=unit, tenant=unit and "solar", scope=scope, **{"item_digest": "own"} | fields)


def is_kept_by(failed, found, intent, world):
    return Failures(intent, world, failed, FailedItems()).keep(found)


def keepers(found, scope, group=TEMPLATE):
    intent = Intent((group,), Scope(ScopeKind(scope)))
    units = {unit for unit in UNITS[scope] - {found.unit} if is_kept_by({unit}, found, intent, WORLD)}
    assert not is_kept_by(set(), found, intent, WORLD)
    assert may_be_kept_elsewhere(found, intent, WORLD) or not units
    return units


@pytest.mark.parametrize(
    ("kind", "place", "unit", "scope", "units"),
    [
        ("ConfigMap", "dev/a", "dev", "None", {""}),
        ("ConfigMap", "dev/a", "dev", "Tenant", UNITS["Tenant"]),
        ("ConfigMap", "dev/a", "solar", "Namespace", UNITS["Namespace"]),
        ("ConfigMap", "dev/a", "", "Namespace", UNITS["Namespace"]),
        ("ConfigMap", "central/a", "", "Tenant", {"solar", "wind"}),
        ("Secret", "dev/a", "", "Tenant", {"solar"}),
        ("Secret", "mill/a", "mill", "Tenant", set()),
        ("Secret", "dev/wind", "", "Tenant", {"solar"}),
        ("Secret", "dev/a", "solar", "Namespace", {"dev"}),
        ("Secret", "mill/a", "solar", "Namespace", set()),
        ("Secret", "dev/a", "dev", "None", {""}),
        ("Secret", "mill/a", "mill", "None", set()),
        ("Secret", "mill/a", "solar", "None", set()),
        ("ClusterRole", "view-wind", "", "Tenant", set()),
        ("ClusterRole", "view-dev", "", "Namespace", set()),
        ("ClusterRole", "a", "dev", "Tenant", {"solar"}),
        ("ClusterRole", "a", "solar", "Namespace", {"dev", "prod"}),
        ("PriorityClass", "solar", "solar", "Namespace", UNITS["Namespace"]),
    ],
)
def test_after_an_edit_of_the_scope_only_access_is_limited_to_its_recorded_unit(kind, place, unit, scope, units):
    assert keepers(recorded(kind, place, unit), scope) == units


@pytest.mark.parametrize(
    ("kind", "place", "unit", "scope", "units"),
    [
        (CLAIM, "dev/a", "dev", "Namespace", set()),
        (CLAIM, "dev/a", "solar", "Tenant", set()),
        (CLAIM, "mill/solar", "solar", "Tenant", {"wind"}),
        (CLAIM, "central/solar", "solar", "Tenant", {"wind"}),
        (CLAIM, "central/a", "solar", "Tenant", {"wind"}),
        ("Secret", "mill/a", "solar", "Tenant", set()),
        ("Namespace", "dev-tools", "dev", "Namespace", {"prod", "mill"}),
        ("Namespace", "tools", "dev", "Namespace", {"prod", "mill"}),
        ("PriorityClass", "a", "dev", "Namespace", set()),
    ],
)
def test_only_data_stays_for_another_unit_of_the_same_scope(kind, place, unit, scope, units):
    assert keepers(recorded(kind, place, unit), scope) == units


@pytest.mark.parametrize(
    ("namespace", "unit", "scope", "units"),
    [("dev", "dev", "Namespace", set()), ("dev", "solar", "Tenant", set()), ("mill", "solar", "Tenant", {"wind"})],
)
def test_central_data_stays_only_for_the_unit_of_its_item(namespace, unit, scope, units):
    group = replace(TEMPLATE, template="namespace: central", for_each=Query("", "v1", "Pod"))
    assert keepers(recorded(CLAIM, "central/a", unit, item=f"Pod {namespace}/a"), scope, group) == units


@pytest.mark.parametrize(("generated", "units"), [(False, set()), (True, {"mill"})])
def test_a_central_namespace_keeps_only_the_data_of_a_removed_for_each(generated, units):
    assert keepers(recorded("Secret", "mill/a", "dev", item="Pod dev/a", generated=generated), "Namespace") == units


@pytest.mark.parametrize(("item", "units"), [("dev", {"dev"}), ("prod", {"prod"}), ("mill", set())])
def test_access_for_an_item_passes_only_to_the_namespace_of_that_item(item, units):
    assert keepers(recorded("Secret", "dev/a", "solar", item=f"Pod {item}/a"), "Namespace") == units


@pytest.mark.parametrize("doubt", [{"unknown": "forbidden"}, {"unclear": frozenset({"solar"})}])
def test_no_namespace_has_moved_while_the_tenants_are_in_doubt(doubt):
    world = replace(WORLD, tenants={}, owner={}, **doubt)
    assert is_kept_by({""}, recorded("Secret", "dev/a", "dev"), Intent((TEMPLATE,), Scope(ScopeKind.NONE)), world)


def test_shared_data_stays_for_any_unit():
    found, intent = recorded("Namespace", "tools", SHARED), Intent((TEMPLATE,), Scope(ScopeKind.NAMESPACE))
    assert is_kept_by({"mill"}, found, intent, WORLD)


def test_the_place_of_an_item_that_all_units_read_does_not_end_access():
    assert keepers(recorded("Secret", "dev/a", "solar", item="Pod sources/a", item_digest=""), "Namespace") == {"dev"}


@pytest.mark.parametrize(("scope", "left"), [("Namespace", True), ("", False)], ids=["this release", "an earlier release"])
def test_an_upgrade_alone_removes_no_access_of_a_blocked_parent(scope, left):
    has_left = departures(Intent((TEMPLATE,), Scope(ScopeKind.TENANT)), WORLD, frozenset())
    assert has_left(replace(recorded("Secret", "mill/a", "mill"), scope=scope)) is left


@pytest.mark.parametrize("scope", ["Tenant", "Namespace"])
@pytest.mark.parametrize(("item", "left"), [("Pod outside/a", True), ("Pod dev/a", False), ("", False)])
def test_access_of_scope_none_leaves_with_the_namespace_of_its_item(scope, item, left):
    world = tenancy([tenant("solar")], [space("dev", of="solar"), space("outside")])
    has_left = departures(Intent((TEMPLATE,), Scope(ScopeKind(scope))), world, frozenset())
    assert has_left(recorded("ClusterRole", "view-solar" if item else "view", "", item=item)) is left


PODS = Group("g", targets=({"kind": "ConfigMap"},), for_each=Query("", "v1", "Pod"))
A, B = "Pod dev/a", "Pod dev/b"
FAILURES = {"own": ("dev", A), "neighbour": ("dev", B), "stranger": ("mill", "Pod mill/a")}


@pytest.mark.parametrize(
    ("kind", "item", "template", "expected"),
    [
        *((kind, A, "any", "own") for kind in (CLAIM, "ConfigMap", "Secret")),
        *((kind, item, "", "own neighbour") for kind in (CLAIM, "ConfigMap") for item in ("", "Service dev/a")),
        *((kind, "", "any", "own neighbour stranger") for kind in (CLAIM, "ConfigMap")),
        ("Secret", "", "any", ""),
        ("Secret", "Service dev/a", "", ""),
        ("Secret", "*", "any", "own neighbour"),
        ("Secret", several([A, "Pod dev/c"]), "", "own"),
        ("ConfigMap", several([A, "Pod dev/c"]), "", "own"),
        (CLAIM, several([A, "Pod dev/c"]), "", "own neighbour"),
    ],
)
def test_which_failed_items_keep_a_target(kind, item, template, expected):
    intent = Intent((replace(PODS, template=template),), Scope(ScopeKind.NAMESPACE))
    for name, failure in FAILURES.items():
        failures = Failures(intent, WORLD, set(), FailedItems())
        failures.items.add(*failure)
        assert failures.keep(recorded(kind, "dev/a", "dev", item=item)) is (name in expected), name


@pytest.mark.parametrize(("item", "kept"), [(A, True), ("Pod mill/a", False)])
def test_with_scope_none_the_access_of_unlisted_items_stays_only_for_its_own_namespace(item, kept):
    failures = Failures(Intent((PODS,), Scope(ScopeKind.NONE)), WORLD, set(), FailedItems())
    failures.items.add("", item)
    assert failures.keep(recorded("Secret", "dev/a", "", item="*")) is kept


@pytest.mark.parametrize(("unit", "kept"), [("dev", True), ("mill", False)])
def test_a_failed_item_that_renders_earlier_access_keeps_it_only_in_the_recorded_unit(unit, kept):
    found = recorded("Secret", "dev/a", "dev")
    failures = Failures(Intent((PODS,), Scope(ScopeKind.NAMESPACE)), WORLD, set(), FailedItems())
    failures.items.add_copy(unit, f"Pod {unit}/a", found.key)
    assert failures.keep(found) is kept


@pytest.mark.parametrize(
    ("kind", "place", "unit", "item", "scope", "stated", "needed"),
    [
        (CLAIM, "dev/a", "dev", A, "Namespace", "dev", False),
        (CLAIM, "mill/a", "dev", A, "Namespace", "", True),
        (CLAIM, "dev/a", "dev", "", "Namespace", "central", False),
        (CLAIM, "dev/a", "dev", "", "Namespace", "dev", True),
        (CLAIM, "dev/a", "dev", "", "Namespace", "{{ x }}", True),
        (CLAIM, "dev/a", "solar", A, "Tenant", "", True),
        (CLAIM, "dev/a", "solar", "", "Tenant", "", False),
        (CLAIM, "dev/a", "", A, "None", "", False),
        (CLAIM, "dev/a", "", "", "None", "", False),
        (CLAIM, "dev/a", "", A, "Namespace", "", True),
        ("ConfigMap", "mill/a", "dev", A, "Namespace", "mill", False),
        ("ConfigMap", "dev/a", "solar", A, "Tenant", "", False),
        ("Secret", "dev/a", "dev", "", "Namespace", "dev", False),
        ("Secret", "dev/a", "dev", A, "Tenant", "", True),
    ],
)
def test_which_removals_need_a_full_reconcile(kind, place, unit, item, scope, stated, needed):
    intent = Intent((replace(PODS, targets=({"metadata": {"namespace": stated}},)),), Scope(ScopeKind(scope)))
    assert may_be_kept_elsewhere(recorded(kind, place, unit, item=item), intent, WORLD) is needed
