"""Reads which parents select a namespace, as far as a user may read the namespaces and Tenants."""

from collections.abc import Awaitable, Callable, Collection, Iterable, Sequence
from dataclasses import replace

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.kube.published_settings import known_settings
from copyhold.manager.kube.resources import CAPSULE_TENANTS, NAMESPACES
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.policy.findings.coverage import Coverage, coverage, coverages, in_order
from copyhold.policy.findings.places import namespaces_of
from copyhold.policy.platforms import NO_PRESET, Preset
from copyhold.policy.tenancy import Tenancy, TenantSource, reserved_namespaces
from copyhold.policy.tenancy_index import TenancyIndex, tenant_selector

RecordsOf = Callable[[Parent], Awaitable[Collection[Record]]]


@value_class
class NamespaceView:
    """`gap` says why the parents cannot be compared with the namespace. `note` says what was assumed."""

    name: str
    world: Tenancy
    reserved: frozenset[str] = frozenset()
    gap: str = ""
    note: str = ""

    @property
    def tenant(self) -> str:
        """The name of its Tenant, or "" if it has none or that is unknown."""
        return self.world.owner.get(self.name, "")

    async def coverages(self, subjects: Iterable[Parent], records_of: RecordsOf) -> list[Coverage]:
        """What each parent does for the namespace."""
        found = [] if self.gap else coverages(subjects, self.name, self.world, self.reserved)
        return in_order([await self._completed(each, records_of) if each.needs_inventory else each for each in found])

    async def _completed(self, partial: Coverage, records_of: RecordsOf) -> Coverage:
        try:
            records = await records_of(partial.parent)
        except Problem as problem:
            return replace(partial, cause=f"its inventory cannot be read: {problem}")
        return coverage(partial.parent, self.name, self.world, self.reserved, records)


async def read_records(cluster: Cluster, parent: Parent, namespace: str) -> list[Record]:
    """The records of the targets in a namespace. Raises a Problem."""
    records = (await Inventory.load(cluster, parent)).records
    return [record for record in records.values() if namespace in namespaces_of([record])]


async def read_namespace(reader: ClusterReader, name: str) -> NamespaceView:
    """Raises Unavailable."""
    try:
        namespaces = await _namespaces(reader, name)
    except Forbidden:
        return NamespaceView(name, Tenancy({}, {}), gap=f"you may not get namespace {name}, which the role view allows")
    if not any(each["metadata"]["name"] == name for each in namespaces):
        return NamespaceView(name, Tenancy({}, {}), gap=f"namespace {name} does not exist")

    home, settings = await known_settings(reader)
    note = "" if settings else "the controller's settings are unknown, so the defaults of --tenants and --platform are assumed"
    world = await read_tenancy(
        reader, namespaces, settings.get("tenants", TenantSource.COPYHOLD), settings.get("platform", NO_PRESET)
    )
    return NamespaceView(name, world, reserved_namespaces(home, world), note=note)


async def read_tenancy(reader: ClusterReader, namespaces: Iterable[Manifest], source: TenantSource, preset: Preset) -> Tenancy:
    """The tenancy of these namespaces. Raises Unavailable."""
    tenants, unknown = await _tenants(reader, source)
    index = TenancyIndex(source, preset.reserved_namespaces)
    for tenant in tenants:
        index.put_tenant(tenant["metadata"]["name"], tenant, tenant_selector(tenant, source))
    for namespace in namespaces:
        index.put_namespace(namespace["metadata"]["name"], namespace)
    return index.snapshot(unknown)


async def _namespaces(reader: ClusterReader, name: str) -> Sequence[Manifest]:
    try:
        return (await reader.list(NAMESPACES, metadata=True)).items
    except Forbidden:  # a role in a namespace can allow getting that one
        found = await reader.get(NAMESPACES, "", name, metadata=True)
        return [found] if found else []


async def _tenants(reader: ClusterReader, source: TenantSource) -> tuple[Sequence[Manifest], str]:
    """The Tenants, or why they are unknown."""
    try:
        resource = CAPSULE_TENANTS if source is TenantSource.CAPSULE else await reader.resource(TENANT.api_version, TENANT.kind)
        return (await reader.list(resource)).items, ""
    except Forbidden:
        return [], "you may not list Tenants"
    except (Gone, Blocked) as problem:
        return [], f"the Tenants cannot be listed: {problem}"
