"""Keeps a prune role while a target needs it, and deletes the generated roles that have no purpose left.

| A role or binding that | is deleted or released |
| --- | --- |
| the root binding does not list | after `GRACE`; a prune role also after the targets that need it |
| has the annotation `ENDS_WITH_PARENT`, or has lost its root binding | after its parent |
| is deleted | at once; a prune role after the targets that need it |

The *grantee* of a role is the parent or the permit template for which `copyhold rbac` has generated it. The *root binding*
lists the roles of the latest run of that command (`policy/rbac/root_binding.py`).

The first two rows also wait for the targets of a template's permits.
"""

import asyncio
from collections.abc import Callable
from datetime import datetime, timedelta

import structlog

from copyhold.apis.meta import RBAC, Key, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.prune_roles import PruneRoleChecks, read_grantee
from copyhold.manager.controller.queue import Queue
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.finalizers import set_finalizers
from copyhold.manager.kube.interfaces import Cluster, Event
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.account import exposure
from copyhold.policy.fairness import tenant_at
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.rbac.generated import (
    ENDS_WITH_PARENT,
    FINALIZER,
    GRACE,
    PARENT_DELAY,
    RETURN_DELAY,
    TENANT_LIMIT,
    is_generated,
    is_template,
    parent_of_role,
)
from copyhold.policy.rbac.prune_roles import PRUNE_ROLE, is_prune_role
from copyhold.policy.rbac.root_binding import (
    ROLE_LIST,
    ROLE_NAMESPACES,
    is_replaced,
    is_stranded,
    main_binding,
    named_prune_role,
    naming_binding,
    root_binding,
)
from copyhold.policy.tenancy import terminating

log = structlog.get_logger("copyhold")

NEEDED_DELAY = 30.0
"""Seconds between two checks of a role that must stay for now."""
FORBIDDEN_DELAY = 300.0
"""Seconds until a write that the API server has forbidden is retried."""

_KEPT = ("uid", "name", "namespace", "resourceVersion", "finalizers", "creationTimestamp", "deletionTimestamp")
_KEPT_ANNOTATIONS = (PRUNE_ROLE, ROLE_LIST, ROLE_NAMESPACES, ENDS_WITH_PARENT)


