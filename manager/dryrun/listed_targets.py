"""Reads the targets of a large parent with one list for each kind, instead of one request for each target."""

from collections import Counter
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager, suppress

from apis.meta import PARENT_PREFIX, Manifest, text_at
from apis.problems import Problem
from apis.record import Record
from manager.dryrun.layer import Layer, only_metadata
from manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from manager.reconcile.planning.live import resource_of

FEWEST = 200
"""For a list, the API server visits all objects of the kind. Fewer targets than this are read one by one."""


class ListedTargets(Layer):
    """Answers the user's own reads of the listed objects. All other reads go to the server."""

    def __init__(self, below: ClusterReader) -> None:
        super().__init__(below)
        self._objects: dict[tuple[str, str, str, str], Manifest] = {}

    @asynccontextmanager
    async def of(self, uid: str, records: Iterable[Record]) -> AsyncIterator[None]:
        """Keep the targets of one parent while it is planned."""
        try:
            for resource, count in Counter(resource_of(record) for record in records if record.uid).items():
                if count >= FEWEST:
                    await self._load(resource, uid)
            yield
        finally:
            self._objects.clear()

    async def _load(self, resource: Resource, uid: str) -> None:
        with suppress(Problem):  # each target is then read by itself, and reports its own problem
            for item in (await self._below.list(resource, labels=f"{PARENT_PREFIX}{uid}")).items:
                namespace = text_at(item, "metadata", "namespace")
                self._objects[resource.api_version, resource.kind, namespace, item["metadata"]["name"]] = item

    def find(self, resource: Resource, namespace: str, name: str) -> Manifest | None:
        """The object, if it was listed."""
        return self._objects.get((resource.api_version, resource.kind, namespace, name))

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object."""
        found = self.find(resource, namespace, name) if actor is None else None
        if found is None:
            return await self._below.get(resource, namespace, name, actor=actor, metadata=metadata)
        return only_metadata(found) if metadata else found

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        """The matching objects on the server."""
        return await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
