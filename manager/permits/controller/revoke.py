"""Revokes the targets of a permit, without its template.

| Obstacle | Response |
| --- | --- |
| the ServiceAccount lacks permissions | a parent's ServiceAccount releases the target, or the controller removes it |
| another permit of the same template continues a target | the permit releases its fields, and the last permit deletes it |
| a finalizer blocks the deletion of a role, binding or NetworkPolicy | it is emptied, so that it grants nothing |
| no identity may empty such a binding | the controller removes its finalizers |
| the API server does not respond | the removal is retried, and the permit is overdue until then |
"""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.controller.binding_timers import delete_timers
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.decisions import owner_of
from copyhold.manager.reconcile.plan.observe import observe_records
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.read.actors import actor_for, proof_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.executor import execute_one
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.step import Save, settle_outcome
from copyhold.policy.permits.end.emptying import can_be_emptied, emptying_patch, finalizer_patch
from copyhold.policy.permits.end.substitutes import can_substitute, may_have_substitute, may_release_as_parent
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Owner
from copyhold.policy.ssa.ownership import observe

RECHECK_DELAY = 2.0
"""Seconds until a terminating target is checked again, unless a watch event arrives earlier."""

_BLOCKED_REASONS = frozenset(
    {Reason.FORBIDDEN, Reason.REFUSED, Reason.UNRESOLVED, Reason.ACCOUNT_MISSING, Reason.ACCOUNT_REFUSED}
)


class _Substitute(NamedTuple):
    """An identity that revokes a target in place of the runner."""

    owner: Owner
    report: str
    proof: Record | None = None  # the record of the parent whose ServiceAccount it is


async def revoke(ctx: ReconcileContext, state: ParentState, write: Save) -> Result:
    """Remove every target that can be removed now. The others stay recorded, and are retried."""
    result = await prune_all(ctx, state, write) if state.records else Result()
    for record in list(state.records.values()):
        if record.reason in _BLOCKED_REASONS:
            result.merge(await _revoke_without_runner(ctx, state, record))
    for record in list(state.records.values()):
        if record.reason == Reason.TERMINATING:
            await _empty_terminating(ctx, state, record)
    await delete_timers(ctx.cluster, state.parent)
    if state.records:
        result.requeue_after(WHOLE, RECHECK_DELAY)
    return result


async def _revoke_without_runner(ctx: ReconcileContext, state: ParentState, record: Record) -> Result:
    """Revoke a target with other permissions. If that fails too, the record still reports why the runner has failed."""
    permit, plan_ctx = state.parent, ctx.scheduler.plan_context(state.parent)
    runner = replace(owner_of(permit, None, plan_ctx.accounts), account=record.account)
    substitutes = [
        _Substitute(replace(runner, account=theirs.account), f"ServiceAccount {theirs.account} of {parent} released it", theirs)
        for parent, theirs in await _managing_parents(plan_ctx, permit, record)
    ]
    substitutes.append(_Substitute(replace(runner, as_controller=True), "the controller revoked it itself"))

    for substitute in substitutes:
        outcome = await _attempt(ctx, plan_ctx, permit, record, substitute)
        if outcome is None or outcome.problem is not None:
            continue
        result = settle_outcome(ctx, state, outcome)
        if outcome.wrote:
            note = f"{record.key}: ServiceAccount {record.account} could not revoke it ({record.reason}), so {substitute.report}"
            ctx.observer.event(permit, "Warning", Reason.REMOVED_BY_MANAGER, note)
        return result
    return Result()


async def _managing_parents(plan_ctx: PlanContext, permit: Parent, record: Record) -> list[tuple[Parent, Record]]:
    """The parents whose ServiceAccounts may release a target, with their records of it."""
    if plan_ctx.records_of is None or not may_have_substitute(permit, record):
        return []
    found = []
    for parent in await _possible_parents(plan_ctx, record):
        try:
            theirs = (await plan_ctx.records_of(parent)).get(record.key) if can_substitute(parent) else None
        except Problem:
            continue  # that parent reports its unreadable inventory
        if theirs is not None and theirs.account:
            found.append((parent, theirs))
    return found


