"""The loop that finds and revokes the targets of deleted permits, one step at a time."""

import asyncio
from contextlib import nullcontext
from dataclasses import replace
from itertools import cycle
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import ACTIVE_UNTIL_PREFIX, ORIGIN_PREFIX
from copyhold.apis.problems import Stale, Unavailable
from copyhold.manager.kube.interfaces import Event
from copyhold.manager.permits.controller import leftovers
from copyhold.manager.permits.controller.leftovers import LEFTOVERS, RBAC_KINDS, RETRY_DELAY, REVIEW_PERIOD, LeftoverLoop
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.policy.account import Accounts
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.permits.status.schedule import standby_delay
from copyhold.policy.settings import ControllerSettings
from tests.support.build import ME, OTHER, parent, policy, want
from tests.support.pruning import ACCOUNT, BINDING, CONTROLLER, ENDED, LATER, MAP, TERMINATING, Scene, permit

DELETED = [("delete", CONTROLLER, ME)]


class Replica(Scene):
    """Stands in for the controller, the elector and the observer of the loop."""

    def __init__(self):
        super().__init__()
        self.seconds = 100.0
        self.leases = {LEFTOVERS}
        self.overdue = {}
        self.watched = set()
        self.index = self.plan_ctx.index
        self.informers = SimpleNamespace(begin=self.watched.update)
        self.cache = SimpleNamespace(parents=self.cached, exists=self.plan_ctx.exists, namespaces={})
        self.scheduler = SimpleNamespace(plan_context=lambda: self.plan_ctx)
        self.writing = Mock(return_value=nullcontext())
        self.loop = LeftoverLoop(self, self)

    def holds(self, uid):
        return uid in self.leases

    def stands(self, manifest, phase, overdue):
        assert (manifest["kind"], manifest["metadata"]["name"], phase) == ("ResourcePermit", manifest["metadata"]["uid"], "")
        self.overdue[manifest["metadata"]["uid"]] = overdue

    def add_leftover(self, desired=BINDING, ends=((ME, ENDED),), *, origin=True, **metadata):
        found = self.add_target(desired, *(permit(uid) for uid, _ in ends), **metadata)
        for (uid, until), entry in zip(ends, found["metadata"]["managedFields"], strict=True):
            found["metadata"]["annotations"][f"{ACTIVE_UNTIL_PREFIX}{uid}"] = until
            entry["fieldsV1"]["f:metadata"]["f:annotations"][f"f:{ACTIVE_UNTIL_PREFIX}{uid}"] = {}
        if not origin:
            del found["metadata"]["annotations"][f"{ORIGIN_PREFIX}{ME}"]
        self.loop.targets.changed(resource_of(desired), desired.key, Event("ADDED", found))
        return self.loop.targets[desired.key]

    async def writes_after(self, seconds=0.0):
        self.seconds += seconds
        await self.loop.revoke(self)
        return self.cluster.sent


@pytest.fixture
def replica(monkeypatch):
    running = Replica()
    monkeypatch.setattr(leftovers, "monotonic", lambda: running.seconds)
    return running


@pytest.mark.parametrize(("until", "writes"), [(ENDED, DELETED), (LATER, [])])
async def test_a_leftover_is_overdue_at_once_and_deleted_at_its_end(replica, until, writes):
    replica.cluster.forbid("get")
    replica.add_leftover(ends=[(ME, until)])
    assert await replica.writes_after() == writes
    assert replica.overdue == {ME: True}
    assert replica.watched == set(RBAC_KINDS)

    replica.loop.targets.clear()
    await replica.writes_after()
    assert replica.overdue == {ME: False}


@pytest.mark.parametrize("cached", [True, False])
async def test_the_target_of_an_existing_permit_is_no_leftover(replica, cached):
    replica.add_parent(permit(ME), cached=cached)
    replica.add_leftover()
    assert await replica.writes_after() == []


async def test_the_target_of_a_finished_permit_is_deleted_before_its_stated_end(replica):
    replica.add_parent(permit(ME, phase="Expired"))
    replica.add_leftover(ends=[(ME, LATER)])
    assert await replica.writes_after() == DELETED


@pytest.mark.parametrize(
    ("until", "recorded", "verb"), [(LATER, True, "apply"), (LATER, False, "delete"), (ENDED, True, "delete")]
)
async def test_a_leftover_stays_only_for_an_active_permit_that_has_recorded_it(replica, until, recorded, verb):
    replica.add_parent(permit(OTHER, until))
    replica.add_leftover(ends=[(ME, ENDED), (OTHER, until)])
    if recorded:
        replica.created.add((OTHER, BINDING.key))
    assert await replica.writes_after() == [(verb, CONTROLLER, ME)]


