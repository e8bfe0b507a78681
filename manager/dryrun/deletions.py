"""Reads a cluster as if some objects had been deleted, together with the objects that Kubernetes deletes with them."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from copyhold.apis import capsule
from copyhold.apis.intent import Family
from copyhold.apis.kind import find
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.folder import is_unapplied
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.object_names import key_of, named_object
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.manager.kube.resources import CAPSULE_TENANTS, CRDS, NAMESPACES
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.tenancy import labels_of


async def without_objects(reader: ClusterReader, names: Sequence[str], namespace: str, now: datetime) -> ClusterReader:
    """A reader in which the objects `KIND/NAME` or `KIND/NAMESPACE/NAME` are deleted. Raises Invalid for a wrong name."""
    if not names:
        return reader
    deleted = {}
    for name in names:
        try:
            key, manifest = await named_object(reader, name, namespace)
            _check_predictable(key)
        except Invalid as problem:
            raise problem.reworded(f"--delete {name}: {problem}") from None
        deleted[key] = manifest
    if any(not key.namespace and not _is_finalized(key) for key in deleted):
        spaces = (await reader.list(NAMESPACES, metadata=True)).items
        owners = _owners(deleted)
        members = (space for space in spaces if _is_collected(space, owners) or _is_unapplied_member(space, deleted))
        deleted |= {key_of(NAMESPACES, space): space for space in members}
    return Deletions(reader, deleted, now)


def _check_predictable(key: Key) -> None:
    kind = find(key.group, key.kind)
    if kind is not None and kind.traits.temporary:
        raise Invalid(Reason.INVALID, "permits are not planned: `copyhold permit show` lists the objects of a permit")
    if key[:2] == (CRDS.group, CRDS.kind):
        raise Invalid(Reason.INVALID, "the deletion of a CRD cannot be planned: name the objects of its kind instead")


class Deletions(Layer):
    """Parents, Templates and namespaces are terminating, as the controller sees them. Other deleted objects are absent.

    The parents in `specs` get that spec before their deletion.
    """

    def __init__(
        self, below: ClusterReader, deleted: Mapping[Key, Manifest], now: datetime, specs: Mapping[Key, Manifest] | None = None
    ) -> None:
        super().__init__(below)
        self.undeleted = below
        self.keys = frozenset(deleted)
        self._owners = _owners(deleted)
        self._time = format_time(now)
        self._specs = specs or {}

    def deletes(self, key: Key) -> bool:
        """Whether the object or its namespace is deleted."""
        return key in self.keys or Key(NAMESPACES.group, NAMESPACES.kind, "", key.namespace) in self.keys

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object after the deletions."""
        found = await self._below.get(resource, namespace, name, actor=actor, metadata=metadata)
        return None if found is None else self._remaining(resource, found, actor)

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
        """The objects after the deletions."""
        listing = await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
        return replace(listing, items=[left for item in listing.items if (left := self._remaining(resource, item, actor))])

    def _remaining(self, resource: Resource, manifest: Manifest, actor: Actor | None) -> Manifest | None:
        key = key_of(resource, manifest)
        if not self.deletes(key) and not _is_collected(manifest, self._owners):
            return manifest
        is_source = actor is not None  # a source or an item counts until its deletion is complete
        if is_source or not _is_finalized(key):
            return None
        edit = {"spec": self._specs[key]} if key in self._specs else {}
        return manifest | edit | {"metadata": {"deletionTimestamp": self._time} | manifest["metadata"]}


def _is_finalized(key: Key) -> bool:
    """Whether the controller acts on the object while it is terminating."""
    kind = find(key.group, key.kind)
    if kind is None:
        return key[:2] == (NAMESPACES.group, NAMESPACES.kind)
    return kind.is_parent or kind.family is not Family.NATIVE


def _owners(deleted: Mapping[Key, Manifest]) -> frozenset[str]:
    """The UIDs whose dependents the garbage collector deletes. The plan of a parent decides about its own dependents."""
    return frozenset(manifest["metadata"]["uid"] for key, manifest in deleted.items() if not _is_finalized(key))


def _is_collected(manifest: Manifest, owners: frozenset[str]) -> bool:
    references = manifest["metadata"].get("ownerReferences") or ()
    return bool(references) and all(text_at(reference, "uid") in owners for reference in references)


def _is_unapplied_member(space: Manifest, deleted: Mapping[Key, Manifest]) -> bool:
    """In files, Capsule's label stands for the owner reference."""
    name = labels_of(space).get(capsule.TENANT_LABEL, "")
    tenant = deleted.get(Key(CAPSULE_TENANTS.group, CAPSULE_TENANTS.kind, "", name))
    return tenant is not None and (is_unapplied(NAMESPACES, space) or is_unapplied(CAPSULE_TENANTS, tenant))
