"""A cluster whose watches omit some events for the whole test."""

from collections.abc import AsyncIterator, Callable
from typing import Any

from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Event, Resource

Unseen = Callable[[Resource, Event], bool]
"""Whether the watch of this resource omits the event."""


class LaggingWatches:
    """Wraps a cluster, and omits the events that `unseen` selects from its watches."""

    def __init__(self, inner: ApiCluster, unseen: Unseen) -> None:
        self._inner = inner
        self._unseen = unseen

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    async def watch(self, resource: Resource, *where: str, **how: Any) -> AsyncIterator[Event]:
        async for event in self._inner.watch(resource, *where, **how):
            if not self._unseen(resource, event):
                yield event
