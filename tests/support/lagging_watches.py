"""A cluster whose watches have not come to everything yet, for as long as a test lasts."""

from collections.abc import AsyncIterator, Callable
from typing import Any

from manager.kube.client import ApiCluster
from manager.kube.interfaces import Event, Resource

Unseen = Callable[[Resource, Event], bool]
"""Is an event of this resource one that the watch has not come to?"""


class LaggingWatches:
    """As the cluster that it wraps, but that its watches leave out what is unseen."""

    def __init__(self, inner: ApiCluster, unseen: Unseen) -> None:
        self._inner = inner
        self._unseen = unseen

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    async def watch(self, resource: Resource, *where: str, **how: Any) -> AsyncIterator[Event]:
        """As of every cluster, less what it withholds."""
        async for event in self._inner.watch(resource, *where, **how):
            if not self._unseen(resource, event):
                yield event
