"""Reads a cluster in which only some objects of a change have been written."""

from collections.abc import Awaitable, Collection
from dataclasses import replace

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Gone, Problem
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import gathered
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.object_names import key_of
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.policy.prune.containers import is_container


@value_class
class GivenObjects:
    """The objects that a command applies or deletes, and the cluster before that."""

    keys: Collection[Key]
    before: ClusterReader

    async def changed(self, after: ClusterReader) -> frozenset[Key]:
        """The objects that may differ. New Namespaces and CRDs are left out, because every client creates them first."""
        return frozenset(filter(None, await gathered(self._if_changed(key, after) for key in self.keys)))

    async def _if_changed(self, key: Key, after: ClusterReader) -> Key | None:
        try:
            resource = await after.any_version(key.group, key.kind)
            key = key if resource.namespaced else key._replace(namespace="")
            old = await _if_served(self.before.get(resource, key.namespace, key.name))
            new = await after.get(resource, key.namespace, key.name)
        except Problem:  # the plan of a parent that needs the object reports the problem
            return key
        return None if old == new or (old is None and is_container(key)) else key


class PartialChange(Layer):
    """Reads the `unwritten` objects from `before`, and all others from `after`."""

    def __init__(self, before: ClusterReader, after: ClusterReader, unwritten: Collection[Key]) -> None:
        super().__init__(after)
        self._before = before
        self._unwritten = unwritten
        self._kinds = {key[:2] for key in unwritten}

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object in this state."""
        if Key(resource.group, resource.kind, namespace if resource.namespaced else "", name) in self._unwritten:
            return await _if_served(self._before.get(resource, namespace, name, actor=actor, metadata=metadata))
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
        """The objects in this state."""
        new = await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
        if (resource.group, resource.kind) not in self._kinds:
            return new
        old = await _if_served(
            self._before.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
        )
        items = [item for item in new.items if key_of(resource, item) not in self._unwritten]
        items += [item for item in (old.items if old else ()) if key_of(resource, item) in self._unwritten]
        return replace(new, items=sorted(items, key=lambda item: key_of(resource, item)))


async def _if_served[T](read: Awaitable[T]) -> T | None:
    """None for a kind whose CRD is only in the files."""
    try:
        return await read
    except Gone as problem:
        if problem.what != "kind":
            raise
        return None
