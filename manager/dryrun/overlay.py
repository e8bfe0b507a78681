"""Implements `ClusterReader` over an API server, with manifests from files laid on top.

Parents, Templates, Tenants, namespaces and CRDs in the files are treated as if they had been applied. Other objects in the files
are ignored, because the server has their actual state.
"""

from apis.kind import find
from apis.meta import Manifest, Ref, split_api_version
from apis.problems import Blocked, Gone
from apis.reasons import Reason
from manager.dryrun.folder import VERSION, Folder, selected_name, selector_of
from manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from manager.kube.resources import CAPSULE_TENANTS, NAMESPACES
from policy.tenancy import labels_of


class Overlay:
    """Reads from `below`. The objects in `above` that affect selecting and planning replace those in `below`."""

    def __init__(self, below: ClusterReader, above: Folder) -> None:
        self._below = below
        self._above = above

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind on the server. If it is missing there, use Copyhold's kinds and the CRDs in the files."""
        try:
            return await self._below.resource(api_version, kind)
        except Blocked as problem:
            group, _ = split_api_version(api_version)
            if problem.reason != Reason.KIND_UNKNOWN or not self._declares(group, kind):
                raise
        return await self._above.resource(api_version, kind)

    async def any_version(self, group: str, kind: str) -> Resource:
        """Like `resource`, for any version of the kind."""
        try:
            return await self._below.any_version(group, kind)
        except Blocked as problem:
            if problem.reason != Reason.KIND_UNKNOWN or not self._declares(group, kind):
                raise
        return await self._above.any_version(group, kind)

    def _declares(self, group: str, kind: str) -> bool:
        return find(group, kind) is not None or any((one.group, one.kind) == (group, kind) for one in self._above.declared)

    async def served(self) -> tuple[Resource, ...]:
        """The kinds that the server serves."""
        return await self._below.served()

    def doubt(self) -> None:
        """Mark the server's discovery cache as outdated."""
        self._below.doubt()

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object as it would be after the files were applied."""
        try:
            live = await self._below.get(resource, namespace, name, actor=actor, metadata=metadata)
        except Gone as problem:
            if problem.what != "kind" or not self._declares(resource.group, resource.kind):
                raise
            live = None
        wanted = self._above.find(resource, namespace, name) if _is_overlaid(resource) else None
        return live if wanted is None else apply_file(live, wanted)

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
        """The objects as they would be after the files were applied."""
        own = list(self._above.select(resource, namespace)) if _is_overlaid(resource) else []
        try:
            if not own:
                return await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
            # The files may change the labels, so the selector is applied afterwards.
            listing = await self._below.list(resource, namespace, actor=actor, metadata=metadata)
        except Gone as problem:
            if problem.what != "kind" or not self._declares(resource.group, resource.kind):
                raise
            listing = Listing([], VERSION)
        live = {Ref.of(item).key: item for item in listing.items}
        wanted = {Ref.of(item).key: apply_file(live.get(Ref.of(item).key), item) for item in own}
        selector, name = selector_of(labels), selected_name(fields)
        items = [
            item for key, item in sorted((live | wanted).items()) if selector.matches(labels_of(item)) and name in ("", key.name)
        ]
        return Listing(items, listing.resource_version)


def _is_overlaid(resource: Resource) -> bool:
    """Whether objects of this kind are taken from the files even if there is a server."""
    kind = resource.group, resource.kind
    return find(*kind) is not None or any(kind == (one.group, one.kind) for one in (NAMESPACES, CAPSULE_TENANTS))


def apply_file(live: Manifest | None, wanted: Manifest) -> Manifest:
    """The live object after the file is applied. It keeps its identity, its status, and its other labels and annotations."""
    if live is None:
        return wanted
    metadata = dict(live["metadata"])
    for field in ("labels", "annotations"):
        both = {**(metadata.get(field) or {}), **(wanted["metadata"].get(field) or {})}
        if both:
            metadata[field] = both
    # Not all kinds have a spec: a Template has its fields at the top level.
    if any(value != live.get(field) for field, value in wanted.items() if field not in ("apiVersion", "metadata", "status")):
        metadata["generation"] = metadata.get("generation", 0) + 1
    status = {"status": live["status"]} if "status" in live else {}
    return {**{key: value for key, value in wanted.items() if key != "status"}, "metadata": metadata, **status}
