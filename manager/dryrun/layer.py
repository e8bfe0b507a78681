"""The base class of the readers that change the answers of another `ClusterReader`."""

from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource


class Layer:
    """Passes each request to the reader below. A subclass overrides those that it changes."""

    def __init__(self, below: ClusterReader) -> None:
        self._below = below

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind."""
        return await self._below.resource(api_version, kind)

    async def any_version(self, group: str, kind: str) -> Resource:
        """Look up any version of a kind."""
        return await self._below.any_version(group, kind)

    async def served(self) -> tuple[Resource, ...]:
        """Every served kind."""
        return await self._below.served()

    def doubt(self) -> None:
        """Mark the discovery cache as outdated."""
        self._below.doubt()

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object."""
        return await self._below.get(resource, namespace, name, actor=actor, metadata=metadata)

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
        """The matching objects."""
        return await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)


def only_metadata(manifest: Manifest) -> Manifest:
    """An object as a read with `metadata=True` returns it."""
    return {name: manifest[name] for name in ("apiVersion", "kind", "metadata")}