class GeneratedRoleLoop(StatusLoop[Key]):
    """Reconciles each generated role and binding. Tenants take turns, because they can forge Roles."""

    noun = "role"
    failure = "generated role not updated"
    workers = 4

    def __init__(
        self,
        cluster: Cluster,
        cache: Cache,
        elector: Elector,
        now: Callable[[], datetime],
        report: Callable[[str], None] = lambda _uid: None,
    ) -> None:
        """`report` queues the status of the parent with this UID."""
        super().__init__(cluster, cache, elector, now)
        self._report = report
        self.role_changed: Callable[[Key, Key | None], None] = lambda _role, _parent: None  # None: it is not generated
        self._queue = Queue(tenant=lambda key: tenant_at(key.namespace, cache.tenancy))
        self._checks = PruneRoleChecks(cluster, cache, now)
        self._outdated: dict[Key, tuple[str, datetime]] = {}  # the UID, and when this replica first saw it deleted or replaced
        self._seen_with_grantee: dict[Key, str] = {}  # the UIDs of the roles whose grantee this replica has seen
        self._grantee_missing_since: dict[Key, datetime] = {}  # by role

    def take(self, kind: str, event: Event) -> None:
        """Handle a watch event of a role or a binding. The cost does not depend on the number of roles."""
        metadata = event.object["metadata"]
        key = Key(RBAC, kind, metadata.get("namespace", ""), metadata["name"])
        grantee = parent_of_role(key.name)
        is_present = event.type != "DELETED" and is_generated(event.object)
        if grantee is None or (not is_present and key not in self._cache.roles):
            self.role_changed(key, None)
            return
        self.role_changed(key, grantee)
        self._queue_prune_role(key)
        roles = self._cache.roles_by_parent.setdefault(grantee, set())
        if is_present:
            self._cache.roles[key] = _cached(metadata)
            roles.add(key)
        else:
            for known in (self._cache.roles, self._outdated, self._seen_with_grantee, self._grantee_missing_since):
                known.pop(key, None)
            roles.discard(key)
            self._note_need(key, grantee, is_needed=False)
        if not roles:
            del self._cache.roles_by_parent[grantee]
        self.changed(key)
        self._queue_prune_role(key)
        if key == root_binding(key) and grantee in self._cache.roles_by_parent:
            self._queue.add_rate_limited(grantee)

    def _note_need(self, key: Key, grantee: Key, *, is_needed: bool) -> None:
        """Let the parent report the old prune roles that stay for its targets."""
        needed = self._cache.needed_roles
        if is_needed == (key in needed):
            return
        (needed.add if is_needed else needed.remove)(key)
        if key.namespace == grantee.namespace and (parent := self._cache.find(grantee)):
            self._report(parent.uid)

    def _queue_prune_role(self, main: Key) -> None:
        if name := named_prune_role(main, self._cache.roles):
            for kind in (main.kind, main.kind.removesuffix("Binding")):
                self.changed(main._replace(kind=kind, name=name))

    def grantee_changed(self, grantee: Key | None) -> None:
        """Queue a grantee, or all of them for None. In the queue, a grantee stands for all its roles."""
        if grantee is None:
            for key in self._cache.roles_by_parent:
                self.changed(key)
        elif grantee in self._cache.roles_by_parent:
            self._checks.expire_read(grantee)
            self._queue.add_rate_limited(grantee)

    async def _reconcile(self, key: Key) -> None:
        await asyncio.sleep(0)  # most reconciles send no request, so a long queue would block the event loop
        if key not in self._cache.roles_by_parent:
            await super()._reconcile(key)
            return
        for role in self._cache.roles_by_parent[key]:
            self.changed(role)

    def _get(self, key: Key) -> Manifest | None:
        return self._cache.roles.get(key)

    async def _settle(self, key: Key, manifest: Manifest) -> None:
        metadata = manifest["metadata"]
        grantee = parent_of_role(key.name)
        assert grantee is not None  # noqa: S101 - `take` caches no other role
        resource = RBAC_RESOURCES[key.kind]
        try:
            if terminating(manifest):
                await self._remove_finalizer_if_due(key, grantee, manifest)
            elif await self._has_ended(key, grantee, metadata) or await self._is_obsolete(key, grantee, metadata):
                await self._delete(key, metadata)
            else:  # RBAC needs neither `bind` nor `escalate` for a finalizer
                needs_finalizer = is_prune_role(key) and await self._needs_finalizer(key, grantee, metadata)
                await set_finalizers(self._cluster, resource, metadata, [FINALIZER], present=needs_finalizer)
        except Forbidden as problem:
            log.warning(self.failure, role=str(key), reason=str(problem.reason), message=str(problem))
            self.later(key, FORBIDDEN_DELAY)

    async def _delete(self, key: Key, metadata: Manifest) -> None:
        """The finalizer is removed first, because a tool cannot apply a role again while it is being deleted."""
        resource = RBAC_RESOURCES[key.kind]
        await set_finalizers(self._cluster, resource, metadata, [FINALIZER], present=False)
        version = "" if FINALIZER in (metadata.get("finalizers") or ()) else metadata["resourceVersion"]
        await self._cluster.delete(resource, key.namespace, key.name, uid=metadata["uid"], resource_version=version)
        log.info("generated role deleted", role=str(key))

    def _is_cached(self, grantee: Key) -> bool:
        return grantee in self._cache.permit_template_keys or self._cache.find(grantee) is not None

    async def _needs_finalizer(self, key: Key, grantee: Key, metadata: Manifest) -> bool:
        """Whether a prune role needs the finalizer. The cache may lag, or lack the parent's API group."""
        if self._is_cached(grantee):
            return True
        if FINALIZER not in (metadata.get("finalizers") or ()):
            return False
        if is_template(grantee) and await self._checks.waiting_runners(key, grantee):
            self.later(key, NEEDED_DELAY)
            return True
        return await read_grantee(self._cluster, grantee) is not None

    async def _has_ended(self, key: Key, grantee: Key, metadata: Manifest) -> bool:
        """Whether a role ends with its parent, and that parent is deleted."""
        if self._is_cached(grantee):
            self._seen_with_grantee[key] = metadata["uid"]
            self._grantee_missing_since.pop(key, None)
            return False
        ends_with_parent = ENDS_WITH_PARENT in metadata["annotations"]
        if not ends_with_parent and not is_stranded(key, self._cache.roles):
            return False
        end = self._grantee_missing_since.setdefault(key, self._now()) + RETURN_DELAY
        if self._seen_with_grantee.get(key) != metadata["uid"]:
            end = max(end, parse_time(metadata["creationTimestamp"]) + PARENT_DELAY)
        if self._now() < end:
            self.later(key, min((end - self._now()).total_seconds(), NEEDED_DELAY))
            return False
        if is_template(grantee) and await self._checks.has_permits(grantee):
            self.later(key, NEEDED_DELAY)
            return False
        if not ends_with_parent and not is_stranded(key, await self._read_bindings(key)):
            return False
        return await read_grantee(self._cluster, grantee) is None

    async def _is_obsolete(self, key: Key, grantee: Key, metadata: Manifest) -> bool:
        """Whether the root binding no longer lists a role, and no target needs it."""
        if not is_replaced(key, self._cache.roles):
            self._outdated.pop(key, None)
            self._note_need(key, grantee, is_needed=False)
            return False
        if (left := self._outdated_since(key, metadata) + GRACE - self._now()) > timedelta():
            self.later(key, min(left.total_seconds(), NEEDED_DELAY))
            return False
        self.later(key, NEEDED_DELAY)
        return not await self._stays_for_target(key, grantee, metadata) and is_replaced(key, await self._read_bindings(key))

    async def _read_bindings(self, key: Key) -> dict[Key, Manifest]:
        """The bindings that can list a role, from the API server. Their watch may lag."""
        bindings = {}
        for each in {root_binding(key), main_binding(key)}:
            found = await self._cluster.get(RBAC_RESOURCES[each.kind], each.namespace, each.name, metadata=True)
            if found is not None:
                bindings[each] = found
        return bindings

    def _outdated_since(self, key: Key, metadata: Manifest) -> datetime:
        if self._outdated.get(key, ("",))[0] != metadata["uid"]:
            self._outdated[key] = metadata["uid"], self._now()
        return self._outdated[key][1]

    async def _remove_finalizer_if_due(self, key: Key, grantee: Key, manifest: Manifest) -> None:
        """Let a deleted role end as soon as it may. The finalizer alone is no reason to wait, because a tenant can add it."""
        resource, metadata = RBAC_RESOURCES[key.kind], manifest["metadata"]
        if FINALIZER not in (metadata.get("finalizers") or ()):
            if key.kind == "Role":  # it still grants its rules, and a tenant can add a finalizer
                patch = {"metadata": {"uid": metadata["uid"]}, "rules": None}
                await self._cluster.merge_patch(resource, key.namespace, key.name, patch)
        elif (
            is_prune_role(key)
            and not self._is_applied_again(key, metadata)
            and await self._stays_for_target(key, grantee, metadata)
        ):
            self.later(key, NEEDED_DELAY)
        else:
            await set_finalizers(self._cluster, resource, metadata, [FINALIZER], present=False)

    def _must_end(self, key: Key, grantee: Key, metadata: Manifest) -> bool:
        """Whether an old role must end now: a tenant can still use it after `TENANT_LIMIT`, or its namespace is deleted."""
        parent = self._cache.find(grantee)
        is_exposed = bool(grantee.namespace or (parent and exposure(parent, self._cache.tenancy.owner)))
        return (self._exceeds_tenant_limit(key, metadata) and is_exposed) or terminating(
            self._cache.namespaces.get(key.namespace)
        )

    def _exceeds_tenant_limit(self, key: Key, metadata: Manifest) -> bool:
        return self._outdated_since(key, metadata) + TENANT_LIMIT <= self._now()

    async def _stays_for_target(self, key: Key, grantee: Key, metadata: Manifest) -> bool:
        """Whether a deleted or replaced role stays for a target."""
        since = self._outdated_since(key, metadata)
        if self._must_end(key, grantee, metadata):
            return False
        if not is_prune_role(key):
            return is_template(grantee) and await self._checks.has_permits(grantee)

        if is_template(grantee):  # the template may be deleted too, so only the records show whether a tenant can use a runner
            runner_namespaces = {runner.partition("/")[0] for runner in await self._checks.waiting_runners(key, grantee)}
            is_needed = any(
                not self._exceeds_tenant_limit(key, metadata) or namespace not in self._cache.tenancy.owner
                for namespace in runner_namespaces
            )
        else:
            is_needed = await self._checks.is_needed(key, grantee)
        self._note_need(key, grantee, is_needed=is_needed and key in self._cache.roles)
        return is_needed or not self._checks.has_read_since(grantee, since)

    def _is_applied_again(self, key: Key, metadata: Manifest) -> bool:
        """Whether a binding has named a prune role after its deletion, as in a revert. Its finalizer would block the create."""
        roles = self._cache.roles
        if is_replaced(key, roles):
            return False
        written = roles[naming_binding(key, roles)]["written"]
        return bool(written) and parse_time(written) > parse_time(metadata["deletionTimestamp"])


def _cached(metadata: Manifest) -> Manifest:
    """The metadata that the loop reads, and the time of the last write."""
    given = metadata.get("annotations") or {}
    annotations = {name: given[name] for name in _KEPT_ANNOTATIONS if name in given}
    kept = {name: metadata[name] for name in _KEPT if name in metadata}
    written = max((entry.get("time") or "" for entry in metadata.get("managedFields") or ()), default="")
    return {"metadata": kept | {"annotations": annotations}, "written": written}
