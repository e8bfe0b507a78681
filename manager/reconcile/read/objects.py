"""Reads objects from the API server, past the caches. The controller tries its own permissions first."""

from collections.abc import AsyncIterator

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Pager, Resource


async def read_metadata(reader: ClusterReader, resource: Resource, key: Key, actor: Actor | None) -> Manifest | None:
    """Read metadata as the controller, and as the ServiceAccount if the controller is not allowed to."""
    try:
        return await reader.get(resource, key.namespace, key.name, metadata=True)
    except Forbidden:
        return await reader.get(resource, key.namespace, key.name, metadata=True, actor=actor)


async def list_objects(
    reader: ClusterReader, resource: Resource, namespace: str, labels: str, actor: Actor | None, *, metadata: bool
) -> AsyncIterator[Manifest]:
    """List as the controller, with one page in memory at a time, and as the ServiceAccount if that is not allowed."""
    try:
        if isinstance(reader, Pager):
            async for page in reader.pages(resource, namespace, labels=labels, fields="", metadata=metadata):
                for item in page.items:
                    yield item
            return
        listing = await reader.list(resource, namespace, labels=labels, metadata=metadata)
    except Forbidden:
        listing = await reader.list(resource, namespace, labels=labels, metadata=metadata, actor=actor)
    for item in listing.items:
        yield item


async def read_parent(reader: ClusterReader, parent: Parent, *, metadata: bool = True) -> Parent | None:
    """The parent from the API server, by default only its metadata. None if it was deleted or replaced."""
    resource = await reader.resource(parent.kind.api_version, parent.kind.kind)
    found = await reader.get(resource, parent.namespace, parent.name, metadata=metadata)
    if found is None or found["metadata"]["uid"] != parent.uid:
        return None
    return Parent(parent.kind, found)
