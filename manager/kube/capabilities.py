"""Reads the version and the APIs of a cluster, for Helm charts."""

import asyncio
from itertools import chain
from time import monotonic

import orjson

from copyhold.manager.kube.discovery import REFRESH_INTERVAL, Discovery
from copyhold.manager.kube.interfaces import Cluster
from copyhold.policy.kube.capabilities import Capabilities, ServedKind


class CapabilityReader:
    """Reads the capabilities of one cluster. Concurrent callers share a result."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._discovery = Discovery(lambda path, accept: cluster.get_raw(path, accept=accept), monotonic)
        self._lock = asyncio.Lock()
        self._known: Capabilities | None = None
        self._read_at = 0.0

    async def read(self, since: float | None = None) -> Capabilities:
        """Capabilities that were read after the monotonic time `since`, by default within a few seconds. Raises Unavailable."""
        oldest = monotonic() - REFRESH_INTERVAL if since is None else since
        async with self._lock:
            if self._known is None or self._read_at < oldest:
                started = monotonic()
                self._known = await self._fetch()
                self._read_at = started
            return self._known

    async def _fetch(self) -> Capabilities:
        version = orjson.loads(await self._cluster.get_raw("/version"))["gitVersion"]
        catalogue = await self._discovery.refresh()
        kinds = frozenset(
            ServedKind(resource.group, resource.version, resource.kind, resource.plural, resource.namespaced)
            for resource in chain.from_iterable(catalogue.kinds.values())
        )
        return Capabilities(version, kinds, catalogue.stale)
