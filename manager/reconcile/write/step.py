"""The step "write": records the targets of a plan, executes it, and records the outcomes. All reconcilers use it."""

import asyncio
import sys
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from operator import attrgetter

from copyhold.apis.intent import Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Conflict, Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.common.logs import logger
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import WRITE_TIMEOUT
from copyhold.manager.reconcile.context import ReconcileContext, Result, Wait
from copyhold.manager.reconcile.interruption import Stopped, never
from copyhold.manager.reconcile.plan.planner import plan_units
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.objects import read_parent
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.state.outcome import Outcome, unit_of
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.backoff import retry
from copyhold.manager.reconcile.write.executor import execute
from copyhold.manager.reconcile.write.finalizer import set_finalizer
from copyhold.manager.reconcile.write.health import HealthChecks
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.recreation import guard_batch
from copyhold.manager.reconcile.write.restarts import Restarts, with_pending_restart
from copyhold.manager.reconcile.write.versions import Versions
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.plan.changes import is_withdrawn_by_team, with_pending_change
from copyhold.policy.plan.conflicts import TRIED
from copyhold.policy.plan.decision import PRUNES, Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.postponing.contest import is_repair
from copyhold.policy.plan.postponing.settling import is_rewrite
from copyhold.policy.prune.budget import deletes_data, uses_budget, with_removals
from copyhold.policy.state.records import pending_record
from copyhold.policy.write.backoff import STALE_STEP

MAX_ATTEMPTS = 3
"""How many times one reconcile plans a target that keeps changing concurrently."""

REPORT_AFTER = 8
"""After this many writes of one plan have failed for an outage, the status shows that before the other writes have ended."""

Save = Callable[[], Awaitable[None]]
"""Saves the current records together with a status."""


async def unsaved() -> None:
    """The `Save` of a plan that only removes targets, which needs no record in advance."""


@value_class
class Turns:
    """The lock and the write slots that the concurrent batches of one parent share. Any batch can take a free slot."""

    recording: asyncio.Lock = field(default_factory=asyncio.Lock)
    writers: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(sys.maxsize))


@value_class
class ApplyHooks:
    """The callbacks and options for `apply_plan`."""

    write: Save  # saves the records and the status
    again: Callable[[frozenset[Key]], Awaitable[Plan]]  # plans the targets that changed concurrently
    until: datetime | None = None  # nothing is applied from this time on
    whole: bool = False  # after a failure, skip the kinds that are applied later
    turns: Turns = field(default_factory=Turns)
    stopped: Stopped = never
    is_partial: bool = False  # the plan has only a few units, so the status need not show that they are in progress


async def plan_targets(
    ctx: ReconcileContext,
    state: ParentState,
    stale: frozenset[Key] | None = None,
    *,
    intent: Intent | None = None,
    fresh: frozenset[Key] = frozenset(),
) -> Proposal:
    """Plan the whole parent at once, without batches. Permits and Template instances of v2 call this.

    The `fresh` targets are read from the API server. With `stale`, only these targets are read again and planned.
    """
    parent = state.parent
    request = PlanRequest(ctx.clock.now(), fresh=stale or fresh, only=stale)
    return await plan_units(ctx.scheduler.plan_context(parent), parent, intent or parent.intent(), state.records, request, {})


async def apply_plan(ctx: ReconcileContext, state: ParentState, plan: Plan, hooks: ApplyHooks) -> Result:
    """Record the targets, execute the plan, and plan the stale targets again. The caller writes the final status."""
    result = Result()
    for attempt in range(MAX_ATTEMPTS):
        versions = Versions(ctx, state)
        plan = await versions.prepare(plan)
        async with hooks.turns.recording:
            replaced = await _record_first(ctx, state, plan, hooks)
        outcomes = await _execute(ctx, state, plan, hooks, replaced, versions, is_last_attempt=attempt == MAX_ATTEMPTS - 1)
        await versions.clean_up()
        result.merge(outcomes.result)

        if not hooks.whole:
            # These writes were never sent. A pending record would make the finalizer wait for them.
            for key in outcomes.unsent & replaced.keys():
                state.put(key, replaced[key])
        if not outcomes.stale:
            break

        earlier = plan
        plan = await hooks.again(frozenset(outcomes.stale))
        # A target drops out of the new plan if its kind was just removed. Only a reconcile of its unit reports that.
        dropped = (outcomes.stale & state.records.keys()) - {decision.key for decision in plan.decisions}
        for unit in {unit_of(decision) for decision in earlier.decisions if decision.key in dropped}:
            result.requeue_after(unit, STALE_STEP)
    return result


