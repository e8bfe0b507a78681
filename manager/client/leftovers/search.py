"""Finds the objects with Copyhold's labels in all kinds, for the commands that cannot rely on an inventory."""

import asyncio
from collections.abc import Callable
from dataclasses import field

from copyhold.apis.meta import MANAGED, Manifest, Ref
from copyhold.apis.problems import Expired, Forbidden, Gone, Problem
from copyhold.apis.values import value_class
from copyhold.manager.kube.client import RESTARTS, ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.retries import retry_on

Filter = Callable[[Manifest], bool]

_CONCURRENT_LISTS = 8


@value_class
class Search:
    """The metadata of the objects, and the lists that failed."""

    objects: list[tuple[Resource, Manifest]] = field(default_factory=list)
    failures: list[tuple[str, Problem]] = field(default_factory=list)


async def search(cluster: ApiCluster, labels: str = MANAGED, namespace: str = "", wanted: Filter = lambda _: True) -> Search:
    """List every kind, in one namespace or in the whole cluster. A kind that fails does not hide the others."""
    served = (each for each in await cluster.served() if {"list", "patch"} <= each.verbs and (each.namespaced or not namespace))
    slots = asyncio.Semaphore(_CONCURRENT_LISTS)

    async def of_kind(resource: Resource) -> Search:
        try:
            async with slots:
                return Search([(resource, manifest) for manifest in await _list(cluster, resource, namespace, labels, wanted)])
        except Gone:
            return Search()  # its CRD was deleted a moment ago
        except Problem as problem:
            return Search(failures=[(f"listing {resource.plural}", problem)])

    parts = await asyncio.gather(*map(of_kind, served))
    return Search([each for part in parts for each in part.objects], [each for part in parts for each in part.failures])


async def search_readable(cluster: ApiCluster, labels: str, namespace: str, home: str, wanted: Filter = lambda _: True) -> Search:
    """Like `search`. A user who may not list a kind in all namespaces still gets its objects in `home`."""
    found = await search(cluster, labels, namespace, wanted)
    if namespace or not any(isinstance(problem, Forbidden) for _, problem in found.failures):
        return found
    both = found.objects + (await search(cluster, labels, home, wanted)).objects
    return Search(list({Ref.of(manifest).key: (resource, manifest) for resource, manifest in both}.values()), found.failures)


async def _list(cluster: ApiCluster, resource: Resource, namespace: str, labels: str, wanted: Filter) -> list[Manifest]:
    """Filter each page at once, so that the other objects of a large cluster take no memory."""

    async def attempt() -> list[Manifest]:
        pages = cluster.pages(resource, namespace, labels=labels, fields="", metadata=True)
        return [manifest async for page in pages for manifest in page.items if wanted(manifest)]

    return await retry_on(Expired, attempt, RESTARTS)
