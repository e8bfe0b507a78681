"""Finds all targets of deleted parents, and unlocks or deletes them with an administrator's permissions."""

import asyncio
from collections.abc import Mapping, Sequence

from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Gone, Problem
from copyhold.apis.values import value_class
from copyhold.manager.cli.uninstall.steps import MAX_CONCURRENT_RELEASES
from copyhold.manager.client.leftovers.search import Search
from copyhold.manager.client.leftovers.unlock import (
    Administrator,
    OwnedObject,
    check_parents,
    free,
    is_endangered,
    library_owners,
    living,
    whoami,
)
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.plan.contents import live_contents
from copyhold.policy.prune.cleanup import Cleanup, cleanup_of, delete_command
from copyhold.policy.prune.containers import containers_of, is_container
from copyhold.policy.ssa.ownership import applied_by, is_library
from copyhold.policy.wording.lists import some


@value_class
class LeftTarget:
    """One target of a deleted parent, and the cleanup for it."""

    resource: Resource
    owned: OwnedObject
    cleanup: Cleanup

    @property
    def ref(self) -> Ref:
        """The identity of the target."""
        return Ref.of(self.owned.manifest)


async def select(cluster: ApiCluster, found: Search, parent: str, *, delete: bool) -> list[LeftTarget]:
    """The found objects of all deleted parents, or of the deleted `parent`.

    The parents are listed after the search, so that a new parent does not count as deleted.
    """
    alive = await living(cluster)
    owners: dict[frozenset[str], Mapping[str, str]] = {}
    left = []
    for resource, manifest in found.objects:
        holders = frozenset(filter(is_library, applied_by(manifest)))
        if holders not in owners:
            owners[holders] = alive | (await library_owners(cluster, manifest))[0]
        owned = check_parents(manifest, owners[holders])
        if parent in owned.dead if parent else owned.dead:
            left.append(LeftTarget(resource, owned, cleanup_of(manifest, owned.dead, owned.living, parent, delete=delete)))
    return left


async def remedies(cluster: ApiCluster, targets: Sequence[LeftTarget]) -> dict[Key, str]:
    """How to delete each object that `--delete` keeps, and what else that would delete. Raises the problems of reading."""
    kept = {target.ref.key for target in targets if target.cleanup in (Cleanup.DATA, Cleanup.GUARDED)}
    deleted = {target.ref.key for target in targets if target.cleanup is Cleanup.DELETE}
    inside: dict[Key, set[Key]] = {key: set() for key in kept if is_container(key)}
    for container, found in await live_contents(cluster, inside.keys(), None) if inside else ():
        inside[container].add(Ref.of(found).key)
    for target in targets:
        for container in inside.keys() & containers_of(target.ref.key, target.resource.plural):
            inside[container].add(target.ref.key)

    texts = {}
    for key in kept:
        staying = sorted(map(str, inside.get(key, set()) - deleted))
        contents = f" and all its contents, including {some(staying)}" if staying else ""
        texts[key] = f"to delete it{contents}, run afterwards: {delete_command(key)}"
    return texts


async def clean_up(cluster: ApiCluster, targets: Sequence[LeftTarget]) -> list[tuple[str, Problem]]:
    """Unlock or delete the targets, and return the failures."""
    administrator, slots = await whoami(cluster), asyncio.Semaphore(MAX_CONCURRENT_RELEASES)
    failures: list[tuple[str, Problem]] = []

    async def one(target: LeftTarget) -> None:
        async with slots:
            try:
                await _clean_up(cluster, administrator, target)
            except Gone:
                return  # another client has deleted it
            except Problem as problem:
                failures.append((str(target.ref.key), problem))

    await asyncio.gather(*map(one, targets))
    return failures


async def _clean_up(cluster: ApiCluster, administrator: Administrator, target: LeftTarget) -> None:
    """Delete first, so that a second run still finds the target. Unlocking then removes the finalizer of a v2 instance."""
    owned, where = target.owned, (target.resource, target.ref.namespace, target.ref.name)
    metadata: Manifest = owned.manifest["metadata"]
    if target.cleanup is Cleanup.DELETE:
        await cluster.delete(*where, uid=metadata["uid"], resource_version=metadata["resourceVersion"], proof=owned.dead[0])
    endangered = target.cleanup.unlocks and await is_endangered(cluster, target.resource, target.ref.key, owned.dead)
    await free(cluster, administrator, *where, owned.dead, lambda uid: uid not in owned.dead, labels_orphan=endangered)
