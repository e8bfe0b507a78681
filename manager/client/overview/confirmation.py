"""Reads the removals that wait for a confirmation, and confirms exactly those."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE
from copyhold.apis.problems import Blocked, Forbidden, Gone
from copyhold.apis.reasons import Reason
from copyhold.manager.client.overview.decisions import annotate
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.policy.overview.pending_removals import Confirmation, open_confirmations
from copyhold.policy.record_index import indexed


async def read_confirmations(cluster: ApiCluster, parent: Parent) -> list[Confirmation]:
    """The open confirmations. Raises Blocked if the user cannot read all of their removals."""
    try:
        inventory = await Inventory.load(cluster, parent)
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        remedy = "ask for the role copyhold-auditor, or use the annotation in its condition PruneBlocked"
        raise Blocked(Reason.FORBIDDEN, f"{parent}: you may not read its TargetRecords: {remedy}") from problem
    return open_confirmations(parent, indexed(inventory.records))


async def confirm(cluster: ApiCluster, parent: Parent, digest: str, manager: str) -> Parent:
    """Confirm the removals that a user has seen. Raises Blocked if they have changed since, and Gone."""
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    live = await cluster.get(resource, parent.namespace, parent.name)
    if live is None:
        raise Gone(f"{parent} was deleted, so nothing was confirmed")
    if all(each.digest != digest for each in await read_confirmations(cluster, Parent(parent.kind, live))):
        raise Blocked(Reason.STALE, f"{parent}: nothing was confirmed, because the removals have changed: review them again")
    return await annotate(cluster, parent, {CONFIRM_PRUNE: digest}, manager)
