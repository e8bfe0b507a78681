"""The cluster as the reconciler sees it in one call: the owner looks like a parent, and requests use the caller's identity."""

import asyncio
from collections.abc import Callable, Mapping, Set
from datetime import UTC, datetime
from textwrap import indent
from typing import Any

from copyhold.apis.intent import CALLER
from copyhold.apis.meta import FINALIZER, GROUP, Key, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Rejected, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Actor, Applied, Resource
from copyhold.manager.library import errors
from copyhold.manager.library.objects import GivenOwner
from copyhold.manager.library.protection import Protection
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.owner_status import SCHEMA, as_parent, other_writer, owner_patch, pruned_fields, sample, with_writer

DATA_KEPT = "it may contain data, and the owner has a newer generation: read the owner again, and rebuild the groups"


class OwnerCluster(ApiCluster):
    """Shares the connections and the discovery of `shared`. Call `open` first.

    `get` and `merge_patch` convert the owner as `policy.owner_status` describes. Each patch of the owner has the
    resourceVersion on which it was computed, so that no concurrent change of a condition is lost.
    """

    def __init__(self, shared: ApiCluster, given: GivenOwner, condition_type: str) -> None:
        super().__init__(shared.client)
        self.discovery = shared.discovery
        self.protection = Protection(protects=False, origins=False)  # until the call has checked it
        self.opened: tuple[Resource, Manifest | None] | None = None  # set by `open` if the server responds, even with a refusal
        self._given, self._type = given, condition_type
        self._where: tuple[Resource, str, str] | None = None
        self._owner: Manifest = {}  # as it was last read or written
        self._generation = given.generation
        self._knows_deletion = given.deleting
        self._checked: set[bool] = set()
        self._refreshed = False
        self._claimed = False
        self.has_data: Callable[[Key], bool] = lambda _key: False  # until the call has loaded the inventory
        self._rereading = asyncio.Lock()
        self._reread: Manifest | None = None

    async def open(self) -> tuple[Resource, Manifest | None]:
        """The owner's resource, and the owner as it is stored. Raises InvalidOwner, and the problems of reading."""
        ref = self._given.ref
        try:
            if not (await self.resource(ref.api_version, ref.kind)).has_status:
                await self._refresh()
            resource = await self.resource(ref.api_version, ref.kind)
        except Blocked as problem:
            if problem.reason == Reason.KIND_UNKNOWN:
                raise errors.InvalidOwner(f"{ref}: {problem}") from problem
            raise
        if resource.namespaced and not ref.namespace:
            raise errors.InvalidInput(f"owner: metadata.namespace is missing: set it, because {ref.kind} is namespaced")
        self._where = resource, ref.namespace if resource.namespaced else "", ref.name
        try:
            self._owner = await super().get(*self._where) or {}
        except Forbidden as problem:
            self.opened = resource, None
            raise self._refusal(problem) from problem
        self.opened = resource, self._owner or None
        metadata = self._owner.get("metadata") or {}
        if "deletionTimestamp" not in metadata or FINALIZER in metadata.get("finalizers", ()):  # a refused owner can be deleted
            self._check_status(resource)
        stored = metadata.get("generation", 0)
        self._generation = min(self._generation or stored, stored)
        self._knows_deletion = self._given.deleting or (self._generation == stored and "deletionTimestamp" in metadata)
        return self.opened

    def _check_status(self, resource: Resource) -> None:
        if not resource.has_status:
            remedy = "add `subresources: {status: {}}` to the version in the CRD"
            raise errors.InvalidOwner(f"{self._given.ref}: its CRD has no status subresource: {remedy}")
        if not isinstance((self._owner.get("status") or {}).get("conditions") or [], list):
            raise self._schema_error("status.conditions is not a list")

    @property
    def parent(self) -> Manifest:
        """The latest known owner, as a parent."""
        return as_parent(self._owner, self._generation, self._type)

    def claim_inventory(self, records: Mapping[Key, Record], stated: Set[Key]) -> None:
        """Raise InvalidInput if the call would prune the targets of another handler. Any handler may finalize the owner."""
        other = other_writer(self._owner.get("status") or {}, self._type)
        if other and "deletionTimestamp" not in self._owner["metadata"]:
            wanted = stated | {key._replace(namespace="") for key in stated}  # a cluster-scoped target may state a namespace
            if dropped := [key for key, record in records.items() if key not in wanted and not record.gone]:
                raise errors.InvalidInput(
                    f"{self._given.ref}: the call with condition_type {self._type} would prune {min(dropped)}, which a call with "
                    f"{other} has recorded: an owner has one inventory, so pass all groups in one call; if you have renamed the "
                    f"condition, remove {other} from status.conditions"
                )
        self._claimed = True

    async def resource(self, api_version: str, kind: str) -> Resource:
        """The served kind. Raises Blocked (KindUnknown) and Unavailable."""
        try:
            return await super().resource(api_version, kind)
        except Blocked:
            await self._refresh()
        return await super().resource(api_version, kind)

    async def _refresh(self) -> None:
        """Read discovery again, once in a call: the caller may just have created or corrected a CRD."""
        if not self._refreshed:
            await self.discovery.refresh()
            self._refreshed = True

    def acting(self, actor: Actor | None) -> str:
        """The impersonation headers. They have the extra only if the caller has the permission for it."""
        if actor is None:
            return ""
        if actor.identity == CALLER:
            return self.protection.proof
        return super().acting(actor) if self.protection.proof else f"Impersonate-User: {actor.identity.user}\r\n"

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object, or None if it does not exist."""
        found = await super().get(resource, namespace, name, actor=actor, metadata=metadata)
        if found is None or (resource, namespace, name) != self._where or actor is not None or metadata:
            return found
        self._owner = found
        return self.parent

    async def merge_patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        patch: Manifest,
        *,
        manager: str = "",
        subresource: str = "",
        proof: str = "",
        dry_run: bool = False,
        actor: Actor | None = None,
    ) -> Manifest:
        """A JSON merge patch. Before the first patch of an owner that is not being finalized, its schema is checked."""
        if (resource, namespace, name) != self._where:
            return await super().merge_patch(
                resource,
                namespace,
                name,
                patch,
                manager=manager,
                subresource=subresource,
                proof=proof,
                dry_run=dry_run,
                actor=actor,
            )
        if subresource:
            stored = self._owner.get("status") or {}
            status = owner_patch(stored, patch["status"], self._type)
            if not status:
                return self.parent
            patch = patch | {"status": with_writer(stored, status, self._type) if self._claimed else status}
        if subresource or "deletionTimestamp" not in self._owner["metadata"]:
            await self._check_schema(sharded=False)
        self._owner = await self._patch_owner(patch, subresource)
        return self.parent

    async def apply(self, resource: Resource, namespace: str, name: str, body: bytes, **options: Any) -> Applied:
        """Server-side apply. A missing namespace blocks the target, because there is no watch that could be lagging."""
        try:
            return await super().apply(resource, namespace, name, body, **options)
        except Gone as problem:
            if problem.what != "namespace":
                raise
            message = f"namespace {namespace} does not exist: create it, or add it to the targets"
            raise Blocked(Reason.ABSENT, message) from problem

    async def delete(self, resource: Resource, namespace: str, name: str, **options: Any) -> bool:
        """Delete an object. Raises Stale for data if the caller's copy of the owner is outdated."""
        if self.has_data(Key(resource.group, resource.kind, namespace, name)) and await self.has_newer_spec():
            raise Stale(DATA_KEPT)
        return await super().delete(resource, namespace, name, **options)

    async def has_newer_spec(self) -> bool:
        """Whether the owner was edited after the caller has read it. This reads the owner once in a call."""
        assert self._where is not None  # noqa: S101 - `open` has set it
        async with self._rereading:
            if self._reread is None:
                self._reread = await super().get(*self._where, metadata=True) or self._owner
        metadata = self._reread["metadata"]
        newly_deleted = "deletionTimestamp" in metadata and not self._knows_deletion  # that increments the generation too
        return bool(metadata.get("generation", 0) > self._generation + newly_deleted)

    async def create(self, resource: Resource, namespace: str, manifest: Manifest, *, dry_run: bool = False) -> Manifest:
        """Create a TargetRecord, if the owner's status can refer to it."""
        if resource.group == GROUP:
            await self._check_schema(sharded=True)
        return await super().create(resource, namespace, manifest, dry_run=dry_run)

    async def _check_schema(self, *, sharded: bool) -> None:
        """Raise InvalidOwner if the server would prune the inventory. A dry run needs no permission to read the CRD."""
        if self._checked & {True, sharded}:
            return
        sent = owner_patch(self._owner.get("status") or {}, sample(format_time(datetime.now(UTC)), sharded=sharded), self._type)
        answer = await self._patch_owner({"status": sent}, "status", dry_run=True)
        if lost := pruned_fields(sent, answer.get("status") or {}, self._type):
            raise self._schema_error(f"its CRD would prune {' and '.join(f'status.{name}' for name in lost)}")
        self._checked.add(sharded)

    async def _patch_owner(self, patch: Manifest, subresource: str, *, dry_run: bool = False) -> Manifest:
        assert self._where is not None  # noqa: S101 - `open` has set it
        try:
            return await super().merge_patch(*self._where, patch, subresource=subresource, dry_run=dry_run)
        except Rejected as problem:
            if subresource:
                raise self._schema_error(f"the API server rejects its status ({problem})") from problem
            raise
        except Blocked as problem:
            raise self._refusal(problem) from problem

    def _schema_error(self, cause: str) -> errors.InvalidOwner:
        remedy = "in the CRD, add these properties to the schema of status, and require no other property"
        return errors.InvalidOwner(f"{self._given.ref}: {cause}: {remedy}:\n{indent(SCHEMA, '  ')}")

    def _refusal(self, problem: Blocked) -> errors.Forbidden:
        plural = self._where[0].plural if self._where is not None else ""
        remedy = f": the caller needs get and patch on {plural}, and patch on {plural}/status"
        return errors.Forbidden(f"{problem}{remedy if ' is forbidden: ' in problem.message else ''}")
