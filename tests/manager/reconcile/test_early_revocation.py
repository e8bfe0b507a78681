"""Withdrawn access ends, or is reported, while a parent is cordoned, blocked, queued or slow."""

import asyncio
from dataclasses import replace
from unittest.mock import Mock

import pytest

from copyhold.apis.problems import Invalid, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.reconcile.early_revocation import revoke_early, revoking_if_slow
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.reconcile.prune import forecast
from copyhold.manager.transport.client import REVOKING
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.prune.budget import FLOOR, with_removals
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import tenancy
from tests.support.build import ME, OTHER, parent, record
from tests.support.policy.tenancy import space, tenant
from tests.support.pruning import ACCOUNT, BINDING, ENDED, NOW
from tests.support.reconciling import BROKEN, DEV, PROD, ROBOT, Reconciling, binding
from tests.support.stage import config_map, group

SETTINGS = config_map("settings")
BOTH = binding("alice", "bob")
BOB = binding("bob")
GLOBAL = binding("alice", kind="ClusterRoleBinding")
DEPENDENT = {"dependsOn": [{"name": "missing"}]}
IN_WAVES = {"rollout": {"batchSize": 1}, "policy": {"rollout": "Waves"}}
EDITS = pytest.mark.parametrize(("targets", "staying"), [([BOB], {"bob"}), ([], set())], ids=["a person", "the binding"])


@pytest.fixture(autouse=True)
def small_batches(monkeypatch):
    """Each namespace is a batch."""
    monkeypatch.setattr("copyhold.policy.agenda.batching.BATCH", 1)


async def queued(scene):
    return await revoke_early(scene.ctx, scene.current)


async def blocked(scene):
    scene.edit(**DEPENDENT)
    return await scene.reconcile()


