"""Reads the parents, Templates, Tenants and namespaces that the controller has in its cache."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from copyhold.apis import capsule
from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Kind, Parent, kinds
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.plan_report import Omission
from copyhold.manager.controller.cache import Cache
from copyhold.manager.dryrun.folder import is_unapplied
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import CAPSULE_TENANTS, NAMESPACES
from copyhold.policy.settings import DEFAULTS, ControllerSettings
from copyhold.policy.tenancy import TenantSource, as_member, labels_of, why_unknown


@dataclass(slots=True)
class _UserCache(Cache):
    """A cache in which an unreadable Template blocks its instances, and does not look deleted."""

    unreadable: dict[tuple[str, str], Unreadable] = field(default_factory=dict)  # by API group and kind

    def template(self, ref: Ref) -> Manifest | None:
        if ref.key not in self.operator_templates and (problem := self.unreadable.get((ref.group, ref.kind))):
            raise problem.reworded(f"{ref}: {problem}")
        return self.operator_templates.get(ref.key)


async def gather(
    reader: ClusterReader,
    settings: ControllerSettings = DEFAULTS,
    omit: Callable[[Omission], None] | None = None,
    home: str = "",
) -> Cache:
    """Read the parents of all API groups, Templates, tenants and namespaces. A kind that is not installed has no objects.

    A kind that the user may not list is passed to `omit`. Without `omit`, and for namespaces, it raises Forbidden.
    With `omit` and a `home`, a user who may not list something across the cluster gets the part in that namespace.
    """
    cache = _UserCache(tenant_source=settings.tenants, reserved_patterns=settings.platform.reserved_namespaces)
    spaces = await _namespaces(reader, home, omit)
    for kind in kinds(EVERY):
        try:
            await _add_objects(cache, reader, kind)
        except Unreadable as problem:
            if omit is None:
                raise
            if home and kind.namespaced:
                with suppress(Unreadable):  # the kind is reported as left out anyway
                    await _add_objects(cache, reader, kind, home)
            cache.unreadable[kind.group, kind.kind] = problem
            omit(_omission(problem, may_hide_changes=kind.is_parent and not kind.traits.temporary))
    try:
        found, cache.tenants_unknown = await _tenants(reader, settings.tenants)
    except Unreadable as problem:
        if omit is None:
            raise
        found, cache.tenants_unknown = [], f"the Tenants are unknown, because {problem}"
        omit(_omission(problem, may_hide_changes=bool(cache.parents)))
    cache.tenants = {tenant["metadata"]["name"]: tenant for tenant in found}
    if settings.tenants is TenantSource.CAPSULE:
        spaces = [_with_capsule_owner(space, cache.tenants) for space in spaces]
    cache.namespaces = {space["metadata"]["name"]: space for space in spaces}
    cache.reset_tenancy_index()
    return cache


def _omission(problem: Unreadable, *, may_hide_changes: bool) -> Omission:
    return Omission(problem.kind, str(problem), may_hide_changes)


async def _namespaces(reader: ClusterReader, home: str, omit: Callable[[Omission], None] | None) -> list[Manifest]:
    try:
        return (await reader.list(NAMESPACES, metadata=True)).items
    except Unreadable as problem:
        if home and omit is not None:
            omit(_omission(problem, may_hide_changes=True))
            return await _own_namespace(reader, home)
        remedy = "ask for the ClusterRoles view and copyhold-auditor, or use -f without a cluster"
        raise problem.reworded(f"{problem.denied}, so the targets of all parents are unknown: {remedy}") from None


async def _own_namespace(reader: ClusterReader, home: str) -> list[Manifest]:
    try:
        found = await reader.get(NAMESPACES, "", home, metadata=True)
    except Unreadable:  # the caller has reported that namespaces are left out
        return []
    return [found] if found else []


async def _add_objects(cache: Cache, reader: ClusterReader, kind: Kind, namespace: str = "") -> None:
    if kind.is_parent:
        parents = (Parent(kind, manifest) for manifest in await objects_of(reader, kind, namespace))
        cache.parents.update({parent.uid: parent for parent in parents})
    elif kind.family is not Family.NATIVE:
        cache.operator_templates.update(
            {Ref.of(manifest).key: manifest for manifest in await objects_of(reader, kind, namespace)}
        )


async def _tenants(reader: ClusterReader, source: TenantSource) -> tuple[list[Manifest], str]:
    """The Tenants, or why they are unknown to the controller too. Raises Unreadable."""
    if source is TenantSource.COPYHOLD:
        return await objects_of(reader, TENANT), ""
    try:
        return (await reader.list(CAPSULE_TENANTS)).items, ""
    except Unreadable:
        raise
    except Problem as problem:
        return [], why_unknown(problem)


def _with_capsule_owner(namespace: Manifest, tenants: Mapping[str, Manifest]) -> Manifest:
    """Make a namespace a member of the Tenant in its Capsule label, if the namespace or the Tenant has no UID yet."""
    tenant = tenants.get(labels_of(namespace).get(capsule.TENANT_LABEL, ""))
    if tenant and (is_unapplied(NAMESPACES, namespace) or is_unapplied(CAPSULE_TENANTS, tenant)):
        return as_member(namespace, tenant)
    return namespace


async def objects_of(reader: ClusterReader, kind: Kind, namespace: str = "") -> list[Manifest]:
    """The objects of a kind in one namespace, or in all. A kind that is not installed has none."""
    try:
        resource = await reader.resource(kind.api_version, kind.kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return []
        raise
    return (await reader.list(resource, namespace)).items
