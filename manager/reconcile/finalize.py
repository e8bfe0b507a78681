"""Finalizes a deleted parent: prunes its targets, and then removes its finalizer."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import Protocol

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.logs import logger
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.hooks import Hooks, Prune
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.prune.step import record_choices
from copyhold.manager.reconcile.prune.waits import poll_removals
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.finalizer import finish
from copyhold.manager.reconcile.write.step import unsaved
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.plan.deletion import ORPHANING
from copyhold.policy.plan.postponing.cordoned_namespaces import cordon
from copyhold.policy.prune.cleanup import describe, release_command
from copyhold.policy.prune.confirmations import confirmed_records
from copyhold.policy.prune.evidence import leaves_data
from copyhold.policy.read.denials import see_rbac
from copyhold.policy.wording.lists import some

FINALIZER_WAIT = 60.0
"""Seconds for which a parent that leaves its data behind waits for the finalizers of its deleted targets."""

_TRANSIENT = frozenset({Reason.UNAVAILABLE, Reason.STALE})
"""Failures that a retry can fix even without the ServiceAccount, because a binding to its name may remain."""

_DENIED = frozenset({Reason.FORBIDDEN, Reason.ACCOUNT_MISSING, Reason.UNRESOLVED})


class SaveStatus(Protocol):
    """Saves the records together with a status."""

    async def __call__(self, *, parent_problem: Problem | None = None, working: bool = False) -> None:
        """`parent_problem` is a problem that blocks the whole parent, and `working` reports work in progress."""


async def finalize(ctx: ReconcileContext, state: ParentState, hooks: Hooks, save: SaveStatus) -> Result:
    """Prune the targets of a deleted parent. The finalizer is removed after the last one."""
    library = not state.parent.traits.in_controller
    outlives_finalizer = library and state.records  # the operator's own finalizer may keep such an owner alive
    if state.parent.kind.finalizer not in state.parent.finalizers and not outlives_finalizer:
        return Result(finished=True)
    result = await hooks.finalize(ctx, state, partial(save, working=True))
    result.merge(await give_up_without_account(ctx, state))
    result.merge(poll_removals(ctx, state))
    result.merge(give_up_on_finalizers(ctx, state))
    if confirmed_records(state.parent, state.records):  # the annotation came before the deletion
        result.requeue(WHOLE)
    if problem := cordon(state.parent, state.parent.namespace, ctx.scheduler.plan_context(state.parent).tenancy):
        await save(parent_problem=problem)
        return result
    if state.records or library:
        await save()
    return result if state.records else await finish(ctx, state)


def give_up_on_finalizers(ctx: ReconcileContext, state: ParentState) -> Result:
    """Stop waiting for deleted targets that a finalizer keeps.

    Otherwise one tenant could block the deletion of the parent, and a revert could not create it again for any namespace.
    A binding that still grants access to people keeps its record, so that the parent goes on reporting it.
    """
    result, since = Result(), state.retries.polling_since
    if since is None or not leaves_data(state.parent):
        return result
    deleted = parse_time(state.parent.object["metadata"]["deletionTimestamp"])
    waited = min(ctx.clock.monotonic() - since, (ctx.clock.now() - deleted).total_seconds())
    if waited < FINALIZER_WAIT:
        result.requeue_after(WHOLE, FINALIZER_WAIT - waited)
        return result

    terminating = state.records.with_reason(Reason.TERMINATING)
    if keys := sorted(record.key for record in terminating if _is_being_deleted(record) and record.key not in state.revocations):
        note = f"finalizers keep deleted targets in force: remove them from {some([str(key) for key in keys])}"
        ctx.observer.event(state.parent, "Warning", Reason.TARGETS_LEFT_BEHIND, note)
    for key in keys:
        state.put(key, None)
    return result


async def give_up_without_account(ctx: ReconcileContext, state: ParentState) -> Result:
    """Give up the remaining targets whose ServiceAccounts have been missing for the grace period.

    A target is pruned as the spec's ServiceAccount or as the recorded one, so both must be missing.
    """
    result = Result()
    now = ctx.clock.now()
    by_accounts = await _remaining_by_accounts(ctx, state)
    names = sorted(frozenset[str]().union(*by_accounts))
    state.note_missing_accounts([name for name in names if await _is_missing(ctx, name)], now)

    since = state.missing_accounts
    if since and ctx.scheduler.plan_context(state.parent).keeps_roles(state.parent):
        # The binding of the prune role works without the ServiceAccount, so only the denied targets are given up. The others
        # go on waiting, as for a confirmation or another parent.
        by_accounts = {names: [each for each in records if each.reason in _DENIED] for names, records in by_accounts.items()}
        result.requeue_after(WHOLE, ctx.settings.account_grace)
    for accounts, records in by_accounts.items():
        if not records or not accounts or not accounts <= since.keys():
            continue
        cause = f"ServiceAccount {' and '.join(sorted(accounts))} does not exist"
        deadline = max(since[name] for name in accounts) + timedelta(seconds=ctx.settings.account_grace)
        if now >= deadline:
            _leave_behind(ctx, state, records, cause)
            continue
        message = (
            f"{cause}: create it again with its permissions, or Copyhold leaves the target behind at {format_time(deadline)}"
            f"{see_rbac(state.parent.argument)}"
        )
        for record in records:
            if record.reason == Reason.CONFIRMATION_PENDING:  # the digest of the confirmation depends on this reason
                state.put(record.key, replace(record, message=message))
            elif not _is_being_deleted(record):
                state.put(record.key, replace(record, ok=False, reason=Reason.ACCOUNT_MISSING, message=message))
        result.requeue_after(WHOLE, (deadline - now).total_seconds())
    return result


async def _remaining_by_accounts(ctx: ReconcileContext, state: ParentState) -> dict[frozenset[str], list[Record]]:
    """The targets that could not be pruned, by the ServiceAccounts that could prune them."""
    proposal = await propose_nothing(ctx.scheduler.plan_context(state.parent), state.parent, {}, PlanRequest(ctx.clock.now()))
    by_accounts: dict[frozenset[str], list[Record]] = {}
    for record in state.records.values():
        if not record.gone and record.reason not in _TRANSIENT:
            accounts = frozenset({proposal.plan.owner.account, record.account} - {""})
            by_accounts.setdefault(accounts, []).append(record)
    return by_accounts


async def _is_missing(ctx: ReconcileContext, account: str) -> bool:
    """Whether a ServiceAccount, given as `namespace/name`, is known not to exist."""
    namespace, _, name = account.partition("/")
    try:
        return await ctx.cluster.get(SERVICE_ACCOUNTS, namespace, name, metadata=True) is None
    except Problem as problem:
        logger().warning("ServiceAccount not read", account=account, reason=str(problem.reason), message=str(problem))
        return False


def _is_being_deleted(record: Record) -> bool:
    """Whether a target is deleted, or is being deleted without any further action from Copyhold."""
    return bool(record.gone) or (record.ok and record.reason in (Reason.TERMINATING, Reason.DELETING))


async def prune_without_finalizer(ctx: ReconcileContext, state: ParentState, last: Parent, prune: Prune) -> None:
    """Prune the targets of a parent that was deleted while it had no finalizer. Nothing can be saved, so there is one attempt."""

    metadata = {"deletionTimestamp": format_time(ctx.clock.now())} | last.object["metadata"]
    state.use(Parent(last.kind, last.object | {"metadata": metadata}))
    await record_choices(ctx, state)
    await prune(ctx, state, unsaved)
    _leave_behind(ctx, state, state.records.values(), f"{last} was deleted without its finalizer and pruning failed")


def _leave_behind(ctx: ReconcileContext, state: ParentState, records: Iterable[Record], cause: str) -> None:
    """Drop these records, and report the targets that may still exist in the log and in a Warning Event."""
    dropped = list(records)
    written = (record for record in dropped if record.uid or record.pending)
    left = sorted(record.key for record in written if not _is_being_deleted(record))
    for key in left:
        logger().warning(
            "target left behind", parent=str(state.parent), target=str(key), cause=cause, command=release_command(key)
        )
    if left:
        orphans = ORPHANING in state.parent.finalizers or any(record.policy.deletion == Deletion.ORPHAN for record in dropped)
        note = describe(cause, left, state.parent.uid, deletable=not orphans)
        ctx.observer.event(state.parent, "Warning", Reason.TARGETS_LEFT_BEHIND, note)
    for record in dropped:
        state.put(record.key, None)
