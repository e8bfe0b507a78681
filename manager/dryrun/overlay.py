"""Implements `ClusterReader` over an API server, as if the manifests in some files had been applied.

Each read still goes to the server, so a file cannot replace a missing permission.
"""

from collections.abc import Callable

from copyhold.apis.kind import find
from copyhold.apis.meta import Key, Manifest, Ref, split_api_version
from copyhold.apis.problems import Blocked, Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.apimachinery.kinds.reading import Undecodable
from copyhold.manager.dryrun.defaults import Defaulter, defaulter
from copyhold.manager.dryrun.folder import VERSION, Folder, selected_name, selector_of
from copyhold.manager.dryrun.layer import Layer, only_metadata
from copyhold.manager.dryrun.listed_targets import ListedTargets
from copyhold.manager.dryrun.object_names import key_of
from copyhold.manager.dryrun.preview import no_preview
from copyhold.manager.dryrun.user_reads import UserReads
from copyhold.manager.dryrun.validation import Validating
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.policy.ssa.reapply import entries_after, reapplied
from copyhold.policy.tenancy import labels_of

Reapply = Callable[[Manifest, Manifest], Manifest]
"""Predicts a live object after a manifest is applied."""


class Overlay(Layer):
    """Reads from `below` with the user's permissions, and applies the objects of `above` to the results."""

    def __init__(
        self, below: ClusterReader, above: Folder, listed: ListedTargets | None = None, reapply: Reapply = reapplied
    ) -> None:
        super().__init__(UserReads(listed or below))
        self._server = below
        self._above = above
        self._reapply = reapply
        self._defaulters: dict[tuple[str, str], Defaulter] = {}
        self._by_kind: dict[tuple[str, str], dict[Key, Manifest]] = {}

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

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object as it would be after the files were applied."""
        key = Key(resource.group, resource.kind, namespace if resource.namespaced else "", name)
        wanted = self._in_files(resource).get(key)
        try:
            live = await self._below.get(resource, namespace, name, actor=actor, metadata=metadata and wanted is None)
        except Gone as problem:
            if problem.what != "kind" or not self._declares(resource.group, resource.kind):
                raise
            live = None
        if wanted is None:
            return live
        applied = await self._applied(resource, live, wanted)
        return only_metadata(applied) if metadata else applied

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
        place = namespace if resource.namespaced else ""
        own = {key: item for key, item in self._in_files(resource).items() if place in ("", key.namespace)}
        try:
            if not own:
                return await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)
            # The files may change the labels, so the selector is applied afterwards.
            listing = await self._below.list(resource, namespace, fields=fields, actor=actor)
        except Gone as problem:
            if problem.what != "kind" or not self._declares(resource.group, resource.kind):
                raise
            listing = Listing([], VERSION)
        selector, name = selector_of(labels), selected_name(fields)
        found = {key_of(resource, item): item for item in listing.items}
        for key, wanted in own.items():
            if name in ("", key.name):
                found[key] = await self._applied(resource, found.get(key), wanted)
        items = (item for _, item in sorted(found.items()) if selector.matches(labels_of(item)))
        return Listing([only_metadata(item) if metadata else item for item in items], listing.resource_version)

    def _in_files(self, resource: Resource) -> dict[Key, Manifest]:
        """The objects of a kind, by their keys on the server. The files alone may not tell whether the kind is namespaced."""
        kind = resource.group, resource.kind
        if kind not in self._by_kind:
            objects = {key_of(resource, item): item for item in self._above.select(resource) if not is_encrypted(item)}
            if not resource.namespaced:
                objects = {key._replace(namespace=""): item for key, item in objects.items()}
            elif key := next((key for key in objects if not key.namespace), None):
                where = self._above.written[key].where
                raise Invalid(Reason.INVALID, f"{where}: {key}: metadata.namespace is missing: add it to the file")
            self._by_kind[kind] = objects
        return self._by_kind[kind]

    async def _applied(self, resource: Resource, live: Manifest | None, wanted: Manifest) -> Manifest:
        written = self._above.written.get(key_of(resource, wanted))
        if written is None:  # a namespace that the files only refer to
            return live or wanted
        kind = resource.api_version, resource.kind
        if kind not in self._defaulters:
            self._defaulters[kind] = await defaulter(self._server, self._above, resource)
        try:
            if live is not None:
                return apply_file(live, written.manifest, self._defaulters[kind], self._reapply)
            metadata = {name: value for name, value in wanted["metadata"].items() if resource.namespaced or name != "namespace"}
            return self._defaulters[kind](wanted | {"metadata": metadata})
        except Undecodable:  # its text may quote a Secret
            errors = Validating(self._above, no_preview).errors(written.manifest, complete=False, secret=True)
            raise Invalid(Reason.INVALID, f"{written.where}: {Ref.of(wanted)}: {'; '.join(errors)}") from None


def is_encrypted(manifest: Manifest) -> bool:
    """Whether SOPS has encrypted the values of a manifest."""
    return isinstance(manifest.get("sops"), dict)


def apply_file(live: Manifest | None, wanted: Manifest, default: Defaulter = dict, reapply: Reapply = reapplied) -> Manifest:
    """The live object after the file is applied. `default` adds the defaults of its kind."""
    if live is None:
        return default(wanted)
    before = default(live)
    after = default(reapply(live, wanted))
    if after == before:
        return live
    metadata = dict(after["metadata"])
    if "managedFields" in metadata:
        metadata["managedFields"] = entries_after(before, after)
    if str(metadata.get("resourceVersion")).isdecimal():
        metadata["resourceVersion"] = str(int(metadata["resourceVersion"]) + 1)
    # Not all kinds have a spec: a Template has its fields at the top level.
    if after | {"metadata": None} == before | {"metadata": None}:
        return live | {"metadata": metadata}
    if "generation" in metadata:
        metadata["generation"] += 1
    return after | {"metadata": metadata}
