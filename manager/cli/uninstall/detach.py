"""Uninstalls Copyhold so that a new installation continues: parents, inventories and targets stay, with their labels.

It removes only what would block users while no controller runs: admission policies, webhooks and finalizers. A new controller
restores the policies and the parents' finalizers. A permit that was not ended keeps its finalizer, so that it is revoked later.
"""

from datetime import UTC, datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import FINALIZER, Ref
from copyhold.apis.problems import Problem
from copyhold.manager.admission.sync import remove as remove_policies
from copyhold.manager.cli.uninstall.permits import grants
from copyhold.manager.cli.uninstall.steps import (
    Tell,
    UninstallFailure,
    every,
    keep,
    release_generated_roles,
    served_resource,
    targets_of,
    unfinalize,
)
from copyhold.manager.client.leftovers.unlock import Administrator
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.reconcile.state.target_records import API_VERSION, KIND, RECORD_OF
from copyhold.manager.stakater.cleanup import unhold


async def detach(cluster: ApiCluster, administrator: Administrator, tell: Tell) -> list[UninstallFailure]:
    """Remove the policies and finalizers, and return what failed. A terminating parent is deleted, and its targets unlocked."""
    tell("deleting the admission policies")
    await remove_policies(cluster)
    failures = await keep(cluster, administrator, lambda parent: parent.deleting and not grants(parent), tell)
    for parent in await every(cluster, lambda parent: not parent.deleting and not grants(parent)):
        tell(f"removing the finalizers of {parent}")
        try:
            await _remove_finalizers(cluster, parent)
        except Problem as problem:
            failures.append(UninstallFailure(str(parent), problem))
    failures += await release_generated_roles(cluster)
    tell("removing the finalizers of Templates")
    return failures + [UninstallFailure(what, problem) for what, problem in await unhold(cluster, lambda: datetime.now(UTC))]


async def _remove_finalizers(cluster: ApiCluster, parent: Parent) -> None:
    """Remove Copyhold's finalizers from a parent, its TargetRecords and its targets."""
    kind = parent.kind
    for record in (await targets_of(cluster, parent)).values() if kind.target_finalizer else ():
        if record.uid and (resource := await served_resource(cluster, record)) is not None:
            await unfinalize(cluster, resource, record.key, record.uid, {kind.target_finalizer})
    shards = await cluster.resource(API_VERSION, KIND)
    for shard in (await cluster.list(shards, labels=f"{RECORD_OF}={parent.uid}", metadata=True)).items:
        await unfinalize(cluster, shards, Ref.of(shard).key, shard["metadata"]["uid"], {FINALIZER})
    await unfinalize(cluster, await cluster.resource(kind.api_version, kind.kind), parent.ref.key, parent.uid, {kind.finalizer})
