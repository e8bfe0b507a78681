"""Withdrawn people are removed from a binding that can be neither applied nor deleted."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold.apis.problems import Invalid, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.prune.forecast import forecast_bindings
from copyhold.manager.reconcile.prune.subjects import remove_withdrawn_people
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.plan.subjects import EDITOR
from copyhold.policy.prune.handover import SHORT_WAIT
from copyhold.policy.ssa.ownership import observe
from tests.support.build import MANAGER, ME, OTHER, parent
from tests.support.pruning import ACCOUNT, BINDING, CONTROLLER
from tests.support.reconciling import DEV, ROBOT, Reconciling, binding
from tests.support.stage import config_map, group

BOTH = binding("alice", "bob")
BOB = binding("bob")


async def without_alice(**policy):
    """A parent that has applied alice and bob, and whose spec now names only bob."""
    scene = Reconciling()
    await scene.start(BOTH, policy=policy)
    scene.edit(BOB, policy=policy)
    return scene


async def revoke_only(scene):
    """Revoke without applying a manifest. Returns the requeues."""
    forecast = await forecast_bindings(scene.ctx, scene.current)
    bindings = list(map(forecast.unfinished, forecast.bindings + forecast.removals))
    waiting, result = await remove_withdrawn_people(scene.ctx, scene.current, forecast.owner, bindings)
    scene.current.revocations = waiting
    return result.after


def managers_of_subjects(scene):
    return [entry["manager"] for entry in scene.read(BINDING)["metadata"]["managedFields"] if "f:subjects" in entry["fieldsV1"]]


async def test_a_refused_manifest_does_not_keep_a_withdrawn_person():
    scene = await without_alice()
    scene.cluster.refused["carol"] = Invalid(Reason.INVALID, "refused")
    scene.edit(binding("bob", "carol"))
    await scene.reconcile()
    assert (scene.access(), scene.pending()) == ({"bob"}, set())


async def test_a_removal_keeps_the_other_fields_and_is_reported_in_an_event():
    scene = await without_alice()
    labels = scene.read(BINDING)["metadata"]["labels"]
    assert await revoke_only(scene) == {}
    assert (scene.read(BINDING)["roleRef"], scene.read(BINDING)["metadata"]["labels"]) == (BOTH["roleRef"], labels)
    assert scene.events == [(scene.current.parent, "Normal", Reason.SUBJECTS_REMOVED, f"removed User alice from {BINDING.key}")]


async def test_a_revert_brings_a_removed_person_back():
    scene = await without_alice()
    await revoke_only(scene)
    scene.edit(BOTH)
    await scene.reconcile()
    assert scene.access() == {"alice", "bob"}


@pytest.mark.parametrize(
    ("force", "verb", "staying", "manager"), [(False, "patch", {"bob", "guest"}, EDITOR), (True, "apply", {"bob"}, MANAGER)]
)
async def test_a_person_whom_a_user_has_added_is_removed_only_with_force(force, verb, staying, manager):
    scene = await without_alice(force=force)
    scene.edit_subjects("alice", "bob", "guest")
    await revoke_only(scene)
    assert (scene.access(), managers_of_subjects(scene), scene.cluster.sent) == (staying, [manager], [(verb, ACCOUNT, ME)])
    assert scene.current.records[BINDING.key].fields == observe(scene.read(BINDING)).held_by(MANAGER).fields


async def test_a_user_may_add_a_removed_person_again():
    scene = await without_alice()
    await revoke_only(scene)
    scene.edit_subjects("alice", "bob")
    await revoke_only(scene)
    assert (scene.access(), scene.pending()) == ({"alice", "bob"}, set())


@pytest.mark.parametrize(
    ("added", "force", "verb", "failed"),
    [([], False, "apply", False), (["guest"], False, "patch", False), (["guest"], True, "apply", True)],
)
async def test_the_controller_removes_only_the_people_whom_the_parent_has_applied(added, force, verb, failed):
    scene = await without_alice(force=force)
    scene.edit_subjects("alice", "bob", *added)
    scene.cluster.forbid(f"{verb} {ACCOUNT}")
    assert await revoke_only(scene) == ({DEV: SHORT_WAIT} if failed else {})
    assert (scene.access(), scene.cluster.sent) == ({"bob", *added}, [(verb, CONTROLLER, ME)])
    assert scene.pending() == ({(DEV, "guest", Reason.FORBIDDEN)} if failed else set())
    assert [event[-1] for event in scene.events] == [f"removed User alice from {BINDING.key}"]


async def test_the_controller_writes_nothing_if_it_may_remove_no_person():
    scene = await without_alice(force=True)
    scene.edit_subjects("bob", "guest")
    scene.cluster.forbid(f"apply {ACCOUNT}")
    await revoke_only(scene)
    assert (scene.cluster.sent, scene.pending()) == ([], {(DEV, "guest", Reason.FORBIDDEN)})
    assert "bind on its role" in scene.current.revocations[BINDING.key].message


async def test_a_refused_removal_is_retried_and_does_not_quote_the_api_server():
    scene = await without_alice()
    scene.cluster.problems[f"apply {ACCOUNT}"] = Invalid(Reason.INVALID, "a secret value")
    assert await revoke_only(scene) == {DEV: SHORT_WAIT}
    assert (scene.cluster.sent, scene.events, scene.pending()) == ([], [], {(DEV, "alice", Reason.INVALID)})
    message = scene.current.revocations[BINDING.key].message
    assert "admission rules" in message
    assert "secret" not in message


async def test_an_unreadable_binding_keeps_its_earlier_report():
    scene = await without_alice()
    scene.cluster.forbid("apply")
    await revoke_only(scene)
    scene.cluster.problems = {f"get {CONTROLLER}": Unavailable("no response")}
    assert await revoke_only(scene) == {WHOLE: SHORT_WAIT}
    assert scene.pending() == {(DEV, "alice", Reason.FORBIDDEN)}


async def test_a_binding_that_the_controller_may_not_read_is_read_as_the_service_account():
    scene = await without_alice()
    scene.cluster.forbid(f"get {CONTROLLER}")
    await revoke_only(scene)
    assert scene.access() == {"bob"}


def delete(scene):
    del scene.cluster.stored[BINDING.resource, DEV, "oncall"]


def recreate(scene):
    scene.read(BINDING)["metadata"]["uid"] = "recreated"


def edit_unrecorded_people(scene):
    scene.current.put(BINDING.key, replace(scene.current.records[BINDING.key], people=None))
    scene.edit_subjects("alice", "guest")


@pytest.mark.parametrize(("change", "after"), [(delete, {}), (recreate, {}), (edit_unrecorded_people, {DEV: SHORT_WAIT})])
async def test_a_binding_that_changes_after_it_was_judged_is_not_written(monkeypatch, change, after):
    scene = await without_alice()
    forecast = await forecast_bindings(scene.ctx, scene.current)
    get = scene.cluster.get
    before_reads = iter([lambda _scene: None, change])

    async def racing(*where, **options):
        next(before_reads)(scene)
        return await get(*where, **options)

    monkeypatch.setattr(scene.cluster, "get", racing)
    _, result = await remove_withdrawn_people(
        scene.ctx, scene.current, forecast.owner, list(map(forecast.unfinished, forecast.bindings))
    )
    assert (scene.cluster.sent, scene.events, result.after) == ([], [], after)


@pytest.mark.parametrize(("theirs", "staying"), [(BOTH, {"alice", "bob"}), (BOB, {"bob"})])
async def test_a_person_stays_in_a_shared_binding_while_another_parent_names_them(theirs, staying):
    scene = await without_alice()
    mine = scene.current
    scene.created.add((ME, BINDING.key))
    await scene.start(BOTH, uid=OTHER)
    scene.edit(theirs)
    scene.current = mine
    assert await revoke_only(scene) == {DEV: SHORT_WAIT}
    assert scene.access() == staying


async def test_another_parent_has_a_short_time_to_take_over_the_people_of_a_binding():
    scene = Reconciling()
    mixed = binding("alice", ROBOT)
    await scene.start(mixed)
    scene.add_parent(parent("other", uid=OTHER, spec={"resources": [group(mixed)]}))
    scene.edit(config_map("settings"))
    assert (await scene.reconcile()).after[DEV] == SHORT_WAIT
    assert (scene.access(), scene.pending()) == ({"alice", ROBOT}, {(DEV, "alice", Reason.HANDOVER_PENDING)})

    scene.now += timedelta(seconds=SHORT_WAIT)
    await scene.reconcile()
    assert (scene.access(), scene.pending()) == ({ROBOT}, set())


async def test_a_binding_that_may_have_changed_to_orphan_keeps_its_people():
    scene = Reconciling()
    await scene.start(BOB)
    scene.edit(config_map("settings"))
    scene.current.note_orphans({BINDING.key: "the template is broken"}, "")
    await revoke_only(scene)
    assert (scene.cluster.sent, scene.pending()) == ([], {(DEV, "bob", Reason.ORPHAN_UNMATCHED)})
