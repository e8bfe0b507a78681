"""Applies the Jobs of `spec.failSafe` before the targets that they own."""

from collections.abc import Awaitable, Callable
from datetime import timedelta

from copyhold.apis.intent import Intent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.kube.resources import JOBS
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.activation.fail_safe import DELAY, NO_END, finished_at, timers_of, with_armed_timers

RECHECK_DELAY = 2.0
"""Seconds until a new Job is read again. Its TTL depends on the time of its completion."""

Applied = tuple[Problem | None, Result]

Apply = Callable[[Intent, frozenset[Key] | None], Awaitable[Applied]]
"""Applies these targets of an intent, or all."""


async def apply_with_timers(ctx: ReconcileContext, state: ParentState, intent: Intent, apply: Apply) -> Applied:
    """Apply a snapshot that has timers. While one of its Jobs is missing, no other target is written. Raises a Problem."""
    keys = timers_of(intent)
    if intent.gate is None or not intent.gate.until:
        raise Invalid(Reason.INVALID, NO_END)

    until = parse_time(intent.gate.until)
    jobs = await _own_jobs(ctx, state, intent, keys)
    if len(jobs) < len(keys):
        problem, result = await apply(with_armed_timers(intent, jobs, until, ctx.clock.now()), keys)
        if problem is not None or any(not state.records[key].ok for key in keys & state.records.keys()):
            return problem, result
        jobs = await _own_jobs(ctx, state, intent, keys)
    if len(jobs) < len(keys):
        raise Unavailable("spec.failSafe: a Job was deleted right after it was applied: retrying")

    problem, result = await apply(with_armed_timers(intent, jobs, until, ctx.clock.now()), None)
    for job in (job for job in jobs.values() if not finished_at(job)):
        if ctx.clock.now() < parse_time(job["metadata"]["creationTimestamp"]) + timedelta(seconds=DELAY):
            result.requeue_after(WHOLE, RECHECK_DELAY)
            continue
        remedy = "check that kube-controller-manager runs, and that no webhook suspends the Job"
        message = f"{Ref.of(job).key} is not complete, so only Copyhold can end the access: {remedy}"
        problem = problem or Blocked(Reason.UNHEALTHY, message)
    return problem, result


async def _own_jobs(ctx: ReconcileContext, state: ParentState, intent: Intent, keys: frozenset[Key]) -> dict[str, Manifest]:
    """The recorded Jobs that exist and are not being deleted, by namespace."""
    actor = Actor(intent.identity, state.parent.uid) if intent.identity else None
    found = {}
    for key in sorted(keys & state.records.keys()):
        job = await ctx.cluster.get(JOBS, key.namespace, key.name, actor=actor)
        if job is not None and job["metadata"]["uid"] == state.records[key].uid and "deletionTimestamp" not in job["metadata"]:
            found[key.namespace] = job
    return found