async def _record_first(ctx: ReconcileContext, state: ParentState, plan: Plan, hooks: ApplyHooks) -> dict[Key, Record | None]:
    """Add the finalizer and record the new targets and restarts, so that a crash loses none. Returns the replaced records."""
    needs_finalizer = not state.parent.deleting and state.parent.kind.finalizer not in state.parent.finalizers
    if needs_finalizer and plan.writes:
        await set_finalizer(ctx, state, present=True)

    pending = {}
    async for decision in paced(plan.decisions):
        if (record := with_pending_restart(decision, pending_record(decision, plan.owner))) is not None:
            pending[decision.key] = record
    if not pending:
        await _confirm_parent(ctx, state.parent, plan)
        return {}

    before = {key: state.records.get(key) for key in pending}
    state.put_all(pending)
    try:
        is_saved = hooks.is_partial and await state.save_shards()  # the TargetRecords alone may be enough
        if not is_saved:
            await hooks.write()
    except BaseException:
        # Otherwise the next reconcile would treat the unsaved records as stored, and would create the targets.
        for key, record in before.items():
            state.put(key, record)
        raise
    return before


async def _confirm_parent(ctx: ReconcileContext, parent: Parent, plan: Plan) -> None:
    """Raise Gone if the plan adds a target to a deleted parent. Without a status write, only its watch would show that."""
    adds_targets = any(decision.verb in (Verb.CREATE, Verb.ADOPT) for decision in plan.decisions)
    if not adds_targets or not plan.owner.traits.in_controller:
        return
    live = await read_parent(ctx.cluster, parent)
    if live is None or live.deleting:
        raise Gone(f"{parent} has been deleted")


@dataclass(slots=True)
class _Outcomes:
    """The outcomes of one execution of a plan."""

    unsent: set[Key]  # the writes without an outcome
    stale: set[Key] = field(default_factory=set)  # the targets to plan again
    failed: dict[str, list[Problem]] = field(default_factory=dict)  # by unit
    outages: int = 0  # the writes that have failed with Unavailable
    pruned: int = 0  # the removals that count against the delete budget
    data: int = 0  # the deletions of data
    result: Result = field(default_factory=Result)

    def is_long_outage(self, width: int) -> bool:
        """Whether the outage has just reached `REPORT_AFTER` writes, and more than one round of writes is still to come."""
        return self.outages == REPORT_AFTER and len(self.unsent) > width

    def count(self, outcome: Outcome, *, is_last_attempt: bool) -> None:
        """Add an outcome to the counts, and to the stale or the failed targets."""
        decision = outcome.decision
        self.unsent.discard(decision.key)
        self.outages += isinstance(outcome.problem, Unavailable)
        has_pruned = outcome.wrote and decision.verb in PRUNES
        if has_pruned and uses_budget(decision.item.record):
            self.pruned += not is_withdrawn_by_team(decision.item.record)
            self.data += deletes_data(decision)

        if outcome.stale and not is_last_attempt:
            self.stale.add(decision.key)
        elif (problem := outcome.problem or _read_failure(decision)) is not None:
            self.failed.setdefault(unit_of(decision), []).append(problem)


async def _execute(
    ctx: ReconcileContext,
    state: ParentState,
    plan: Plan,
    hooks: ApplyHooks,
    replaced: Mapping[Key, Record | None],
    versions: Versions,
    *,
    is_last_attempt: bool,
) -> _Outcomes:
    """Execute a plan once, record each outcome, and then run the restarts and the health checks.

    `replaced` has the records from before the pending ones. In the last attempt, a stale target counts as failed.
    """
    outcomes = _Outcomes(unsent={decision.key for decision in plan.writes})
    before = {key: state.records.get(key) for key in map(attrgetter("item.key"), plan.decisions)}
    checks = HealthChecks(ctx, state, plan.owner)
    restarts = Restarts(ctx, state)

    state.in_flight.update(outcomes.unsent)
    try:
        async for outcome in execute(_options(ctx, state, hooks), plan):
            decision = outcome.decision
            key = decision.key
            if (record := with_pending_change(decision, outcome.record, plan)) is not outcome.record:
                outcome = replace(outcome, record=record)
            # Keep a record that an urgent batch has changed, unless this write came after it.
            if outcome.wrote or state.records.get(key) is before[key]:
                _record_outcome(ctx, state, outcome, outcomes.result)
                checks.add(outcome)
                versions.add(outcome, before[key])
                restarts.add(outcome, replaced.get(key, before[key]))

            # Count the writes that are throttled if they repeat.
            if outcome.wrote and is_repair(decision):
                state.retries.repaired(key, ctx.clock.monotonic())
            if outcome.wrote and is_rewrite(decision):
                state.retries.rewrote(key, state.parent.generation, ctx.clock.monotonic())

            outcomes.count(outcome, is_last_attempt=is_last_attempt)
            if key in outcomes.stale:  # no urgent batch may decide about it before it is planned again
                state.in_flight.add(key)
            if isinstance(outcome.problem, Unavailable) and outcomes.is_long_outage(ctx.settings.width):
                await _report_outage(state, hooks, outcome.problem)
    finally:
        state.in_flight.difference_update(decision.key for decision in plan.writes)

    state.pruned = with_removals(state.pruned, outcomes.pruned, ctx.clock.now().timestamp(), outcomes.data)
    for unit, problem in (*await restarts.run(outcomes.result), *await checks.run()):
        outcomes.failed.setdefault(unit, []).append(problem)
    _update_backoff(state, plan, outcomes)
    return outcomes


