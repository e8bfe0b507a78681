"""Reads whether a parent still needs a replaced or deleted prune role, and whether the permits of a template need its roles.

`copyhold rbac` generates roles for a parent or a permit template: their *grantee*. A *prune role* lets the ServiceAccount
remove the targets after the other roles are deleted.

A tenant can forge any number of Roles. The check of one takes at most three requests, and all share one read of the inventory.
"""

import asyncio
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, Parent, find
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.problems import Gone, Problem
from copyhold.apis.record import Record
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.rbac.generated import is_template
from copyhold.policy.rbac.permissions import BINDINGS, Permission
from copyhold.policy.rbac.prune_roles import awaits_release, needs_old_role, patch_permissions
from copyhold.policy.rbac.root_binding import current_prune_bindings, root_binding
from copyhold.policy.tenancy import terminating

MAX_AGE = timedelta(seconds=10)
"""How long a read of an inventory is used."""


async def read_grantee(reader: ClusterReader, grantee: Key, *, metadata: bool = True) -> Parent | None:
    """The parent or the permit template of a generated role, from the API server."""
    kind = find(grantee.group, grantee.kind)
    assert kind is not None  # noqa: S101 - the key is made from a kind
    try:
        found = await reader.get(_resource(kind), grantee.namespace, grantee.name, metadata=metadata)
    except Gone:  # its CRD is deleted
        return None
    return None if found is None else Parent(kind, found)


def _resource(kind: Kind) -> Resource:
    return Resource(kind.group, kind.version, kind.kind, kind.plural, kind.namespaced)


def _is_instance(key: Key) -> bool:
    kind = find(key.group, key.kind)
    return kind is not None and kind.family is not Family.NATIVE


def _has_targets(permit: Parent, template: Key) -> bool:
    """Whether this is a permit of the template, and may still need its roles to revoke."""
    kind, name = (text_at(permit.object, "spec", "template", part) for part in ("kind", "name"))
    is_its_own = (kind, name) == (template.kind, template.name) and template.namespace in ("", permit.namespace)
    return is_its_own and bool(permit.status.get("size"))


@dataclass(slots=True)
class _InventoryRead:
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    time: datetime | None = None
    result: dict[str, list[Record]] | Problem = field(default_factory=dict)  # by namespace; "" has all records


class PruneRoleChecks:
    """Compares replaced and deleted roles with the inventories of their parents."""

    def __init__(self, reader: ClusterReader, cache: Cache, now: Callable[[], datetime]) -> None:
        self._reader = reader
        self._cache = cache
        self._now = now
        self._reads: dict[Key, _InventoryRead] = {}

    async def is_needed(self, key: Key, grantee: Key) -> bool:
        """Whether a parent's replaced or deleted prune role or binding must stay for a target. Raises the problems of reading."""
        if not (records := await self._records(grantee, key.namespace)):
            return False
        old = await self._patch_permissions([key])
        namespaces = {"", *(record.key.namespace for record in records)}
        bindings = current_prune_bindings(root_binding(key), namespaces, self._cache.roles)
        current = await self._patch_permissions(
            each for each in bindings if not terminating(self._cache.roles.get(self._role_of(each)))
        )
        return any(needs_old_role(record, old, current) for record in records)

    async def waiting_runners(self, key: Key, template: Key) -> set[str]:
        """The runners that need a template's prune role or binding to revoke a target. Raises the problems of reading."""
        if not (records := await self._records(template, key.namespace)):
            return set()
        granted = await self._patch_permissions([key])
        runners = {record.account for record in records if awaits_release(record, granted)}
        if not runners or key[:2] not in BINDINGS:
            return runners
        binding = await self._reader.get(RBAC_RESOURCES[key.kind], key.namespace, key.name) or {}
        return runners & {f"{subject.get('namespace')}/{subject['name']}" for subject in binding.get("subjects") or ()}

    def expire_read(self, grantee: Key) -> None:
        """Let the next check read the inventories again."""
        if grantee in self._reads:
            self._reads[grantee].time = None

    def has_read_since(self, grantee: Key, since: datetime) -> bool:
        """Whether the latest read of the inventories has included the targets that existed at this time."""
        time = self._reads[grantee].time if grantee in self._reads else None
        return time is not None and time >= since

    async def has_permits(self, template: Key) -> bool:
        """Whether a permit of the template has targets. Raises the problems of reading."""
        if any(_has_targets(permit, template) for permit in self._cache.permits(template.kind, template.name)):
            return True
        return bool(await self._read_permits(template))  # the cache may lag, or lack permits

    async def _read_permits(self, template: Key) -> list[Parent]:
        """The permits of a template that have targets."""
        try:
            listing = await self._reader.list(_resource(PERMIT), template.namespace)
        except Gone:  # their CRD is deleted
            return []
        permits = (Parent(PERMIT, permit) for permit in listing.items)
        return [permit for permit in permits if _has_targets(permit, template)]

    def _role_of(self, key: Key) -> Key:
        """The role with the name of this object. A tenant cannot forge a ClusterRole, so that one counts first."""
        cluster_role = key._replace(kind="ClusterRole", namespace="")
        return cluster_role if cluster_role in self._cache.roles or not key.namespace else key._replace(kind="Role")

    async def _patch_permissions(self, keys: Iterable[Key]) -> set[Permission]:
        """The permissions to patch that these roles, or the roles of these bindings, grant. A release needs them."""
        roles: dict[Key, Manifest | None] = {}
        granted = set[Permission]()
        for key in list(keys):
            if (role := self._role_of(key)) not in roles:
                roles[role] = await self._reader.get(RBAC_RESOURCES[role.kind], role.namespace, role.name)
            granted |= patch_permissions(roles[role] or {}, key.namespace)
        return granted

    async def _records(self, grantee: Key, namespace: str) -> Sequence[Record]:
        read = self._reads.setdefault(grantee, _InventoryRead())
        async with read.lock:
            now = self._now()
            if read.time is None or now - read.time >= MAX_AGE:
                read.time = now  # `expire_read` may reset it during the read
                try:
                    read.result = await self._load(grantee)
                except Problem as problem:
                    read.result = problem
                asyncio.get_running_loop().call_later(MAX_AGE.total_seconds(), self._reads.pop, grantee, None)
        if isinstance(read.result, Problem):
            raise read.result.with_traceback(None)
        return read.result.get(namespace, ())

    async def _load(self, grantee: Key) -> dict[str, list[Record]]:
        inventories = Inventories(self._reader, self._cache)
        by_namespace: dict[str, list[Record]] = {}
        records = [record for parent in await self._read_parents(grantee) for record in (await inventories.of(parent)).values()]
        # The roles that `copyhold rbac` generates for a GlobalTenantResource also serve the instances among its targets.
        keys = [record.key for record in records if not grantee.namespace and _is_instance(record.key)]
        for instance in filter(None, map(self._cache.find, keys)):
            records += (await inventories.of(instance)).values()
        for record in records:
            for namespace in {"", record.key.namespace}:
                by_namespace.setdefault(namespace, []).append(record)
        return by_namespace

    async def _read_parents(self, grantee: Key) -> list[Parent]:
        if is_template(grantee):
            return await self._read_permits(grantee)
        parent = await read_grantee(self._reader, grantee, metadata=False)
        return [] if parent is None else [parent]
