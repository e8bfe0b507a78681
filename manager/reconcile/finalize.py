"""Finalizes a deleted parent: prunes its targets, and then removes its finalizer.

Two waits could last for ever, so they end with a Warning Event, and the targets are left behind: the wait for another
controller's finalizer on a deleted target, and the wait for a ServiceAccount that no longer exists.
"""

from collections.abc import Iterable
from dataclasses import replace
from datetime import timedelta
from functools import partial

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.logs import logger
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.hooks import Prune
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.prune.step import record_choices
from copyhold.manager.reconcile.prune.waits import poll_removals
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.run import Run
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
"""Failures that a missing ServiceAccount can cause."""


async def finalize(run: Run) -> Result:
    """Prune the targets of a deleted parent. The finalizer is removed after the last one."""
    ctx = run.ctx
    state = run.state
    is_library_owner = not state.parent.traits.in_controller
    outlives_finalizer = is_library_owner and state.records  # the operator's own finalizer may keep such an owner alive
    if state.parent.kind.finalizer not in state.parent.finalizers and not outlives_finalizer:
        return Result(finished=True)

    # 1. Prune, and then wait for the targets that remain, or give them up.
    result = await run.hooks.finalize(ctx, state, partial(run.save, working=True))
    result.merge(await give_up_without_account(ctx, state))
    result.merge(poll_removals(ctx, state))
    result.merge(give_up_on_finalizers(ctx, state))
    if confirmed_records(state.parent, state.records):  # the annotation already confirms a deletion that has just begun to wait
        result.requeue(WHOLE)

    # 2. Report why the parent stays, or remove its finalizer.
    if problem := cordon(state.parent, state.parent.namespace, ctx.scheduler.plan_context(state.parent).tenancy):
        await run.save(parent_problem=problem)  # its namespace is cordoned
        return result
    if state.records or is_library_owner:
        await run.save()
    if state.records:
        return result
    return await finish(ctx, state)


def give_up_on_finalizers(ctx: ReconcileContext, state: ParentState) -> Result:
    """Stop waiting for deleted targets that another controller's finalizer keeps, once `FINALIZER_WAIT` has passed.

    Otherwise one tenant could block the deletion of the parent. A user who reverts that deletion could then not create the parent
    again, which would affect all its namespaces.
    A binding that still grants access to people keeps its record, so that the parent goes on reporting it.
    """
    result = Result()
    since = state.retries.polling_since
    if since is None or not leaves_data(state.parent):
        return result
    deleted = parse_time(state.parent.object["metadata"]["deletionTimestamp"])
    # The wait counts from the later of two times: the start of the polling, and the deletion of the parent.
    waited = min(ctx.clock.monotonic() - since, (ctx.clock.now() - deleted).total_seconds())
    if waited < FINALIZER_WAIT:
        result.requeue_after(WHOLE, FINALIZER_WAIT - waited)
        return result

    terminating = state.records.with_reason(Reason.TERMINATING)
    keys = sorted(record.key for record in terminating if _is_being_deleted(record) and record.key not in state.revocations)
    if keys:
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

    missing_since = state.missing_accounts
    if missing_since and ctx.scheduler.plan_context(state.parent).keeps_roles(state.parent):
        # The parent still has a role for pruning, whose binding works without the ServiceAccount. So only the denied targets
        # are given up. The others go on waiting, as for a confirmation or another parent.
        by_accounts = {accounts: _only_denied(records) for accounts, records in by_accounts.items()}
        result.requeue_after(WHOLE, ctx.settings.account_grace)

    for accounts, records in by_accounts.items():
        all_are_missing = bool(accounts) and accounts <= missing_since.keys()
        if not records or not all_are_missing:
            continue
        cause = f"ServiceAccount {' and '.join(sorted(accounts))} does not exist"
        deadline = max(missing_since[name] for name in accounts) + timedelta(seconds=ctx.settings.account_grace)
        if now >= deadline:
            _leave_behind(ctx, state, records, cause)
            continue
        message = (
            f"{cause}: create it again with its permissions, or Copyhold leaves the target behind at {format_time(deadline)}"
            f"{see_rbac(state.parent.argument)}"
        )
        _report_missing_account(state, records, message)
        result.requeue_after(WHOLE, (deadline - now).total_seconds())
    return result


def _only_denied(records: Iterable[Record]) -> list[Record]:
    return [record for record in records if record.reason in _DENIED]


def _report_missing_account(state: ParentState, records: Iterable[Record], message: str) -> None:
    for record in records:
        if record.reason == Reason.CONFIRMATION_PENDING:  # the digest of the confirmation depends on this reason
            state.put(record.key, replace(record, message=message))
        elif not _is_being_deleted(record):
            state.put(record.key, replace(record, ok=False, reason=Reason.ACCOUNT_MISSING, message=message))


async def _remaining_by_accounts(ctx: ReconcileContext, state: ParentState) -> dict[frozenset[str], list[Record]]:
    """The targets that could not be pruned, by the ServiceAccounts that could prune them."""
    proposal = await propose_nothing(ctx.scheduler.plan_context(state.parent), state.parent, {}, PlanRequest(ctx.clock.now()))
    spec_account = proposal.plan.owner.account  # the empty plan serves only to resolve it

    by_accounts: dict[frozenset[str], list[Record]] = {}
    for record in state.records.values():
        if not record.gone and record.reason not in _TRANSIENT:
            accounts = frozenset({spec_account, record.account} - {""})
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
