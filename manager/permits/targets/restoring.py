"""Ends an exception before its permit releases the object: each overridden field gets its earlier value in one write."""

from dataclasses import replace

import orjson

from apis.meta import Manifest
from apis.problems import Blocked, Invalid, Rejected, TooLarge
from apis.reasons import Reason
from manager.kube.interfaces import Cluster
from manager.reconcile.applying.ssa import actor_for, check_unchanged, patch, proof_for, read, resource_for, version_for
from policy.permits.overrides import restoration, restoring_patch
from policy.plan.decide import Decision, Owner
from policy.plan.messages.failures import some
from policy.plan.ownership.exceptions import can_record, overridable
from policy.removal.left_behind import release_command
from policy.ssa.ownership import observe


async def restore(cluster: Cluster, owner: Owner, decision: Decision) -> Decision:
    """Returns the decision for the restored object. Raises Blocked if the earlier values have become invalid."""
    live = decision.item.live
    if live is None or not can_record(decision.key) or not any(hold.has_baseline for hold in live.holdings):
        return decision
    parents = [] if owner.local else overridable(decision.key, live)
    try:
        for parent in parents:
            decision = await _return_fields(cluster, owner, decision, parent.manager)
        if mine := live.held_by(owner.manager):
            operations = restoring_patch(decision.item, await _read_unchanged(cluster, owner, decision), mine)
            decision = await patch(cluster, owner, decision, operations) or decision
    except TooLarge:
        raise
    except Invalid as problem:
        raise rejected_end(decision, problem) from None  # the server's message may quote the content
    return decision


def rejected_end(decision: Decision, problem: Invalid) -> Blocked:
    """The problem of an object that is invalid without the permit's values. The permit keeps them, and reports that."""
    fields = f" because of {some(sorted(problem.fields))}" if isinstance(problem, Rejected) and problem.fields else ""
    by_hand = f"run `{release_command(decision.key)} --force`, and then edit or recreate the object"
    message = f"the API server rejects the earlier values{fields}: undo the change that needs the permit's values, or {by_hand}"
    return Blocked(Reason.UNRESOLVED, message)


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
