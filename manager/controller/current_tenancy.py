"""Reads namespaces and Tenants from the API server, because their watches may lag behind that of a parent."""

import asyncio
from collections.abc import Callable, Mapping, Set

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.meta import Manifest, older
from copyhold.apis.problems import Gone, Unavailable
from copyhold.manager.common.pacing import gathered
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.handlers import cached_namespace, relevant_fields, resource_of, without_managed_fields
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.kube.resources import CAPSULE_TENANTS, NAMESPACES
from copyhold.manager.reconcile.read.objects import list_objects
from copyhold.policy.tenancy import Tenancy, TenantSource

FEW = 4
"""Up to this number of objects are read by name. A list grows with the cluster."""

PAUSES = (0.0, 0.02, 0.05, 0.1, 0.25, 0.5)
"""Seconds to wait before each check of whether the watches have delivered a list."""

Found = dict[str, Manifest | None]
"""The live objects by name. None stands for one that does not exist."""


async def current_tenancy(reader: ClusterReader, cache: Cache, names: Set[str] | None, *, all_tenants: bool) -> Tenancy:
    """The cached tenancy, with the current version of these namespaces and their Tenants. Raises the problems of reading."""
    namespaces = await _read(reader, NAMESPACES, names, cache.namespaces, cached_namespace)
    namespaces_differ = _differs(cache.namespaces, namespaces, relevant_fields)

    owner = cache.tenancy.owner
    owners = None if all_tenants or namespaces_differ or names is None else {owner[name] for name in owner.keys() & names}
    of_capsule = cache.tenant_source is TenantSource.CAPSULE
    tenants = await _read_tenants(reader, cache, owners)
    if not namespaces_differ and not _differs(cache.tenants, tenants, _version if of_capsule else relevant_fields):
        return cache.tenancy

    corrected = Cache(
        tenants=_corrected(cache.tenants, tenants),
        namespaces=_corrected(cache.namespaces, namespaces),
        tenant_source=cache.tenant_source,
        tenants_unknown=cache.tenants_unknown,
        reserved_patterns=cache.reserved_patterns,
    )
    return corrected.tenancy


class TenancyBarrier:
    """Lets the requests that wait at the same time share one `await_tenancy`, which lists all namespaces."""

    def __init__(self) -> None:
        self._lock = asyncio.Lock()
        self._started = 0  # the number of waits that have started
        self._passed = 0  # the number of the last one that has succeeded

    async def wait(self, reader: ClusterReader, cache: Cache) -> None:
        """Like `await_tenancy`. A list that began before this call may lack a change, and does not count."""
        earlier = self._started
        async with self._lock:
            if self._passed <= earlier:
                self._started += 1
                await await_tenancy(reader, cache)
                self._passed = self._started


async def await_tenancy(reader: ClusterReader, cache: Cache) -> None:
    """Return when the cache has all changes from before this call. Raises Unavailable, and the problems of reading.

    The lists are read once, so that a namespace that keeps changing delays nothing.
    """
    namespaces = await _read(reader, NAMESPACES, None, cache.namespaces, cached_namespace)
    namespaces = _undelivered(namespaces, cache.namespaces)
    tenants = await _read_tenants(reader, cache, None)
    for pause in PAUSES:
        await asyncio.sleep(pause)
        namespaces = _undelivered(namespaces, cache.namespaces)
        tenants = _undelivered(tenants, cache.tenants)
        if not namespaces and not tenants:
            return
    name = f"Namespace {min(namespaces)}" if namespaces else f"Tenant {min(tenants)}"
    raise Unavailable(f"the controller has not received the latest version of {name} yet, and retries")


def _undelivered(found: Found, cached: Mapping[str, Manifest]) -> Found:
    def is_delivered(live: Manifest | None, known: Manifest | None) -> bool:
        if live is None or known is None:
            return live is known
        return not older(known["metadata"]["resourceVersion"], live["metadata"]["resourceVersion"])

    return {name: live for name, live in found.items() if not is_delivered(live, cached.get(name))}


async def _read_tenants(reader: ClusterReader, cache: Cache, names: Set[str] | None) -> Found:
    resource = CAPSULE_TENANTS if cache.tenant_source is TenantSource.CAPSULE else resource_of(TENANT)
    return {} if cache.tenants_unknown else await _read(reader, resource, names, cache.tenants, without_managed_fields)


async def _read(
    reader: ClusterReader,
    resource: Resource,
    names: Set[str] | None,
    cached: Mapping[str, Manifest],
    as_cached: Callable[[Manifest], Manifest],
) -> Found:
    metadata = resource == NAMESPACES
    found: Found = dict.fromkeys(cached if names is None else names)
    try:
        if names is not None and len(names) <= FEW:
            items = await gathered(reader.get(resource, "", name, metadata=metadata) for name in sorted(names))
            return found | {item["metadata"]["name"]: as_cached(item) for item in items if item}
        async for item in list_objects(reader, resource, "", "", None, metadata=metadata):
            if names is None or item["metadata"]["name"] in names:
                found[item["metadata"]["name"]] = as_cached(item)
    except Gone:  # the CRD of the Tenants is deleted, so none can select anything
        return {}
    return found


def _version(tenant: Manifest) -> object:
    """Templates also read the status of a Capsule Tenant."""
    return tenant["metadata"]["resourceVersion"]


def _differs(cached: Mapping[str, Manifest], found: Found, fields: Callable[[Manifest], object]) -> bool:
    def view(manifest: Manifest | None) -> object:
        return manifest and fields(manifest)

    return any(view(cached.get(name)) != view(manifest) for name, manifest in found.items())


def _corrected(cached: Mapping[str, Manifest], found: Found) -> dict[str, Manifest]:
    return {name: manifest for name, manifest in {**cached, **found}.items() if manifest is not None}
