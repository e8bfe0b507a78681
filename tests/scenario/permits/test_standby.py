"""A replica revokes the overdue permits of another replica's shard, and writes nothing else."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from itertools import chain, repeat
from types import SimpleNamespace
from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND, TRANSITION
from copyhold.apis.kind import Parent
from copyhold.manager.permits.controller import leftovers, standby
from copyhold.manager.reconcile.context import Clock
from copyhold.policy.kube.timestamps import format_time, parse_time
from tests.scenario.permits.actions import given
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.permit.leftovers import Search, force_away, search
from tests.support.permits import Permits

__all__ = ["search"]


@pytest.fixture(autouse=True)
def _short_delays(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (standby, leftovers):
        monkeypatch.setattr(module, "standby_delay", lambda attempts: 0.05 * (attempts + 1))


def lose_shard(manager: RunningController, permit: Manifest, hours: float) -> None:
    """Assign the permit to a replica that does nothing, and move the clock."""
    uid = permit["metadata"]["uid"]

    async def lose(controller: Any) -> None:
        await controller.idle()
        holds, ours = controller.elector.holds, standby.PermitStandby(controller.permits.keyring)
        controller.elector.holds = lambda other: other != uid and holds(other)
        only_ours = lambda ctx, other, parent: ours(ctx, other, parent if other == uid else None)  # noqa: E731
        controller.extensions = replace(controller.extensions, standby=only_ours)
        controller.lost(0, lambda other: other == uid)
        manager.clock.forward(hours=hours)
        manager.sent.clear()

    manager.call(lose)


@pytest.mark.e2e(but="time")
@pytest.mark.parametrize("end", ["time", "status", "annotation", "deletion"])
def test_access_ends_although_the_replica_of_the_permit_does_nothing(permits: Permits, end: str) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template(defaultDuration="1h", keepFor="24h"))
    lose_shard(manager, permit, hours=2 if end == "time" else 0)
    if end == "status":
        permits.patch(permit, phase="Expired").expect(200)
    elif end == "annotation":
        stage.api.merge_patch(permit, {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200)
    elif end == "deletion":
        stage.api.delete(permit).expect(200)
    stage.gone(ref("v1", "ConfigMap", "temporary", permits.home))
    manager.idle()
    assert {sent.method for sent in manager.sent if sent.writes and permits.home in sent.path} == {"DELETE"}
    assert stage.read(permit)["status"]["processedItems"]
    manager.restart()
    stage.becomes(permit, lambda live: live["status"]["conditions"][0]["reason"] == "Expired")


@pytest.mark.e2e(but="ended")
@pytest.mark.parametrize("cached", ["ended", "unsigned annotation"])
def test_an_active_permit_is_not_revoked(permits: Permits, cached: str) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template(defaultDuration="1h"))
    uid = permit["metadata"]["uid"]

    async def stand_by(controller: Any) -> None:
        parent, ours = controller.cache.parents[uid], standby.PermitStandby(controller.permits.keyring)
        if cached == "ended":
            await ours._revoke(controller.ctx, Parent(parent.kind, permit | {"status": permit["status"] | {"phase": "Failed"}}))
            return
        request = f'{{"uid": "{uid}", "status": {{"phase": "Expired"}}, "key": "k", "signature": "s"}}'
        forged = permit | {"metadata": permit["metadata"] | {"annotations": {TRANSITION: request}}}
        assert not await ours._has_ended(controller.ctx, Parent(parent.kind, forged))

    manager.idle()
    manager.sent.clear()
    manager.call(stand_by)
    assert [sent for sent in manager.sent if sent.method == "DELETE"] == []
    assert stage.read(ref("v1", "ConfigMap", "temporary", permits.home))


async def test_an_end_between_two_readings_of_the_clock_is_not_missed() -> None:
    """The timer fires within microseconds of the end."""
    until = parse_time("2026-01-01T00:00:00Z")
    readings = chain([until - timedelta(microseconds=1)], repeat(until))
    status = {"phase": "Active", "active": {"until": format_time(until)}, "processedItems": [{}]}
    ctx: Any = SimpleNamespace(clock=Clock(lambda: next(readings)))
    permit = Parent(KIND, {"metadata": {"uid": "u"}, "status": status})
    assert await standby.PermitStandby(None)(ctx, "u", permit) == 1e-6


def test_the_target_of_a_deleted_permit_is_revoked_by_any_replica(permits: Permits, search: Search) -> None:
    stage, target = permits.stage, ref("v1", "ConfigMap", "temporary", permits.home)
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template(defaultDuration="1h"))
    force_away(permits, manager, permit)
    manager.clock.forward(hours=2)
    manager.start()

    async def stand_by(controller: Any) -> None:
        loop = controller.leftovers
        loop.standby, loop.observer = True, replace(loop.observer, stands=search._stands)
        controller.informers.begin([await controller.cluster.resource("v1", "ConfigMap")])
        controller._tasks.append(asyncio.create_task(loop.run(controller)))

    manager.call(stand_by)
    eventually(lambda: stage.api.get(target).status == 404)
    assert search.overdue == set()
