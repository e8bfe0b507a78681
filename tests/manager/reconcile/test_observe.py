"""Whether a target that was not rendered is certainly unwanted."""

from dataclasses import replace

import pytest

from apis.intent import Group, ScopeKind
from apis.problems import Invalid
from apis.reasons import Reason
from apis.record import SHARED
from manager.reconcile.desired import Rendering
from manager.reconcile.observe import _is_known, kept_for_other_units, unresolved_shared
from manager.reconcile.plan_context import UnitProblem
from policy.record_index import RecordIndex
from tests.policy.test_tenancy import intent
from tests.support.build import record, want
from tests.support.pruning import MAP, Scene

PROBLEM = UnitProblem("solar-prod", Invalid(Reason.RENDER_FAILED, "the template is broken"))


@pytest.mark.parametrize(("namespace", "unwanted"), [("solar-dev", False), ("lunar-dev", True)])
def test_a_failed_item_keeps_its_target_unless_it_has_left_the_tenant(namespace, unwanted):
    recorded = record(unit="solar", item=f"Service {namespace}/web")
    rendering = Rendering()
    rendering.failed_items.targets.add(recorded.key)
    assert _is_known(rendering, intent(ScopeKind.TENANT), Scene().plan_ctx, recorded) is unwanted


@pytest.mark.parametrize(("problems", "unwanted"), [([], True), ([PROBLEM], False)])
def test_any_problem_keeps_a_target_whose_unit_was_lost_with_the_inventory(problems, unwanted):
    rebuilt = record(want(kind="ClusterRole", namespace=""), payload="", account="")
    assert _is_known(Rendering(problems=problems), intent(), Scene().plan_ctx, rebuilt) is unwanted


@pytest.mark.parametrize(
    ("rendering", "kept"),
    [
        pytest.param(Rendering(), set(), id="no problem"),
        pytest.param(Rendering(problems=[PROBLEM]), set(), id="an unrelated item fails"),
        pytest.param(Rendering(problems=[PROBLEM], unknown={PROBLEM.unit}), {MAP.key}, id="a unit fails"),
        pytest.param(Rendering(problems=[PROBLEM], noted={MAP.key: record()}), {MAP.key}, id="its manifest is faulty"),
    ],
)
def test_a_target_of_several_units_is_kept_if_a_failure_may_concern_it(rendering, kept):
    records = RecordIndex({found.key: found for found in (record(unit=SHARED), record(want("single", unit=PROBLEM.unit)))})
    assert unresolved_shared(Scene().plan_ctx, intent(), rendering, records) == kept


@pytest.mark.parametrize(
    ("kind", "item", "unit", "failed", "kept"),
    [
        pytest.param("PersistentVolumeClaim", "", SHARED, "unit", True, id="shared data"),
        pytest.param("PersistentVolumeClaim", "", PROBLEM.unit, "unit", True, id="data of the failed unit"),
        pytest.param("PersistentVolumeClaim", "", "lunar-dev", "unit", False, id="data of a third unit"),
        pytest.param("Secret", "*", SHARED, "unit", False, id="no data"),
        pytest.param("Secret", "*", SHARED, "item", True, id="shared with the failed item"),
        pytest.param("Secret", "*", "solar-dev", "item", False, id="shared inside one unit"),
        pytest.param("Secret", "Pod solar-dev/a", SHARED, "item", False, id="of another item"),
        pytest.param("Secret", "Pod sources/failed", SHARED, "item", True, id="its item fails in another unit"),
    ],
)
def test_a_target_that_one_unit_still_renders_stays_shared_with_a_failed_one(kind, item, unit, failed, kept):
    new, target = want("new"), replace(want(kind=kind), item=item)
    rendering = Rendering({new.key: new, target.key: target}, [PROBLEM], {PROBLEM.unit} if failed == "unit" else set())
    if failed == "item":
        rendering.failed_items.add(PROBLEM.unit, "Pod sources/failed", Group("g"))
        rendering.failed_items.targets.add(target.key)
    records = RecordIndex({target.key: record(target, unit=unit)})
    assert kept_for_other_units(rendering, records) == ({target.key} if kept else set())