@pytest.mark.parametrize("user", [CONTROLLER, ACCOUNT])
@pytest.mark.parametrize(
    ("target", "created"), [(BINDING, False), (want("copyhold-system", kind="Namespace", namespace=""), True)]
)
async def test_an_adopted_leftover_and_the_namespace_of_the_controller_are_released(replica, user, target, created):
    replica.cluster.forbid(*{f"apply {CONTROLLER}"} - {f"apply {user}"})
    replica.add_leftover(target, created=created)
    assert await replica.writes_after() == [("apply", user, ME)]
    [(manager, body)] = replica.cluster.applied
    assert (manager, body["apiVersion"], body["kind"]) == (permit(ME).manager, target.ref.api_version, target.key.kind)


async def test_a_leftover_with_orphan_is_unlocked_and_not_overdue(replica):
    replica.add_leftover(replace(MAP, policy=policy(deletion="Orphan")))
    assert await replica.writes_after() == [("patch", CONTROLLER, ME)]
    assert replica.overdue == {}


@pytest.mark.parametrize(("created", "other_end", "emptied"), [(True, ENDED, True), (False, ENDED, False), (True, LATER, False)])
async def test_a_terminating_binding_is_emptied_if_its_permits_created_it_and_have_ended(replica, created, other_end, emptied):
    replica.add_leftover(ends=[(ME, ENDED), (OTHER, other_end)], created=created, **TERMINATING)
    assert await replica.writes_after() == ([("patch", CONTROLLER, ME)] if emptied else [])


@pytest.mark.parametrize(("target", "remedy"), [(BINDING, "or delete the object"), (MAP, "copyhold release ConfigMap")])
async def test_without_an_origin_no_service_account_is_impersonated_and_no_data_is_deleted(replica, target, remedy):
    replica.cluster.forbid(f"delete {CONTROLLER}")
    leftover = replica.add_leftover(target, origin=False)
    assert await replica.writes_after() == []
    assert remedy in leftover.problem


@pytest.mark.parametrize(("problem", "at_once"), [(Unavailable("no response"), []), (Stale("changed"), DELETED)])
async def test_a_failed_revocation_is_retried(replica, problem, at_once):
    replica.add_leftover()
    replica.cluster.problems["delete"] = problem
    await replica.writes_after()
    replica.cluster.problems.clear()
    assert await replica.writes_after() == at_once
    assert await replica.writes_after(RETRY_DELAY) == DELETED


@pytest.mark.parametrize("leads", [True, False])
async def test_a_standby_replica_revokes_after_the_leader_has_had_its_time(replica, leads):
    replica.loop.standby = True
    replica.leases = {LEFTOVERS} if leads else set()
    replica.add_leftover()
    assert await replica.writes_after() == (DELETED if leads else [])
    assert await replica.writes_after(standby_delay(0)) == DELETED
    assert bool(replica.overdue) is leads


@pytest.mark.parametrize(("leads", "standby"), [(True, False), (False, True), (False, False)])
async def test_the_loop_survives_errors_and_only_a_standby_revokes_without_the_lease(replica, monkeypatch, leads, standby):
    revoke = AsyncMock(side_effect=cycle([KeyError, Unavailable("no response")]))
    search = AsyncMock(side_effect=KeyError)
    monkeypatch.setattr(LeftoverLoop, "revoke", revoke)
    monkeypatch.setattr(LeftoverLoop, "search", search)
    monkeypatch.setattr(leftovers, "log", Mock())
    for delay in ("TICK", "FIRST_LIST", "RETRY_DELAY"):
        monkeypatch.setattr(leftovers, delay, 0)
    replica.loop.standby = standby
    replica.leases = {LEFTOVERS} if leads else set()

    running = asyncio.create_task(replica.loop.run(replica))
    for _ in range(10):
        await asyncio.sleep(0)
    running.cancel()
    with pytest.raises(asyncio.CancelledError):
        await running

    assert (revoke.await_args_list.count(((replica,),)) > 2) is (leads or standby)
    assert search.await_args_list.count(((replica,),)) == leads  # the second search follows after LIST_PERIOD
    assert {call.args for call in replica.writing.call_args_list} == ({(LEFTOVERS,)} if leads else set())


