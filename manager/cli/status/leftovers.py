"""Finds all that deleted parents have left behind, for `copyhold status`: unconfirmed data, and locked objects."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from heapq import nlargest

from copyhold.apis.kind import Parent
from copyhold.apis.meta import LEFT_BEHIND, MANAGED, PARENT_PREFIX, PROTECTED, Key, Manifest, Ref
from copyhold.apis.problems import Forbidden
from copyhold.apis.values import value_class
from copyhold.manager.client.leftovers.left_data import LeftData, left_data_in
from copyhold.manager.client.leftovers.search import Search, search_readable
from copyhold.manager.client.leftovers.unlock import existing_parents, is_administrator
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.permissions import impersonating, is_allowed
from copyhold.policy.prune.abandoned import AbandonedObject, locking_parents, tenant_account

_EXCLUDED = 100
"""How many parents a selector excludes, so that the URL stays below the 8 KiB that proxies accept."""


@value_class
class Leftovers:
    """What the user can list. The user may unlock the `own` objects, or as an administrator all."""

    data: LeftData = LeftData()
    locked: Sequence[AbandonedObject] = ()
    own: Collection[Key] = ()
    is_administrator: bool = False

    def of(self, parent: Parent) -> Leftovers:
        """The part that the parents with this name have left."""
        named = (
            replace(each, parents=tuple(one for one in each.parents if one.ref.key == parent.ref.key)) for each in self.locked
        )
        return replace(self, data=self.data.of(parent), locked=[each for each in named if each.parents])


async def find_leftovers(cluster: ApiCluster, namespace: str, home: str, present: Collection[Parent]) -> Leftovers:
    """Search as `find_left_data` does. The API server leaves out the targets of the largest `present` parents."""
    living = [parent for parent in present if parent.kind.is_parent and not parent.deleting]
    labels = {f"{PARENT_PREFIX}{parent.uid}" for parent in living}
    largest = nlargest(_EXCLUDED, living, key=lambda parent: parent.status.get("size") or 0)
    selector = ",".join((MANAGED, *(f"!{PARENT_PREFIX}{parent.uid}" for parent in largest)))

    def may_be_left(manifest: Manifest) -> bool:
        own = manifest["metadata"]["labels"]
        return (LEFT_BEHIND in own or PROTECTED in own) and labels.isdisjoint(own)

    found = await search_readable(cluster, selector, namespace, home, may_be_left)
    locked = await _abandoned(cluster, found)
    leftovers = Leftovers(left_data_in(found, namespace), [each for _, each in locked])
    if not locked:
        return leftovers
    if await is_administrator(cluster):
        return replace(leftovers, is_administrator=True)

    # One object of each kind and namespace is enough to find a command.
    firsts = {(each.parents[0].uid, Ref.of(each.manifest).namespace, resource): each for resource, each in reversed(locked)}
    own = [Ref.of(each.manifest).key for (*_, resource), each in firsts.items() if await _may_unlock(cluster, resource, each)]
    return replace(leftovers, own=own)


async def _abandoned(cluster: ApiCluster, found: Search) -> list[tuple[Resource, AbandonedObject]]:
    """The parents are listed after the search, so that a new parent does not count as deleted."""
    locked = [(resource, AbandonedObject(locking_parents(manifest), manifest)) for resource, manifest in found.objects]
    places = {(str(parent.kind), parent.namespace): parent for _, each in locked for parent in each.parents}
    listed: dict[tuple[str, str], Collection[str]] = {}
    for place, parent in places.items():
        try:
            listed[place] = await existing_parents(cluster, parent.kind, parent.namespace)
        except Forbidden:  # the report names the kinds of parents that the user may not list
            continue

    def is_deleted(parent: Parent) -> bool:
        return parent.uid not in listed.get((str(parent.kind), parent.namespace), (parent.uid,))

    return [(resource, each) for resource, each in locked if each.parents and all(map(is_deleted, each.parents))]


async def _may_unlock(cluster: ApiCluster, resource: Resource, locked: AbandonedObject) -> bool:
    account, ref = tenant_account(locked.manifest), Ref.of(locked.manifest)
    patch = {"verb": "patch", "group": resource.group, "resource": resource.plural, "namespace": ref.namespace, "name": ref.name}
    try:
        return account is not None and await is_allowed(cluster, impersonating(account)) and await is_allowed(cluster, patch)
    except Forbidden:  # a cluster may refuse access reviews
        return False
