"""Delays the next attempt after a failure, and the writes that would repeat without end."""

from collections.abc import Iterable

from copyhold.apis.problems import Problem
from copyhold.manager.common.jitter import jitter
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.outcome import unit_of
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.postponing.contest import postpone_repair
from copyhold.policy.plan.postponing.settling import postpone_rewrite
from copyhold.policy.write.backoff import backoff, repair_delay


def retry_delay(problem: Problem, attempt: int) -> float | None:
    """The back-off in seconds, with jitter. None if only an edit can fix the problem."""
    return backoff(problem, attempt, jitter())


def retry(state: ParentState, unit: str, problems: Iterable[Problem]) -> Result:
    """Count one failure of a unit, and requeue it after the shortest back-off of its problems."""
    result = Result()
    attempt = state.retries.failed(unit)
    for problem in problems:
        result.requeue_after(unit, retry_delay(problem, attempt))
    return result


def throttle_repairs(ctx: ReconcileContext, state: ParentState, plan: Plan) -> tuple[Plan, Result]:
    """Postpone the writes that would repeat without end, and requeue their units.

    A repair repeats if another client keeps changing or deleting the target. A rewrite repeats if the target is also a source
    of its parent, and each write changes the next rendering.
    """
    now = ctx.clock.monotonic()
    result = Result()
    decisions = []
    for decision in plan.decisions:
        repairs = state.retries.repairs.get(decision.key)
        wait = repair_delay(repairs, now) if repairs else 0.0
        if wait > 0 and (postponed := postpone_repair(decision)) is not None:
            decision = postponed
            result.requeue_after(unit_of(decision), wait)
        elif wait := state.retries.rewrite_wait(decision, state.parent.generation, now):
            decision = postpone_rewrite(decision)
            result.requeue_after(unit_of(decision), wait)
        decisions.append(decision)
    return plan.having(decisions), result