async def test_the_search_watches_each_kind_with_a_leftover_as_soon_as_it_may(replica):
    kinds = ("Synced", "Unlistable", "Unwatchable", "Broken", "Permanent", "Leftover")
    targets = {kind: want(kind=kind, api="example.com/v1") for kind in kinds}
    targets["Global"] = want(kind="Global", api="example.com/v1", namespace="")
    for kind, target in targets.items():
        replica.add_target(target, parent() if kind == "Permanent" else permit(ME))
    replica.index.mark_synced("example.com", "Synced")
    denied = {("unlistables", "list"), ("unwatchables", "watch")}

    async def review(resource, namespace, manifest):
        asked = manifest["spec"]["resourceAttributes"]
        if asked["resource"] == "brokens":
            raise Unavailable("no response")
        return {"status": {"allowed": asked["group"] == "example.com" and (asked["resource"], asked["verb"]) not in denied}}

    async def watched_after(seconds):
        replica.seconds += seconds
        await replica.loop.search(replica)
        return {resource.kind for resource in replica.watched}

    verbs = frozenset({"list", "watch", "delete"})
    replica.cluster.served = AsyncMock(return_value=[replace(resource_of(target), verbs=verbs) for target in targets.values()])
    replica.cluster.create = review
    assert await watched_after(0) == {"Leftover", "Global"}
    denied.clear()
    assert await watched_after(REVIEW_PERIOD - 1) == {"Leftover", "Global"}
    assert await watched_after(1) == {"Leftover", "Global", "Unlistable", "Unwatchable"}


async def test_the_kinds_that_cannot_be_searched_are_logged_once_after_a_restore(replica, monkeypatch):
    monkeypatch.setattr(leftovers, "log", Mock())
    replica.cluster.served = AsyncMock(return_value=[replace(resource_of(MAP), verbs=frozenset({"list", "watch", "delete"}))])
    replica.cluster.create = AsyncMock(return_value={"status": {"allowed": False}})
    replica.cache.namespaces["shop"] = {"metadata": {"uid": "shop", "labels": {RESTORE_LABEL: "restore"}}}
    for _ in range(2):
        await replica.loop.search(replica)
    assert [call.kwargs["resources"] for call in leftovers.log.warning.call_args_list] == [["configmaps"]]


async def test_a_refused_release_is_logged_once_and_does_not_advise_a_deletion(replica, monkeypatch):
    monkeypatch.setattr(leftovers, "log", Mock())
    replica.cluster.forbid("apply")
    replica.add_leftover(created=False)
    for _ in range(2):
        await replica.writes_after(RETRY_DELAY)
    found, refused = (call.kwargs for call in leftovers.log.warning.call_args_list)
    assert found["target"] == refused["target"] == str(BINDING.key)
    assert "copyhold release RoleBinding" in refused["message"]


async def test_the_service_account_of_the_permit_empties_a_binding_if_the_controller_may_not(replica):
    replica.plan_ctx = replace(replica.plan_ctx, settings=ControllerSettings(Accounts(default=Identity("platform", "another"))))
    replica.cluster.forbid(f"patch {CONTROLLER}")
    replica.add_leftover(**TERMINATING)
    assert await replica.writes_after() == [("patch", ACCOUNT, ME)]


async def test_a_standby_replica_does_not_revoke_early(replica):
    replica.loop.standby, replica.leases = True, set()
    replica.add_leftover()
    await replica.writes_after()
    assert await replica.writes_after(standby_delay(0) - 0.1) == []


@pytest.mark.parametrize("cached", [True, False])
async def test_the_metadata_of_permits_is_listed_only_if_one_is_not_cached(replica, cached):
    replica.cluster.list = AsyncMock(wraps=replica.cluster.list)
    replica.add_parent(permit(ME), cached=cached)
    replica.add_leftover()
    await replica.writes_after()
    assert [call.kwargs for call in replica.cluster.list.await_args_list] == ([] if cached else [{"metadata": True}])


async def test_the_search_reads_only_the_metadata_of_managed_objects(replica):
    replica.cluster.served = AsyncMock(return_value=[replace(resource_of(MAP), verbs=frozenset({"list", "watch", "delete"}))])
    replica.cluster.create = AsyncMock(return_value={"status": {"allowed": True}})
    replica.cluster.list = AsyncMock(wraps=replica.cluster.list)
    await replica.loop.search(replica)
    assert replica.cluster.list.await_args.kwargs == {"labels": "copyhold.dev/managed=true", "metadata": True}
