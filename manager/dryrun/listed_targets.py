"""Reads the targets of a large parent with one list for each kind, instead of one request for each target."""

from collections import Counter
from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import asynccontextmanager, contextmanager, suppress

from copyhold.apis.meta import PARENT_PREFIX, Manifest, text_at
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.manager.dryrun.layer import Layer, only_metadata
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.reconcile.read.resources import resource_of

FEWEST = 200
"""For a list, the API server visits all objects of the kind. Fewer targets than this are read one by one."""


class ListedTargets(Layer):
    """Answers the user's own reads of the listed objects. All other reads go to the server."""

    def __init__(self, below: ClusterReader) -> None:
        super().__init__(below)
        self._objects: dict[tuple[str, str, str, str], Manifest] = {}
        self._parent = ""  # the UID of the parent whose targets are listed
        self._users = 0

    @contextmanager
    def kept(self) -> Iterator[None]:
        """The last listed targets stay until the outermost block ends, so that a second plan of their parent lists nothing."""
        self._users += 1
        try:
            yield
        finally:
            self._users -= 1
            if not self._users:
                self._parent, self._objects = "", {}

    @asynccontextmanager
    async def of(self, uid: str, records: Iterable[Record]) -> AsyncIterator[None]:
        """Keep the targets of one parent while it is planned."""
        with self.kept():
            if uid != self._parent:
                self._parent, self._objects = uid, {}
                for resource, count in Counter(resource_of(record) for record in records if record.uid).items():
                    if count >= FEWEST:
                        await self._load(resource, uid)
            yield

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
