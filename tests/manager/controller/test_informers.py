"""How the controller handles lists and events of targets, and failing watches."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Any, cast

import pytest
from structlog.testing import capture_logs

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Gone, Unavailable
from copyhold.manager.controller import informer
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.informers import Informers
from copyhold.manager.controller.queue import Queue
from copyhold.manager.controller.target_watch import TargetWatch
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Cluster, Event, Listing, Resource
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.policy.ssa.ownership import Live
from tests.support.build import live


def test_target_missing_from_a_list_counts_as_deleted_unless_written_later() -> None:
    """Before a watch starts, the index knows targets only from the controller's writes. A target may be deleted in that time."""
    index, woken = TargetIndex(), list[Key]()

    class Noting(Triggers):
        def target(self, key: Key, before: Live | None, after: Live | None) -> None:
            assert before is not None
            assert after is None
            woken.append(key)

    triggers = Noting(Cache(), index, Queue(), {}, frozenset())
    watch = TargetWatch(CONFIG_MAP, index, triggers, lambda _resource: False)
    old, new, there = (Key("", "ConfigMap", "a", name) for name in ("old", "new", "there"))
    for key, version in ((old, "5"), (new, "12"), (there, "5")):
        index.note(key, live(uid=key.name, version=version))
    item: Manifest = {"metadata": {"namespace": "a", "name": "there", "uid": "there", "resourceVersion": "5"}}
    watch.listed(Listing([item], "10"))
    assert woken == [old]
    assert index.live(old) is None
    assert index.live(new) is not None
    assert index.live(there) is not None


CONFIG_MAP = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)


class Failing:
    """A cluster whose lists work, and whose watches of some resources fail."""

    def __init__(self, namespaces: list[Manifest], /, **failures: Exception) -> None:
        self.namespaces, self.failures = namespaces, failures

    async def list(self, resource: Resource, *_: Any, **__: Any) -> Listing:
        """Only namespaces exist."""
        return Listing(self.namespaces if resource == NAMESPACES else [], "1")

    async def watch(self, resource: Resource, *_: Any, accepted: Callable[[], None], **__: Any) -> AsyncIterator[Event]:
        """Fail, or stay open without an event."""
        if resource.plural in self.failures:
            raise self.failures[resource.plural]
        accepted()
        yield await asyncio.get_running_loop().create_future()


async def started(cluster: Failing, cache: Cache, index: TargetIndex) -> Informers:
    """The watches of a controller with ConfigMaps as targets."""
    watches = Informers(cast(Cluster, cluster), cache, index, Triggers(cache, index, Queue(), {}, frozenset()), 1, 1, None)
    await watches.start()
    await watches.targets([CONFIG_MAP])
    return watches


async def test_only_core_watches_count_as_stalled(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(informer, "DISTRUST_DELAY", 0.0)
    down, index = Unavailable("503"), TargetIndex()
    cluster = Failing([], namespaces=down, configmaps=down, tenants=Gone("404", what="kind"))
    watches = await started(cluster, Cache(), index)
    try:
        async with asyncio.timeout(10):
            while index.synced("", "ConfigMap") or not watches.stalled(0):  # noqa: ASYNC110 - bounded polling
                await asyncio.sleep(0)
        (line,) = watches.stalled(0)
        assert line.startswith("the watch of namespaces has been down for ")
        assert line.endswith(": 503")
        assert watches.stalled(3600) == []
    finally:
        await watches.stop()


async def test_an_event_that_cannot_be_handled_is_logged_and_blocks_no_other(monkeypatch: pytest.MonkeyPatch) -> None:
    handle, cache = Informers._namespace, Cache()

    def failing(self: Informers, event: Event) -> None:
        assert event.object["metadata"]["name"] != "first"
        handle(self, event)

    monkeypatch.setattr(Informers, "_namespace", failing)
    with capture_logs() as lines:
        watches = await started(Failing([{"metadata": {"name": name}} for name in ("first", "second")]), cache, TargetIndex())
        await watches.stop()
    assert list(cache.namespaces) == ["second"]
    assert [line["event"] for line in lines] == ["watch failed with an internal error"]
