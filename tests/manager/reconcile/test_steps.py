"""The steps of a reconcile that check the delete budget and prune."""

import re

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.policy.prune.budget import FLOOR, with_removals
from tests.support.build import ME
from tests.support.pruning import ACCOUNT, NOW
from tests.support.reconciling import DEV, PROD, Reconciling, Watching, binding
from tests.support.stage import config_map

OLD, NEW = config_map("old"), config_map("renamed")
REFUSED = Invalid(Reason.INVALID, "refused")


async def test_a_renamed_target_is_created_before_the_old_one_is_deleted():
    scene = Reconciling()
    await scene.start(OLD)
    scene.edit(NEW)
    await scene.reconcile()
    assert (scene.names(), scene.cluster.sent) == ({"renamed"}, [("apply", ACCOUNT, ME), ("delete", ACCOUNT, ME)])


async def test_a_refused_replacement_keeps_the_old_target_only_in_its_own_namespace():
    scene = Reconciling(DEV, PROD)
    await scene.start(OLD)
    scene.cluster.refused[DEV] = REFUSED
    scene.edit(NEW)
    result = await scene.reconcile()
    assert (scene.names(DEV), scene.names(PROD)) == ({"old"}, {"renamed"})
    assert scene.reasons()["old"] == Reason.REPLACEMENT_PENDING
    assert result.after.get(DEV) != 0


async def test_a_refused_replacement_of_a_binding_keeps_only_the_people_that_it_names():
    scene = Reconciling()
    await scene.start(binding("alice", "bob"))
    scene.cluster.refused["renamed"] = REFUSED
    scene.edit(binding("bob", name="renamed"))
    await scene.reconcile()
    assert (scene.access(), scene.pending()) == ({"bob"}, {(DEV, "bob", Reason.REPLACEMENT_PENDING)})


async def test_an_invalid_target_is_tried_again_after_a_removal_in_its_namespace():
    scene = Reconciling()
    await scene.start(binding("alice"))
    scene.cluster.refused["renamed"] = REFUSED
    scene.edit(NEW)
    assert ((await scene.reconcile()).after[DEV], scene.names()) == (0, set())


async def test_a_removal_waits_for_its_wave():
    scene = Reconciling(DEV, PROD)
    await scene.start(OLD, NEW)
    scene.edit(NEW, rollout={"batchSize": 1})
    await scene.reconcile()
    assert (scene.names(DEV), scene.names(PROD)) == ({"renamed"}, {"old", "renamed"})


async def test_the_failures_of_a_removal_add_up_although_the_other_targets_succeed():
    scene = Reconciling()
    await scene.start(OLD, NEW)
    scene.cluster.problems["delete"] = Unavailable("no response")
    scene.edit(NEW)
    for failures in (1, 2):
        assert (await scene.reconcile()).after[DEV] > 0
        assert scene.current.retries.attempts == {DEV: failures}


@pytest.mark.parametrize("units", [[], [PROD]])
async def test_a_removal_beyond_the_budget_waits_for_its_confirmation(units):
    scene = Reconciling(DEV, PROD)
    await scene.start(OLD)
    scene.current.pruned = with_removals((), FLOOR, NOW.timestamp())
    scene.serve(DEV)
    await scene.reconcile(*units)
    assert (scene.cluster.sent, scene.reasons(PROD)) == ([], {"old": Reason.PRUNE_BLOCKED})

    [message] = [found["message"] for found in scene.current.parent.status["conditions"] if found["type"] == "PruneBlocked"]
    [digest] = re.findall(rf"{CONFIRM_PRUNE}=(\w+)", message)
    scene.edit(metadata={"annotations": {CONFIRM_PRUNE: digest}})
    await scene.reconcile()
    assert (scene.names(DEV), scene.names(PROD)) == ({"old"}, set())


async def test_the_reconcile_of_another_namespace_does_not_lift_the_block_of_the_budget():
    scene = Reconciling(DEV, PROD)
    await scene.start(OLD)
    scene.current.pruned = with_removals((), FLOOR, NOW.timestamp())
    scene.serve(DEV)
    await scene.reconcile()
    status = scene.current.parent.status
    await scene.reconcile(DEV)
    assert (scene.cluster.sent, scene.current.parent.status) == ([], status)


async def test_a_namespace_that_returns_after_the_plan_keeps_its_targets(monkeypatch):
    scene = Reconciling(DEV, PROD)
    await scene.start(OLD)
    actual = scene.plan_ctx

    async def refresh(_namespaces, **_):
        return actual

    def catch_up(plan):
        scene.configure(tenancy=actual.tenancy)
        return plan

    scene.serve(DEV)
    scene.configure(refresh=refresh, limit=catch_up)
    monkeypatch.setattr(Watching, "plan_context", lambda *_: scene.plan_ctx)
    await scene.reconcile()
    assert scene.names(PROD) == {"old"}


async def test_a_cordon_stops_the_removals_that_have_not_started():
    scene = Reconciling(DEV, PROD)
    await scene.start(OLD, NEW)
    scene.edit(NEW)
    scene.cordon_after_one_target()
    await scene.reconcile()
    assert scene.cluster.sent == [("delete", ACCOUNT, ME)]