async def _possible_parents(plan_ctx: PlanContext, record: Record) -> list[Parent]:
    """The parents whose inventories are worth reading. A user can forge the metadata, so it proves nothing."""
    try:
        found = await read_metadata(plan_ctx.reader, resource_of(record), record.key, None)
    except Problem:  # the controller may not read every kind
        return list(plan_ctx.reaching({record.key.namespace}))
    holdings = () if found is None else observe(found).holdings
    return [parent for hold in holdings if (parent := plan_ctx.parent_of(hold.parent))]


async def _attempt(
    ctx: ReconcileContext, plan_ctx: PlanContext, permit: Parent, record: Record, substitute: _Substitute
) -> Outcome | None:
    """Plan and execute the removal as the runner would. Returns None if the substitute cannot or must not do that."""
    owner = substitute.owner
    reader = actor_for(replace(owner, as_controller=False))  # it reads only what the controller may not
    assert reader is not None  # noqa: S101 - only the controller has no actor
    request = PlanRequest(ctx.clock.now(), fresh=frozenset({record.key}))
    try:
        [item] = await observe_records(plan_ctx, permit, reader, {record.key: record}, request)
    except Problem:
        return None  # the inventory of another parent is unreadable, and that parent reports it
    decision = decide(item, owner)
    if not item.known or (substitute.proof is not None and not may_release_as_parent(decision, substitute.proof)):
        return None
    return await execute_one(ExecuteOptions(ctx.cluster, ctx.clock.now, exists=plan_ctx.exists), owner, decision)


async def _empty_terminating(ctx: ReconcileContext, state: ParentState, record: Record) -> None:
    owner = Owner(state.parent.manager, state.parent.uid, record.account, temporary=True)
    try:
        async with removing_finalizers_if_refused(ctx.cluster, record, owner):
            try:
                await empty(ctx.cluster, record, replace(owner, as_controller=True))
            except Forbidden:  # with limited impersonation, the controller lacks the verb `bind`
                await empty(ctx.cluster, record, owner)
    except Gone, Stale:
        return  # the object was deleted or changed, so the next reconcile decides again
    except Problem as problem:
        message = f"waiting until the object is deleted; emptying it failed ({problem})"
        state.put(record.key, replace(record, message=message))


async def empty(cluster: Cluster, record: Record, owner: Owner) -> None:
    """Change a terminating role, binding or NetworkPolicy so that it has no effect."""
    if not can_be_emptied(record.key):
        return
    try:
        await _patch(cluster, record, owner, emptying_patch)
    except Forbidden as problem:
        raise Forbidden(f"{problem}: remove the object's finalizers") from problem


@asynccontextmanager
async def removing_finalizers_if_refused(cluster: Cluster, record: Record, owner: Owner) -> AsyncIterator[None]:
    """Remove the finalizers of a deleted binding as the controller, if the block may not empty it. That needs only `patch`.

    Raises the block's refusal for any other object, and if the controller is refused too.
    """
    try:
        yield
    except Blocked:
        try:
            is_removed = await _patch(cluster, record, replace(owner, as_controller=True), finalizer_patch)
        except Blocked:
            is_removed = False
        if not is_removed:
            raise


async def _patch(cluster: Cluster, record: Record, owner: Owner, patch_for: Callable[[Key, Manifest], list[Manifest]]) -> bool:
    """Patch the recorded object, and never one that has replaced it. Returns whether there was something to change."""
    key, actor = record.key, actor_for(owner)
    found = await cluster.get(resource_of(record), key.namespace, key.name, actor=actor)
    if found is None or found["metadata"]["uid"] != record.uid or not (patch := patch_for(key, found)):
        return False
    await cluster.json_patch(resource_of(record), key.namespace, key.name, patch, actor=actor, proof=proof_for(owner))
    return True


def describe_remaining(records: dict[Key, Record]) -> str:
    """Describe the targets that are not revoked after the permit has ended. Returns "" if there are none."""
    there = {key: record for key, record in records.items() if not record.gone}
    shown = [f"{key} ({record.reason}{f': {record.message}' if record.message else ''})" for key, record in there.items()]
    return "; ".join(shown[:3]) + (f" and {len(shown) - 3} more" if len(shown) > 3 else "")
