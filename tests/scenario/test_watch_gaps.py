"""A target that is created and deleted while its watch is interrupted, so that no event reports it."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Any, cast

import pytest

from copyhold.apis.problems import Expired
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Applied, Event, Resource
from tests.scenario.cases.reconciles import OPEN
from tests.support.api import Manifest
from tests.support.stage import Stage, config_map, group


class Gap:
    """Wraps a cluster, so that the first watch of ConfigMaps delivers nothing and expires on request.

    Applies wait for that watch. `unanswered` runs after the first apply, whose response is delayed until the gap ends.
    """

    def __init__(self, inner: ApiCluster, unanswered: Callable[[], object] | None) -> None:
        self._inner, self._unanswered = inner, unanswered
        self._begun, self._expired, self._listed = asyncio.Event(), asyncio.Event(), asyncio.Event()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    async def end(self) -> None:
        """Let the watch expire, and wait until the new list is processed."""
        self._expired.set()
        await self._listed.wait()

    async def watch(self, resource: Resource, *where: str, **how: Any) -> AsyncIterator[Event]:
        """Watch normally after the gap."""
        if resource.kind == "ConfigMap":
            if not self._begun.is_set():
                self._begun.set()
                await self._expired.wait()
                raise Expired("too old resource version")
            self._listed.set()
        async for event in self._inner.watch(resource, *where, **how):
            yield event

    async def apply(self, *what: Any, **how: Any) -> Applied:
        """Apply once the gap has begun."""
        await self._begun.wait()
        applied = await self._inner.apply(*what, **how)
        if self._unanswered is not None and not self._expired.is_set():
            await asyncio.to_thread(self._unanswered)
            await self.end()
        return applied


@pytest.mark.e2e(but="response during the gap")
@pytest.mark.parametrize("answered", [True, False], ids=["response during the gap", "response after the gap"])
def test_target_created_and_deleted_during_a_watch_gap_is_recreated(stage: Stage, answered: bool) -> None:
    """The list after the gap equals the list before it, but it still proves that the target is deleted."""
    target = config_map("x", {"a": "1"}, stage.home)
    deleted: list[Manifest] = []

    def delete() -> None:
        deleted.append(stage.read(target))
        stage.api.delete(target).expect(200)

    manager = stage.wrapped_manager(lambda cluster: Gap(cluster, None if answered else delete))
    stage.ready(stage.global_resource("gap", group(target, policy=OPEN), scope="None", resyncPeriod="0s"))
    if answered:
        manager.idle()
        delete()
        manager.call(lambda controller: cast(Gap, controller.cluster).end())
    assert stage.there(target)["metadata"]["uid"] != deleted[0]["metadata"]["uid"]
