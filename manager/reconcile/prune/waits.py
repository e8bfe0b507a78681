"""Delays removals, and requeues those whose wait can end without a watch event."""

from copyhold.apis.meta import older
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.outcome import unit_of
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.containers import is_container
from copyhold.policy.prune.handover import SHORT_WAIT
from copyhold.policy.prune.timing import source_deadline

OUTDATED_DELAY = 1.0
"""Seconds until the next reconcile, if a watch has not delivered the latest change yet."""


def poll_removals(ctx: ReconcileContext, state: ParentState) -> Result:
    """Requeue the units that wait for the contents of a Namespace or CRD, or for a deletion that no watch reports."""
    records = state.records
    index = ctx.scheduler.plan_context(state.parent).index
    waiting = list(records.with_reason(Reason.CONTENTS_PENDING))
    waiting += [record for record in records.with_reason(Reason.CONFIRMATION_PENDING) if is_container(record.key)]

    # A terminating target is polled if its kind has no watch, or if the parent is deleted. `key[:2]` is the group and the kind.
    terminating_kinds = {tally.key[:2] for tally in records.counts if tally.reason == Reason.TERMINATING}
    if unwatched := {kind for kind in terminating_kinds if state.parent.deleting or not index.synced(*kind)}:
        waiting += [record for record in records.with_reason(Reason.TERMINATING) if record.key[:2] in unwatched]

    result = Result()
    if state.parent.traits.in_controller:  # the library has its own back-off
        delay = state.retries.poll_delay(ctx.clock.monotonic(), waiting=bool(waiting))
        for unit in {WHOLE if state.parent.deleting else record.unit for record in waiting}:
            result.requeue_after(unit, delay)
    return result


def requeue_waiting(ctx: ReconcileContext, state: ParentState, decisions: list[Decision]) -> Result:
    """Requeue the postponed removals whose wait can end without an event."""
    result = Result()
    index = ctx.scheduler.plan_context(state.parent).index
    for decision in decisions:
        if decision.reason == Reason.ORPHAN_UNMATCHED:
            result.requeue_after(WHOLE, SHORT_WAIT)
        if decision.reason == Reason.SOURCE_PENDING and (deadline := source_deadline(decision.item.record)):
            seconds_left = (deadline - ctx.clock.now()).total_seconds()  # in which its missing source may return
            result.requeue_after(unit_of(decision), max(seconds_left, OUTDATED_DELAY))
        if decision.reason != Reason.HANDOVER_PENDING or decision.item.live is None:
            continue

        # The target waits until another parent takes it over, which only a watch on its kind reports.
        key = decision.key
        if not index.synced(key.group, key.kind):
            result.requeue_after(WHOLE, SHORT_WAIT)
        if (live := index.live(key)) and older(decision.item.live.version, live.version):
            result.requeue(unit_of(decision))  # the target changed before its record was set to wait for a change
    return result


def delay_pruning(ctx: ReconcileContext, state: ParentState, plan: Plan) -> tuple[Plan, Result]:
    """Postpone removals briefly, so that a target can move between two parents that are edited in either order."""
    now = ctx.clock.monotonic()
    result = Result()
    decisions = []
    for decision in plan.decisions:
        if wait := state.retries.removal_wait(decision, now, ctx.settings.patience):
            result.requeue_after(unit_of(decision), wait)
        else:
            decisions.append(decision)
    return plan.having(decisions), result
