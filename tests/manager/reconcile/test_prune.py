"""The order of removals, the records that are saved before them, and the requeues of those that wait."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE, FINALIZER, MANAGED
from copyhold.apis.problems import Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.prune.step import prune, record_choices
from copyhold.manager.reconcile.prune.unfinished_bindings import remaining_bindings
from copyhold.manager.reconcile.prune.waits import OUTDATED_DELAY, poll_removals
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.prune.confirmations import delays, is_confirmed
from copyhold.policy.prune.evidence import NO_APPLIES
from copyhold.policy.prune.handover import SHORT_WAIT
from copyhold.policy.prune.orphaning import orphan_groups
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.ssa.lineage import Lineage
from copyhold.policy.tenancy import tenancy
from tests.support.build import ME, OTHER, parent, record, want
from tests.support.policy.tenancy import space, tenant
from tests.support.pruning import BINDING, ENDED, MAP, TERMINATING, save_nothing
from tests.support.removals import DATABASE, SPACE, RemovalScene, binding

GUARDED = parent(finalizers=[FINALIZER])


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


async def state_for(scene, plan, *others):
    return await scene.state(GUARDED, *(decision.item.record for decision in plan.decisions), *others)


async def test_a_binding_of_people_is_deleted_before_the_other_targets(scene):
    plan = scene.removal(DATABASE, BINDING)
    await prune(scene.ctx, await state_for(scene, plan), plan, save_nothing, NO_APPLIES)
    assert scene.cluster.log == ["delete rolebindings oncall", "delete databases orders"]


async def test_a_binding_whose_removal_has_started_is_not_deleted_again(scene):
    running, finished = binding("running", "alice"), binding("finished", "alice")
    state = await scene.state(GUARDED, record(BINDING), record(running))
    state.in_flight.add(running.key)
    await prune(scene.ctx, state, scene.removal(BINDING, running, finished), save_nothing, NO_APPLIES)
    assert scene.cluster.log == ["delete rolebindings oncall"]


async def test_only_the_bindings_that_failed_or_wait_long_remain_for_the_revocation(scene):
    failed, delayed, running, deleted = map(binding, ("failed", "delayed", "running", "deleted"))
    plan = scene.removal(failed, delayed, running, deleted, MAP, reason=Reason.UNAVAILABLE)
    waiting = scene.removal(BINDING).decisions[0].postponed(Reason.PRUNE_BLOCKED, "too many removals")
    plan = plan.having((*plan.decisions, waiting))
    state = await state_for(scene, plan)
    state.put(deleted.key, None)
    state.in_flight.add(running.key)
    state.retries.postpone([delayed.key], since=100.0)
    causes = {decision.key: cause for decision, cause in remaining_bindings(state, plan)}
    assert causes == {failed.key: Reason.UNAVAILABLE, BINDING.key: Reason.PRUNE_BLOCKED}


async def test_a_binding_that_cannot_be_deleted_loses_its_people(scene):
    state = await state_for(scene, scene.removal(BINDING))
    scene.cluster.problems["delete"] = Unavailable("the webhook has failed")
    await prune_all(scene.ctx, state, save_nothing)
    [(_, applied)] = scene.cluster.applied
    assert not applied["subjects"]


@pytest.mark.parametrize(("waited", "after"), [(0, 120), (100, 20), (119.5, OUTDATED_DELAY)])
async def test_data_whose_source_may_return_is_requeued_for_the_end_of_its_wait(scene, waited, after):
    plan = scene.removal(MAP)
    plan = plan.having((*plan.decisions, *scene.removal(DATABASE, change=PendingChange(missing=ENDED)).decisions))
    scene.now += timedelta(seconds=waited)
    result = await prune(scene.ctx, await state_for(scene, plan), plan, save_nothing, NO_APPLIES)
    assert (scene.cluster.log, result.after) == (["delete configmaps settings"], {"solar-dev": after})


async def test_a_target_that_the_current_tenancy_wants_stays_until_the_next_reconcile(scene):
    async def refresh(_namespaces, *, all_tenants):
        return scene.plan_ctx

    scene.configure(refresh=refresh)
    scene.desired[ME] = [MAP]
    plan = scene.removal(MAP)
    state = await state_for(scene, plan)
    state.retries.postpone([MAP.key], since=0.0)
    ctx = replace(scene.ctx, settings=ControllerSettings(patience=5.0))
    result = await prune(
        ctx, state, plan, save_nothing, NO_APPLIES, planned_tenancy=tenancy([tenant("solar")], [space("solar-dev", of="solar")])
    )
    assert (scene.cluster.sent, result.after) == ([], {WHOLE: OUTDATED_DELAY})

    await prune(ctx, state, plan, save_nothing, NO_APPLIES)  # the delay does not start again
    assert scene.read(MAP) is None


@pytest.mark.parametrize(("overdue", "reason"), [(SHORT_WAIT - 1, Reason.SUCCEEDED), (SHORT_WAIT, Reason.HANDOVER_PENDING)])
async def test_a_target_is_not_offered_to_a_parent_that_is_about_to_lose_its_source(scene, overdue, reason):
    source = want("source")
    scene.add_peer(OTHER, replace(MAP, lineage=Lineage(via=source.key)))
    plan = scene.removal(MAP)
    state = await state_for(scene, plan, record(source))
    state.retries.postpone([MAP.key, source.key], since=scene.ctx.clock.monotonic() - 5.0 - overdue)
    await prune(replace(scene.ctx, settings=ControllerSettings(patience=5.0)), state, plan, save_nothing, NO_APPLIES)
    assert (scene.cluster.sent, state.records[MAP.key].reason) == ([], reason)


async def test_a_namespace_is_saved_as_an_orphan_before_the_first_write(scene):
    saved = []

    async def save(**_):
        saved.append((state.records[SPACE.key].policy.deletion, list(scene.cluster.sent)))

    scene.add_peer(OTHER, DATABASE, policy={"deletion": "Orphan"})
    scene.inventories[OTHER] = [record(DATABASE)]
    plan = scene.removal(SPACE)
    state = await state_for(scene, plan, record())
    await prune(scene.ctx, state, plan, save, NO_APPLIES)
    assert saved[0] == ("Orphan", [])
    assert MANAGED not in scene.read(SPACE)["metadata"]["labels"]


@pytest.mark.parametrize("skips_wave", [True, False])
async def test_a_removal_that_is_planned_again_still_skips_its_wave(scene, skips_wave):
    plan = scene.removal(MAP)
    plan = plan.having(replace(decision, skips_wave=skips_wave) for decision in plan.decisions)
    scene.add_target(MAP, parent())
    state = await state_for(scene, plan)
    applies = NO_APPLIES._replace(postponed=lambda decision: not decision.skips_wave)
    await prune(scene.ctx, state, plan, save_nothing, applies)
    assert (scene.read(MAP) is None) is skips_wave


async def test_a_fresh_prune_deletes_a_target_that_the_watch_still_shows_as_terminating(scene):
    scene.plan_ctx.index.mark_synced("", "ConfigMap")
    scene.plan_ctx.index.put("", "ConfigMap", scene.add_target(MAP, parent(), uid="old", **TERMINATING))
    await prune_all(scene.ctx, await state_for(scene, scene.removal(MAP)), save_nothing, fresh=True)
    assert scene.read(MAP) is None


@pytest.mark.parametrize(("metadata", "units"), [({}, {"solar-dev", "lunar-dev"}), (TERMINATING, {WHOLE})])
async def test_each_waiting_unit_is_polled_and_a_deleted_parent_as_a_whole(scene, metadata, units):
    records = record(SPACE, reason=Reason.CONTENTS_PENDING), record(unit="lunar-dev", reason=Reason.TERMINATING)
    assert poll_removals(scene.ctx, await scene.state(parent(**metadata), *records)).after.keys() == units


async def test_a_confirmation_and_a_change_to_orphan_are_recorded_without_a_write_to_a_target(scene):
    state = await scene.state(GUARDED, record(), record(DATABASE, reason=Reason.CONFIRMATION_PENDING))
    [(_, message)] = delays(state.parent, state.records)
    state.use(scene.add_peer(ME, MAP, policy={"deletion": "Orphan"}, annotations={CONFIRM_PRUNE: message.rpartition("=")[2]}))
    await record_choices(scene.ctx, state)
    assert is_confirmed(state.records[DATABASE.key], Reason.CONFIRMATION_PENDING)
    assert (state.records[MAP.key].policy.deletion, state.last_plan.orphan_groups) == ("Orphan", orphan_groups(state.parent))
    assert scene.cluster.sent == []