def _update_backoff(state: ParentState, plan: Plan, outcomes: _Outcomes) -> None:
    """Reset the back-off of the units that have succeeded, and requeue those that have failed."""
    unfinished = set[str]()
    if outcomes.stale:
        unfinished = {unit_of(decision) for decision in plan.decisions if decision.key in outcomes.stale}
    for unit in {unit_of(decision) for decision in plan.decisions} - outcomes.failed.keys() - unfinished:
        state.retries.reset(unit)
    for unit, problems in outcomes.failed.items():
        outcomes.result.merge(retry(state, unit, problems))


async def _report_outage(state: ParentState, hooks: ApplyHooks, problem: Problem) -> None:
    """Log an outage, and save the status while the other writes go on."""
    logger().warning("writes are failing", parent=str(state.parent), reason=str(problem.reason), message=str(problem))
    if not state.parent.traits.has_groups:
        return
    try:
        async with hooks.turns.recording:
            await hooks.write()
    except Problem as refusal:  # the writes in flight must be recorded first; the last save raises it again
        logger().warning("status not written", parent=str(state.parent), reason=str(refusal.reason), message=str(refusal))


def _options(ctx: ReconcileContext, state: ParentState, hooks: ApplyHooks) -> ExecuteOptions:
    parent = state.parent
    plan_ctx = ctx.scheduler.plan_context(parent)
    return ExecuteOptions(
        cluster=ctx.cluster,
        now=ctx.clock.now,
        exists=plan_ctx.exists,
        created_by=plan_ctx.created_by,
        holds=partial(ctx.scheduler.holds, parent.uid),
        until=hooks.until,
        whole=hooks.whole,
        width=ctx.settings.width,
        writers=hooks.turns.writers,
        stopped=hooks.stopped,
        recreate=guard_batch(ctx, state),
        finalizing=parent.deleting,
    )


def settle_outcome(ctx: ReconcileContext, state: ParentState, outcome: Outcome) -> Result:
    """Update the record of a target with the outcome of its decision."""
    result = Result()
    _record_outcome(ctx, state, outcome, result)
    return result


def _record_outcome(ctx: ReconcileContext, state: ParentState, outcome: Outcome, result: Result) -> None:
    """Put the new record into the state, add the requeues and watches to `result`, and tell the controller."""
    decision = outcome.decision
    record = outcome.record
    desired = decision.item.desired
    if desired is None:
        record = record or _tombstone(ctx, state, decision.item.record, result)
    elif record is None and outcome.wrote:
        result.requeue(desired.part)  # another client deleted a wanted target: create it again
    elif record is not None and _needs_watch(state, decision, record.reason):
        result.waits.add(Wait(resource_of(desired), desired.ref.namespace, desired.ref.name, desired.part))
    if outcome.orphan_digest:
        state.add_orphan(outcome.orphan_digest)
        # With its UID in the record, the parent could take the orphan back even after a user has edited it.
        record = record and replace(record, uid="")
    state.put(decision.key, record)

    if isinstance(outcome.problem, Conflict):
        ctx.observer.conflict(state.parent)
    was_kept = outcome.wrote and decision.verb in (Verb.ORPHAN, Verb.RELEASE)
    if was_kept and decision.message:  # the message says why it was orphaned in spite of its policy
        ctx.observer.event(state.parent, "Warning", decision.reason, f"{decision.key}: {decision.message}")
    ctx.scheduler.settled(state, outcome)
    ctx.observer.settled(state, outcome)


def _needs_watch(state: ParentState, decision: Decision, reason: Reason) -> bool:
    """Whether a target waits for a change of an object that no other watch covers."""
    if reason is Reason.SUCCEEDED:
        return False
    live = decision.item.live
    if reason in (Reason.CONDITION_NOT_MET, Reason.CONDITION_FAILED):
        return live is None or live.held_by(state.parent.manager) is None
    if reason in (Reason.TERMINATING, Reason.INVALID):  # a finalizer can keep the object of a deleted parent
        return live is not None and live.held_by(state.parent.manager) is None
    return reason in (Reason.FOREIGN, Reason.PROTECTED, Reason.TAKEN_OVER, Reason.AWAITING_RESTORE, *TRIED)


def _read_failure(decision: Decision) -> Problem | None:
    """The problem of reading a target, if no watch event will report that it is fixed."""
    problem = decision.item.condition
    return problem if isinstance(problem, Forbidden | Unavailable | Stale) else None


def _tombstone(ctx: ReconcileContext, state: ParentState, former: Record | None, result: Result) -> Record | None:
    """Return the record to keep for an absent target, or None if the record can be dropped.

    A write that got no response, or a write of the previous replica, may still arrive and create the target. The record stays for
    that long, and its unit is requeued for the end of that time.
    """
    if former is None or not former.resource:
        return None
    grace = max(ctx.scheduler.grace(state.parent.uid), WRITE_TIMEOUT if former.pending else 0.0)
    if not grace:
        return None

    now = ctx.clock.now()
    since = parse_time(former.gone) if former.gone else now
    remaining = grace - (now - since).total_seconds()
    if remaining <= 0:
        return None
    result.requeue_after(former.part, remaining)
    return replace(former, gone=format_time(since), ok=True, reason=Reason.ABSENT, message="")
