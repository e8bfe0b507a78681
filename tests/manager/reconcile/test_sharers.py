"""The list of those that share a Secret, and whose failure keeps it. A part is written as `unit` or `unit/item`."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import NO_GROUP, Group, Intent, Query, Scope, ScopeKind
from copyhold.apis.parts import MAX_LISTED, digest_of_item
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.manager.reconcile.plan.unresolved import is_certainly_unwanted, with_sharers
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.producers.departure import departures, present_units
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.kept_by_failures import Failures
from copyhold.policy.render.producers.recorded import Producer, listed_producers
from copyhold.policy.render.producers.sharers import with_failed_sharers
from copyhold.policy.render.rivals import without_rivals
from copyhold.policy.state.items import records_of, status_items
from copyhold.policy.state.packing import pack_sharers
from copyhold.policy.state.records import with_current_producer
from copyhold.policy.state.shards import decode, encode
from copyhold.policy.tenancy import Unit, tenancy
from tests.support.build import record, want
from tests.support.policy.tenancy import space, tenant

SECRET = want("token", kind="Secret", namespace="central")
GROUP = Group("g", targets=(SECRET.manifest,), for_each=Query("", "v1", "Pod"))
INTENT = Intent((GROUP,), Scope(ScopeKind.NAMESPACE))
WORLD = tenancy([tenant("solar"), tenant("water")], [space("a", of="solar"), space("dam", of="water")])
BROKEN = Invalid(Reason.RENDER_FAILED, "the template is broken")


def parts(text):
    return [(unit, item and f"Pod sources/{item}") for unit, _, item in (word.partition("/") for word in text.split())]


def after(stored, working="", failing="", *, unplanned=None, target=SECRET, scope=ScopeKind.NAMESPACE):
    """The record after a plan, or None if the target is pruned."""
    intent = replace(INTENT, scope=Scope(scope))
    records = RecordIndex({stored.key: stored} if stored else {})
    rendering = Rendering()
    for unit, item in parts(failing):
        rendering.fail_item(unit, item, NO_GROUP, BROKEN) if item else rendering.fail(unit, BROKEN)
    if not working:
        return (
            None
            if is_certainly_unwanted(rendering, intent, WORLD, stored)
            else with_failed_sharers(rendering.failures(intent, WORLD), stored)
        )
    rendering.unmerged = [
        replace(target, scope=scope.value, unit=unit, tenant=WORLD.owner.get(unit, unit), item=item)
        for unit, item in parts(working)
    ]
    rendering.desired, _ = distinct(without_rivals(rendering.unmerged, records, intent, rendering.failed_items)[0])
    [desired] = with_sharers(rendering, intent, WORLD, records, is_unplanned=unplanned and unplanned.__contains__).values()
    return with_current_producer(record(desired, generated=desired.generated, scope=desired.scope), desired)


def assert_listed(stored, text):
    expected = {(unit, item and digest_of_item(item)) for unit, item in parts(text)}
    assert {(unit and unit.key, item) for unit, item in listed_producers(stored)} == expected


@pytest.mark.parametrize(
    ("before", "working", "failing", "listed"),
    [
        ("a b", "a c", "", "a c"),
        ("a b", "a", "", ""),
        ("a b", "a", "b c", "a b"),
        ("a b", "a", "b/x", ""),
        ("a b", "", "b c", "b"),
        ("a", "b", "a", "a b"),
        ("a/x a/y a/z", "a/x", "a/y", "a/x a/y"),
        ("a/x a/y", "", "a/y", "a/y"),
        ("a/x b/y", "a/x", "b", "a/x b/y"),
        ("a/x b/x", "a/x", "b/x c/x", "a/x b/x"),
        ("a/x b/x", "a/x", "c/x", ""),
        ("a/x", "b/y", "c/x", ""),
    ],
)
def test_the_list_has_those_that_render_the_target_and_those_that_did_until_they_failed(before, working, failing, listed):
    assert_listed(after(after(None, before), working, failing), listed)


@pytest.mark.parametrize(("before", "failing"), [("a b", ""), ("a b", "c"), ("a/x b/x", "c/x"), ("a/x b/y", "a/y c")])
def test_the_failure_of_another_unit_or_item_keeps_nothing(before, failing):
    assert after(after(None, before), failing=failing) is None


def test_a_failed_unit_does_not_share_a_changed_content():
    assert after(after(None, "a b"), "a", "b", target=replace(SECRET, digest="other")).unit == "a"


def test_a_plan_of_some_units_leaves_the_entries_of_the_others():
    assert_listed(after(after(None, "a b c"), "d", unplanned={"a"}), "a d")


def test_a_record_of_an_earlier_release_gets_its_list_from_a_plan_of_all_units():
    old = record(SECRET, unit=SHARED)
    assert after(old, failing="c") == old
    assert after(old, "a", unplanned={"b"}) == replace(old, scope="Namespace")
    assert_listed(after(old, "a b", "c"), "a b")


@pytest.mark.parametrize(
    ("before", "working", "failing", "listed"),
    [
        ("a/x dam/y", "solar/x", "water/y", "solar/x dam/y"),
        ("a/x dam/y", "", "water/y", "dam/y"),
        ("a/x dam/y", "", "water/y solar", "a/x dam/y"),
        ("a/x dam/x", "solar/x", "wind/x", ""),
        ("dam", "solar", "water", "solar dam"),
        ("a", "solar", "solar", ""),
        ("a/x a/y", "solar/x", "solar", "solar/x a/y"),
    ],
)
def test_a_failed_item_stays_listed_after_an_edit_of_the_scope(before, working, failing, listed):
    assert_listed(after(after(None, before), working, failing, scope=ScopeKind.TENANT), listed)


@pytest.mark.parametrize("failing", ["wind", "wind/x", "solar/y"])
def test_another_failure_keeps_nothing_after_an_edit_of_the_scope(failing):
    assert after(after(None, "a/x dam/y"), failing=failing, scope=ScopeKind.TENANT) is None


@pytest.mark.parametrize(
    ("scope", "before", "failing", "kept"),
    [
        ("Namespace", "a/x", "solar/x", True),
        ("Namespace", "a/x", "solar/y", False),
        ("Namespace", "a/x", "water/x", False),
        ("Namespace", "a/x a/y", "solar/y", True),
        ("Namespace", "a", "solar/token", False),
        ("Namespace", "a", "water/token", False),
        ("None", "/x /y", "water/y", True),
        ("None", "/x /y", "water/z", False),
        ("None", "/x /y", "water", False),
    ],
)
def test_an_item_that_fails_in_the_new_scope_keeps_its_own_access(scope, before, failing, kept):
    assert bool(after(after(None, before, scope=ScopeKind(scope)), failing=failing, scope=ScopeKind.TENANT)) is kept


def test_a_batch_of_the_new_scope_replaces_only_its_own_entries():
    assert_listed(after(after(None, "a dam deleted"), "solar", unplanned={"water"}, scope=ScopeKind.TENANT), "solar dam")


@pytest.mark.parametrize(("failing", "kept"), [("a", True), ("a/token", True), ("a/x", True), ("c", False), ("c/token", False)])
def test_the_list_keeps_the_units_if_the_items_are_too_many(failing, kept):
    stored = after(None, " ".join(["dam", *(f"a/{number}" for number in range(MAX_LISTED + 1))]))
    assert pack_sharers(stored.sharers) == "solar/a/* water/dam/"
    assert bool(after(stored, failing=failing)) is kept


@pytest.mark.parametrize(("count", "listed"), [(MAX_LISTED, True), (MAX_LISTED + 1, False)])
def test_the_list_has_a_limit(count, listed):
    assert bool(after(None, " ".join(map(str, range(count)))).sharers) is listed


def test_data_has_no_list():
    stored = after(None, "a/x b/y", target=replace(SECRET, policy=replace(SECRET.policy, condition="object == null")))
    assert not stored.sharers
    assert after(stored, failing="c") == after(stored, failing="a/x") == stored


@pytest.mark.parametrize(("key", "failed"), [(SECRET.key, {Producer(Unit("a", "solar", "a"))}), (want().key, set())])
def test_an_undecided_copy_concerns_only_its_own_list(key, failed):
    failures = Failures(INTENT, WORLD, set(), FailedItems())
    failures.items.add_copy("a", "", key)
    assert failures.of_access(after(None, "a b")) == failed


@pytest.mark.parametrize(
    ("scope", "units", "left"),
    [("Namespace", "a b", False), ("Namespace", "b c", True), ("Tenant", "solar wind", False), ("Tenant", "a wind", True)],
)
def test_a_shared_target_leaves_the_scope_with_the_last_of_its_units(scope, units, left):
    has_left = departures(replace(INTENT, scope=Scope(ScopeKind(scope))), WORLD, frozenset())
    assert has_left(after(None, units, scope=ScopeKind(scope))) is left


def test_both_forms_of_the_inventory_store_the_list():
    records = {SECRET.key: after(None, "a b/x")}
    assert records_of(status_items(records.values())) == decode(encode("s", 1, records)) == records


@pytest.mark.parametrize(("before", "recorded"), [("a b", "wind"), ("a/x", "solar")])
def test_a_shared_target_that_cannot_be_applied_gets_the_tenant_of_its_last_unit(before, recorded):
    stored = with_current_producer(after(None, before), replace(SECRET, unit="wind", tenant="wind"))
    assert (stored.unit, stored.tenant, stored.sharers) == ("wind", recorded, None)


def test_a_target_of_scope_none_that_cannot_be_applied_gets_its_new_scope_and_tenant():
    desired = replace(SECRET, scope="Tenant", unit="wind", tenant="wind")
    stored = with_current_producer(after(None, "/x", scope=ScopeKind.NONE), desired)
    assert (stored.scope, stored.unit, stored.tenant) == ("Tenant", "wind", "wind")


@pytest.mark.parametrize(("owner", "units"), [("solar", ()), ("", {""})], ids=["one Tenant", "several"])
def test_only_a_target_of_several_tenants_can_stay_outside_them(owner, units):
    stored = record(SECRET, unit=SHARED, tenant=owner)
    assert present_units(Unit("solar", "solar"), stored, replace(INTENT, scope=Scope(ScopeKind.NONE)), WORLD) == units