async def slow(scene, interruption=None):
    """A reconcile that hangs until a revocation has started beside it."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("copyhold.manager.reconcile.early_revocation.SLOW", 0)
        interruption = interruption or Interruption(scene.ctx.scheduler, scene.current)
        async with revoking_if_slow(scene.ctx, scene.current, interruption) as result:
            await asyncio.sleep(0)
            await asyncio.sleep(0)
    return result


@EDITS
@pytest.mark.parametrize("run", [queued, blocked, slow])
async def test_withdrawn_access_ends_in_all_namespaces_and_other_changes_wait(run, targets, staying):
    scene = Reconciling(DEV, PROD)
    scene.configure(memory=PlanMemory(1 << 20))
    await scene.start(BOTH, SETTINGS)
    scene.edit(*targets, config_map("new"))
    await run(scene)
    assert scene.access(DEV) == scene.access(PROD) == staying
    assert scene.cluster.sent == [("apply" if staying else "delete", ACCOUNT, ME)] * 2
    assert scene.names() - {"oncall"} == {"settings"}
    assert not scene.pending()


@pytest.mark.parametrize("run", [queued, blocked])
@pytest.mark.parametrize(("others", "forbidden"), [([ROBOT], []), ([], ["delete"])])
async def test_a_binding_that_must_stay_loses_its_people(run, others, forbidden):
    scene = Reconciling()
    await scene.start(binding("alice", *others))
    scene.edit(SETTINGS)
    scene.cluster.forbid(*forbidden)
    await run(scene)
    assert (scene.names(), scene.access()) == ({"oncall"}, set(others))


@pytest.mark.parametrize("run", [queued, blocked])
async def test_a_person_keeps_access_until_a_renamed_binding_exists(run):
    scene = Reconciling()
    await scene.start(BOTH)
    scene.edit(binding("bob", name="renamed"))
    await run(scene)
    assert (scene.access(), scene.reasons()) == ({"bob"}, {"oncall": Reason.REPLACEMENT_PENDING})
    assert not scene.current.records[BINDING.key].change.number


async def test_a_replacement_that_has_already_failed_still_keeps_its_people():
    scene = Reconciling()
    await scene.start(BOB)
    scene.cluster.refused["renamed"] = Invalid(Reason.INVALID, "refused")
    scene.edit(binding("bob", name="renamed"))
    await scene.reconcile()
    change = scene.current.records[BINDING.key].change
    await queued(scene)
    assert (scene.access(), scene.current.records[BINDING.key].change) == ({"bob"}, change)


@EDITS
async def test_a_cordoned_parent_only_reports_withdrawn_access(targets, staying):
    scene = Reconciling()
    await scene.start(BOTH, SETTINGS)
    scene.edit(*targets, config_map("new"), cordoned=True)
    await queued(scene)
    await scene.reconcile()
    assert scene.cluster.sent == []
    assert scene.pending() == {(DEV, user, Reason.CORDONED) for user in {"alice", "bob"} - staying}


async def test_a_parent_without_its_finalizer_revokes_nothing():
    scene = Reconciling()
    await scene.start(BOTH)
    scene.edit(BOB, metadata={"finalizers": []})
    assert ((await queued(scene)).after, scene.cluster.sent) == ({}, [])


@pytest.mark.parametrize("cordoned", [False, True])
async def test_a_deleted_parent_revokes_without_a_delay_or_a_budget(cordoned):
    scene = Reconciling()
    await scene.start(BOTH, SETTINGS)
    scene.ctx = replace(scene.ctx, settings=ControllerSettings(patience=5.0))
    scene.current.pruned = with_removals((), FLOOR, NOW.timestamp())
    scene.edit(metadata={"deletionTimestamp": ENDED}, cordoned=cordoned)
    await queued(scene)
    assert (scene.names(), scene.cluster.sent) == ({"settings"}, [("delete", ACCOUNT, ME)])


@pytest.mark.parametrize("run", [queued, blocked])
async def test_the_delete_budget_does_not_delay_the_binding_of_a_person(run):
    scene = Reconciling()
    await scene.start(BOB, SETTINGS, config_map("old"))
    scene.current.pruned = with_removals((), FLOOR - 1, NOW.timestamp())
    scene.edit(SETTINGS)
    await run(scene)
    assert (scene.access(), [verb for verb, *_ in scene.cluster.sent]) == (set(), ["delete"])


@EDITS
@pytest.mark.parametrize("run", [queued, blocked])
async def test_access_in_waves_ends_only_in_the_first_wave(run, targets, staying):
    scene = Reconciling(DEV, PROD)
    await scene.start(BOTH, SETTINGS, policy=IN_WAVES["policy"])
    scene.edit(*targets, SETTINGS, **IN_WAVES)
    result = await run(scene)
    assert (scene.access(DEV), scene.access(PROD)) == (staying, {"alice", "bob"})
    if run is blocked:
        assert scene.pending() == {(PROD, user, Reason.ROLLOUT_PENDING) for user in {"alice", "bob"} - staying}
    else:
        assert PROD not in result.after


@pytest.mark.parametrize("run", [queued, slow])
@pytest.mark.parametrize(("targets", "after"), [([BOB], {DEV: 0}), ([BOTH, binding("carol", name="new")], {})])
async def test_only_the_namespace_of_an_edited_binding_is_reconciled_again(run, targets, after):
    scene = Reconciling()
    await scene.start(BOTH)
    scene.edit(*targets)
    assert (await run(scene)).after == after


@pytest.mark.parametrize(
    ("targets", "tenants", "staying", "reported"),
    [
        pytest.param([GLOBAL], {}, True, False, id="rendered"),
        pytest.param([], {}, False, False, id="removed"),
        pytest.param([BROKEN], {}, True, True, id="a template fails"),
        pytest.param([], {"unclear": frozenset({"lunar"})}, True, True, id="a Tenant is invalid"),
    ],
)
async def test_a_binding_of_several_namespaces_is_deleted_only_if_none_may_want_it(targets, tenants, staying, reported):
    scene = Reconciling(DEV, PROD)
    await scene.start(GLOBAL, SETTINGS)
    scene.configure(tenancy=replace(scene.plan_ctx.tenancy, **tenants))
    scene.edit(*targets, SETTINGS)
    await blocked(scene)
    assert scene.cluster.sent == ([] if staying else [("delete", ACCOUNT, ME)])
    assert scene.pending() == ({("", "alice", Reason.UNRESOLVED)} if reported else set())


@pytest.mark.parametrize(
    "spec",
    [{"resources": [group(BOB, policy={"condition": "("})]}, {"resources": [group(BOB, BROKEN)], **DEPENDENT}],
    ids=["an invalid spec", "a failed template"],
)
async def test_a_parent_that_cannot_render_prunes_only_the_namespaces_that_have_left(spec):
    scene = Reconciling(DEV, PROD)
    await scene.start(BOTH, SETTINGS)
    scene.serve(DEV)
    scene.edit(**spec)
    await scene.reconcile()
    assert (scene.access(DEV), scene.names(PROD)) == ({"alice", "bob"}, set())
    assert scene.pending() == {(DEV, user, Reason.UNRESOLVED) for user in ("alice", "bob")}


@EDITS
async def test_an_outdated_spec_revokes_nothing(targets, staying):
    scene = Reconciling()
    await scene.start(BOTH)
    scene.edit(*targets, SETTINGS)
    scene.edit(BOTH, running=True)
    await queued(scene)
    assert scene.cluster.sent == []


@EDITS
@pytest.mark.parametrize("was_interrupted", [False, True])
async def test_an_edit_that_withdraws_access_interrupts_a_slow_reconcile(targets, staying, was_interrupted):
    scene = Reconciling()
    await scene.start(BOTH, SETTINGS)
    scene.current.was_interrupted = was_interrupted
    interruption = Interruption(scene.ctx.scheduler, scene.current)
    scene.edit(*targets, SETTINGS, running=True)
    await slow(scene, interruption)
    assert (scene.access(), interruption.is_due()) == (staying, True)


async def test_another_edit_does_not_interrupt_two_reconciles_in_a_row():
    scene = Reconciling()
    await scene.start(BOTH, SETTINGS)
    scene.current.note_interrupted()
    interruption = Interruption(scene.ctx.scheduler, scene.current)
    scene.edit(BOTH, binding("carol", name="new"), running=True)
    await slow(scene, interruption)
    assert (scene.cluster.sent, interruption.is_due()) == ([], False)


async def test_a_slow_reconcile_survives_an_outage_of_its_revocation_but_not_a_bug():
    scene = Reconciling()
    await scene.start(BOTH)
    scene.edit(SETTINGS)
    scene.cluster.problems["get"] = Unavailable("no response")
    await slow(scene)
    scene.cluster.problems["get"] = ZeroDivisionError()
    with pytest.raises(ZeroDivisionError):
        await slow(scene)


async def test_a_slow_reconcile_revokes_on_the_reserved_connections():
    scene = Reconciling()
    await scene.start(BOTH)
    scene.edit(SETTINGS)
    reserved = []
    scene.cluster.fault = lambda _write: reserved.append(REVOKING.get()) or ""
    await slow(scene)
    assert (reserved, REVOKING.get()) == ([True], False)


async def test_a_cordon_stops_the_revocations_that_have_not_started():
    scene = Reconciling(DEV, PROD)
    await scene.start(BOB)
    scene.edit(SETTINGS)
    scene.cordon_after_one_target()
    await queued(scene)
    assert scene.cluster.sent == [("delete", ACCOUNT, ME)]


@pytest.mark.parametrize("run", [queued, Reconciling.reconcile])
async def test_the_delete_budget_allows_half_of_a_large_parent(run):
    scene = Reconciling()
    staying = [config_map(f"map-{number}") for number in range(FLOOR + 1)]
    await scene.start(BOB, *staying)
    scene.current.pruned = with_removals((), FLOOR, NOW.timestamp())
    scene.edit(*staying)
    await run(scene)
    assert not scene.access()


async def test_a_binding_that_another_parent_renders_is_offered_to_it_first():
    scene = Reconciling()
    await scene.start(BOB)
    scene.add_parent(parent("other", uid=OTHER, spec={"resources": [group(BOB)]}))
    scene.edit(SETTINGS)
    await queued(scene)
    assert (scene.access(), scene.reasons()) == ({"bob"}, {"oncall": Reason.HANDOVER_PENDING})


async def test_an_existing_binding_does_not_count_as_a_replacement():
    scene = Reconciling()
    await scene.start(BOB, binding("carol", name="existing"))
    scene.edit(binding("bob", "carol", name="existing"))
    await queued(scene)
    assert scene.names() == {"existing"}


async def test_a_binding_of_several_namespaces_stays_if_only_the_first_batch_renders_it():
    scene = Reconciling(DEV, PROD)
    await scene.start(GLOBAL, SETTINGS)
    spaces = [space(DEV, of="solar", labels={"stage": "dev"}), space(PROD, of="solar")]
    scene.configure(tenancy=tenancy([tenant("solar")], spaces))
    scene.edit(resources=[group(SETTINGS), group(GLOBAL, namespaceSelector={"matchLabels": {"stage": "dev"}})])
    await queued(scene)
    assert scene.access("") == {"alice"}


async def test_shared_removals_are_compared_with_the_items_of_all_batches(monkeypatch):
    scene = Reconciling(DEV, PROD)
    await scene.start(BOTH)
    plan_units = forecast.plan_units

    async def with_an_item(*arguments):
        proposal = await plan_units(*arguments)
        return replace(proposal, item_digests={(unit.key, "g"): "f/1" for unit in proposal.rendered})

    monkeypatch.setattr(forecast, "plan_units", with_an_item)
    monkeypatch.setattr(forecast, "with_item_changes", marking := Mock(wraps=forecast.with_item_changes))
    await queued(scene)
    assert marking.call_args.args[1].uid == ME
    assert marking.call_args.args[3].keys() == {(DEV, "g"), (PROD, "g")}


def test_a_forecast_keeps_the_cause_of_a_removal_but_not_its_number():
    planned = record(BINDING, change=PendingChange(7, follows=True))
    removal = Decision(Item(BINDING.key, None, None, planned), Verb.REMOVE, Reason.DELETING)
    assert forecast._with_recorded_number(Mock(records={}), removal).item.record.change == PendingChange(follows=True)
