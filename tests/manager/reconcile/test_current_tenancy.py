"""The consistent reads that correct the cached namespaces and Tenants before a removal."""

import asyncio

import pytest

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.current_tenancy import TenancyBarrier, current_tenancy
from copyhold.manager.controller.handlers import resource_of
from copyhold.manager.kube.resources import NAMESPACES
from tests.support.policy.tenancy import space, tenant
from tests.support.removals import Read, Readable

TENANTS = resource_of(TENANT)
ALL_NAMESPACES = Read("Namespace", metadata=True)
ALL_TENANTS = Read("Tenant")


@pytest.fixture
def cluster():
    return Readable()


@pytest.fixture
def cache(cluster):
    owners = dict.fromkeys("abcde", "solar") | {"moon": "lunar"}
    return Cache(
        tenants={name: cluster.put(TENANTS, tenant(name)[0] | {"spec": {}}) for name in ("solar", "lunar")},
        namespaces={name: cluster.put(NAMESPACES, space(name, of=owner)) for name, owner in owners.items()},
    )


def by_name(names):
    return [Read("Namespace", name=name, metadata=True) for name in names]


@pytest.mark.parametrize(
    ("names", "all_tenants", "reads"),
    [
        (set("abcd"), False, [*by_name("abcd"), Read("Tenant", name="solar")]),
        (set("abcde"), False, [ALL_NAMESPACES, Read("Tenant", name="solar")]),
        ({"a"}, True, [*by_name("a"), ALL_TENANTS]),
        (None, False, [ALL_NAMESPACES, ALL_TENANTS]),
    ],
)
async def test_few_namespaces_and_their_tenants_are_read_by_name(cluster, cache, names, all_tenants, reads):
    assert await current_tenancy(cluster, cache, names, all_tenants=all_tenants) is cache.tenancy
    assert cluster.reads == reads


async def test_a_namespace_that_has_moved_belongs_to_a_tenant_that_is_not_cached_yet(cluster, cache):
    cluster.put(TENANTS, tenant("new")[0] | {"spec": {}})
    cluster.put(NAMESPACES, space("a", of="new"))
    world = await current_tenancy(cluster, cache, {"a"}, all_tenants=False)
    assert (world.owner["a"], world.owner["b"], cache.tenancy.owner["a"]) == ("new", "solar", "solar")


@pytest.mark.parametrize("names", [{"a"}, None])
async def test_a_deleted_namespace_leaves_the_tenancy(cluster, cache, names):
    del cluster.stored["namespaces", "", "a"]
    world = await current_tenancy(cluster, cache, names, all_tenants=False)
    assert world.namespaces.keys() == cache.namespaces.keys() - {"a"}


async def test_a_new_status_of_a_tenant_changes_nothing(cluster, cache):
    cluster.put(TENANTS, cache.tenants["solar"] | {"status": {"size": 5}})
    assert await current_tenancy(cluster, cache, None, all_tenants=True) is cache.tenancy


async def test_waiting_requests_share_a_list_that_begins_after_them(cluster, cache):
    barrier = TenancyBarrier()
    await asyncio.gather(*(barrier.wait(cluster, cache) for _ in range(10)))
    assert cluster.reads.count(ALL_NAMESPACES) == 2  # the first request is alone
    await barrier.wait(cluster, cache)
    assert cluster.reads.count(ALL_NAMESPACES) == 3
