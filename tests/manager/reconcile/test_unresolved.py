"""Whether a target that was not rendered is certainly unwanted."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import NO_GROUP, Group, Query, ScopeKind
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Sharer
from copyhold.manager.reconcile.plan.unresolved import is_certainly_unwanted, unresolved_shared, with_sharers
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.policy.record_index import RecordIndex
from tests.support.build import record, want
from tests.support.policy.tenancy import intent
from tests.support.pruning import MAP, Scene

WORLD = Scene().plan_ctx.tenancy
PROBLEM = UnitProblem("solar-prod", Invalid(Reason.RENDER_FAILED, "the template is broken"))


@pytest.mark.parametrize(("namespace", "unwanted"), [("solar-dev", False), ("lunar-dev", True)])
def test_a_failed_item_keeps_its_target_unless_it_has_left_the_tenant(namespace, unwanted):
    recorded = record(unit="solar", item=f"Service {namespace}/web")
    rendering = Rendering()
    rendering.failed_items.targets.add(recorded.key)
    assert is_certainly_unwanted(rendering, intent(ScopeKind.TENANT), WORLD, recorded) is unwanted


@pytest.mark.parametrize(("problems", "unwanted"), [([], True), ([PROBLEM], False)])
def test_any_problem_keeps_a_target_whose_unit_was_lost_with_the_inventory(problems, unwanted):
    rebuilt = record(want(kind="ClusterRole", namespace=""), payload="", account="")
    assert (
        is_certainly_unwanted(Rendering(problems=problems, unknown={each.unit for each in problems}), intent(), WORLD, rebuilt)
        is unwanted
    )


@pytest.mark.parametrize(
    ("rendering", "kept"),
    [
        pytest.param(Rendering(), set(), id="no problem"),
        pytest.param(Rendering(problems=[PROBLEM]), set(), id="an unrelated item fails"),
        pytest.param(Rendering(problems=[PROBLEM], unknown={PROBLEM.unit}), {MAP.key}, id="a unit fails"),
        pytest.param(Rendering(problems=[PROBLEM], kept_records={MAP.key: record()}), {MAP.key}, id="its manifest is faulty"),
    ],
)
def test_a_target_of_several_units_is_kept_if_a_failure_may_concern_it(rendering, kept):
    records = RecordIndex({found.key: found for found in (record(unit=SHARED), record(want("single", unit=PROBLEM.unit)))})
    assert unresolved_shared(rendering, intent(), WORLD, records) == kept


@pytest.mark.parametrize(
    ("kind", "item", "unit", "failed", "kept"),
    [
        pytest.param("PersistentVolumeClaim", "", SHARED, "unit", True, id="shared data"),
        pytest.param("PersistentVolumeClaim", "", PROBLEM.unit, "unit", True, id="data of the failed unit"),
        pytest.param("PersistentVolumeClaim", "", "lunar-dev", "unit", False, id="data of a third unit"),
        pytest.param("ConfigMap", "*", SHARED, "unit", False, id="no data"),
        pytest.param("ConfigMap", "*", SHARED, "item", True, id="shared with the failed item"),
        pytest.param("ConfigMap", "*", "solar-dev", "item", False, id="shared inside one unit"),
        pytest.param("ConfigMap", "Pod solar-dev/a", SHARED, "item", False, id="of another item"),
        pytest.param("ConfigMap", "Pod sources/failed", SHARED, "item", True, id="its item fails in another unit"),
    ],
)
def test_a_target_that_one_unit_still_renders_stays_shared_with_a_failed_one(kind, item, unit, failed, kept):
    new, target = want("new"), replace(want(kind=kind), item=item)
    rendering = Rendering({new.key: new, target.key: target}, [PROBLEM], {PROBLEM.unit} if failed == "unit" else set())
    if failed == "item":
        rendering.failed_items.add(PROBLEM.unit, "Pod sources/failed")
        rendering.failed_items.targets.add(target.key)
    records = RecordIndex({target.key: record(target, unit=unit)})
    assert [each.unit == SHARED for each in with_sharers(rendering, intent(), WORLD, records).values()] == [False, kept]


@pytest.mark.parametrize(
    ("kind", "name", "item", "kept"),
    [
        ("PersistentVolumeClaim", "data", "*", True),
        ("PersistentVolumeClaim", "data", "", True),
        ("PersistentVolumeClaim", "data", "Service solar-dev/a", True),
        ("PersistentVolumeClaim", "data", "Pod solar-dev/other", False),
        ("PersistentVolumeClaim", "dropped", "*", True),
        ("Secret", "data", "*", False),
    ],
)
def test_an_item_that_fails_after_an_edit_of_the_scope_keeps_the_data_that_it_may_render(kind, name, item, kept):
    group = Group("g", targets=(want("data", kind=kind).manifest,), for_each=Query("", "v1", "Pod"))
    by_tenant = replace(intent(ScopeKind.TENANT), groups=(group,))
    rendering = Rendering()
    rendering.fail_item("solar", "Pod solar-dev/a", NO_GROUP, PROBLEM.problem)
    old = record(want(name, kind=kind), item=item)
    if kind == "Secret":
        old = replace(old, scope="Namespace", sharers=(Sharer("solar", "solar-dev", "other"),))
    assert is_certainly_unwanted(rendering, by_tenant, WORLD, old) is not kept
    assert not is_certainly_unwanted(Rendering(unknown={"solar"}), by_tenant, WORLD, old)


@pytest.mark.parametrize(
    ("kind", "unknown", "kept"),
    [("PersistentVolumeClaim", "forbidden", True), ("PersistentVolumeClaim", "", False), ("Secret", "forbidden", False)],
)
def test_the_data_of_scope_tenant_stays_while_all_namespaces_are_rendered_without_their_tenants(kind, unknown, kept):
    old = record(want(kind=kind), unit="solar")
    assert is_certainly_unwanted(Rendering(), intent(ScopeKind.ALL_NAMESPACES), replace(WORLD, unknown=unknown), old) is not kept
