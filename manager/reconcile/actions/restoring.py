"""Ends an exception before its permit releases the object: each overridden field gets its earlier value in one write."""

from contextlib import suppress
from dataclasses import replace

import orjson

from apis.meta import Manifest
from apis.problems import Invalid
from manager.kube.interfaces import Cluster
from manager.reconcile.applying.ssa import actor_for, check_unchanged, patch, proof_for, read, resource_for, version_for
from policy.plan.decide import Decision, Owner
from policy.plan.ownership.exceptions import overridable
from policy.plan.writing.overrides import restoration, restoring_patch
from policy.ssa.ownership import observe


async def restore(cluster: Cluster, owner: Owner, decision: Decision) -> Decision:
    """Returns the decision for the restored object."""
    live = decision.item.live
    if live is None or not any(hold.has_baseline for hold in live.holdings):
        return decision
    parents = [] if owner.local else overridable(decision.key, live)
    with suppress(Invalid):  # a claim cannot shrink, for example; the permit must still end, and the parent reports the field
        for parent in parents:
            decision = await _return_fields(cluster, owner, decision, parent.manager)
        if mine := live.held_by(owner.manager):
            operations = restoring_patch(decision.item, await _read_unchanged(cluster, owner, decision), mine)
            decision = await patch(cluster, owner, decision, operations) or decision
    return decision


async def _return_fields(cluster: Cluster, owner: Owner, decision: Decision, manager: str) -> Decision:
    body = restoration(decision.item, owner, await _read_unchanged(cluster, owner, decision), manager, version_for(decision))
    if body is None:
        return decision
    applied = await cluster.apply(
        resource_for(decision),
        decision.key.namespace,
        decision.key.name,
        orjson.dumps(body),
        manager=manager,
        force=True,
        actor=actor_for(owner),
        proof=proof_for(owner),
        sensitive=True,
    )
    return replace(decision, item=replace(decision.item, live=observe(applied.object)))


async def _read_unchanged(cluster: Cluster, owner: Owner, decision: Decision) -> Manifest:
    found = await read(cluster, owner, decision)
    check_unchanged(decision, found)
    return found
