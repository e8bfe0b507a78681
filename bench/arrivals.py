"""Waits until a set of objects has been written. It uses watches, because polling would load the API server."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import asynccontextmanager, suppress

from bench.stand import Stand
from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.transport.connections import Interrupted

TIMEOUT = 1800


class Arrivals:
    """The objects that a measurement still waits for, by kind, namespace and name."""

    def __init__(self) -> None:
        self._missing: set[tuple[str, str, str]] = set()
        self._complete = asyncio.Event()

    def see(self, kind: str, metadata: Manifest) -> None:
        """Note the event of one object."""
        self._missing.discard(_key(kind, metadata))
        if not self._missing:
            self._complete.set()

    async def after(self, cause: Callable[[], Awaitable[object]], manifests: Iterable[Manifest]) -> None:
        """Run `cause`, and wait until each of these objects has had an event since its start."""
        self._missing = {_key(manifest["kind"], manifest["metadata"]) for manifest in manifests}
        self._complete.clear()
        await cause()
        if self._missing:
            await asyncio.wait_for(self._complete.wait(), TIMEOUT)


@asynccontextmanager
async def watching(stand: Stand, resources: Iterable[Resource], event_type: str) -> AsyncIterator[Arrivals]:
    """Watch these resources in all namespaces, for the events of one type from now on.

    Call it inside a timed block, because a lane can wait for minutes before and after one.
    """
    arrivals = Arrivals()

    async def watch(resource: Resource, since: str) -> None:
        while True:
            with suppress(Interrupted):  # the client ends a silent watch, and the next one continues it
                async for event in stand.cluster.watch(resource, since=since, metadata=True):
                    since = event.object["metadata"]["resourceVersion"]
                    if event.type == event_type:
                        arrivals.see(resource.kind, event.object["metadata"])

    async with asyncio.TaskGroup() as group:
        tasks = []
        for resource in resources:
            empty = await stand.cluster.list(resource, fields="metadata.name=none", metadata=True)
            tasks.append(group.create_task(watch(resource, empty.resource_version)))
        yield arrivals
        for task in tasks:
            task.cancel()


def _key(kind: str, metadata: Manifest) -> tuple[str, str, str]:
    return kind, metadata.get("namespace", ""), metadata["name"]
