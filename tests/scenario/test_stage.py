"""A scenario does not depend on the order in which the controller receives the events of different kinds."""

import asyncio
from collections.abc import AsyncIterator
from typing import Any

import pytest

from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Event, Resource
from tests.support.stage import Stage, config_map, group


class Held:
    """A cluster whose watch of one kind delivers nothing before `released` is set."""

    def __init__(self, inner: ApiCluster, kind: str, released: asyncio.Event) -> None:
        self._inner, self._kind, self._released = inner, kind, released

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    async def watch(self, resource: Resource, *where: str, **how: Any) -> AsyncIterator[Event]:
        if resource.kind == self._kind:
            await self._released.wait()
        async for event in self._inner.watch(resource, *where, **how):
            yield event


@pytest.mark.e2e(but="Namespace")
@pytest.mark.parametrize("kind", ["Namespace", "Tenant"])
def test_a_ready_parent_covers_the_tenancy_that_was_created_before_it(
    stage: Stage, kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The watch delivers events only once the stage waits for them. Otherwise the parent would be Ready with no targets."""
    released = asyncio.Event()
    controller = stage.wrapped_manager(lambda cluster: Held(cluster, kind, released))
    cached = controller.has_cached

    async def release(_controller: object) -> None:
        released.set()

    def ask_and_release(manifest: dict[str, Any]) -> bool:
        found = cached(manifest)
        if not found and manifest["kind"] == kind:
            controller.call(release)
        return found

    monkeypatch.setattr(controller, "has_cached", ask_and_release)
    space = stage.namespace("space", stage.tenant(of=stage.mark))
    parent = stage.global_resource("late", group(config_map("settings")), tenantSelector={"matchLabels": {"of": stage.mark}})
    stage.ready(parent)
    stage.read(config_map("settings", namespace=space))


def test_a_parent_is_created_after_the_triggers_of_the_earlier_tenancy(stage: Stage, monkeypatch: pytest.MonkeyPatch) -> None:
    """A later trigger would start an urgent batch in the first reconcile, and change the order of its writes."""
    triggered: set[str] = set()
    monkeypatch.setattr("copyhold.manager.controller.informers.BATCH_DELAY", 0.2)
    monkeypatch.setattr(
        Triggers, "tenancy_changed", lambda _self, namespaces, tenants, _before: triggered.update(namespaces, tenants)
    )
    stage.manager()
    tenant = stage.tenant()
    space = stage.namespace("space", tenant)
    stage.catch_up()
    assert {tenant, space} <= triggered
