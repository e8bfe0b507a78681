"""Cluster wrappers that inject faults: a crash at a chosen write, and another client's write just before a delete."""

import asyncio
import threading
from collections.abc import Callable
from typing import Any

from manager.kube.client import ApiCluster

WRITES = frozenset({"apply", "json_patch", "merge_patch", "create", "replace", "delete"})
REQUESTS = WRITES | {"get", "list", "get_raw"}


class Mortal:
    """Simulates a controller crash at write number `last`, before it is sent or before its response arrives.

    After the crash, no request is sent and no response is returned.
    """

    def __init__(self, cluster: ApiCluster, last: int, *, carried_out: bool) -> None:
        self._cluster = cluster
        self._last = last
        self._carried_out = carried_out
        self._writes = 0
        self.dead = threading.Event()

    def __getattr__(self, name: str) -> Any:
        method = getattr(self._cluster, name)
        return self._guarded(name, method) if name in REQUESTS else method

    def _guarded(self, name: str, method: Callable[..., Any]) -> Callable[..., Any]:
        async def call(*args: Any, **keywords: Any) -> Any:
            if self.dead.is_set():
                await asyncio.Future()
            self._writes += name in WRITES
            if name not in WRITES or self._writes < self._last:
                return await method(*args, **keywords)
            self.dead.set()
            if self._carried_out:
                await method(*args, **keywords)
            return await asyncio.Future()

        return call


class Overtaken:
    """Calls `first` just before each delete request for a target."""

    def __init__(self, cluster: ApiCluster, first: Callable[[str], None]) -> None:
        self._cluster = cluster
        self._first = first

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def delete(self, resource: Any, namespace: str, name: str, **keywords: Any) -> bool:
        self._first(name)
        return await self._cluster.delete(resource, namespace, name, **keywords)
