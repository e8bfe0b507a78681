"""Applies all approved targets of a permit or none, and repairs them while the permit is active."""

from dataclasses import replace
from datetime import datetime
from functools import partial

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.intent import Gate, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.permits.controller.binding_timers import finish_timers, set_timers
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.controller.timers import apply_with_timers
from copyhold.manager.permits.requester import request_refusal
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.permits.snapshot.build import Prepared, recheck_snapshot
from copyhold.manager.permits.snapshot.compare import describe_growth
from copyhold.manager.permits.snapshot.layout import with_targets
from copyhold.manager.permits.validation.template import GLOBAL, read_template, selects
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.inventory import without_inventory
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.backoff import throttle_repairs
from copyhold.manager.reconcile.write.step import ApplyHooks, Save, apply_plan, plan_targets
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.activation.fail_safe import timers_of
from copyhold.policy.permits.approval.approvals import recheck
from copyhold.policy.permits.approval.terms import objection, start_objection
from copyhold.policy.permits.end.remains import with_extended_period
from copyhold.policy.permits.exceptions.preview import without_creates
from copyhold.policy.permits.exceptions.recognition import overrides_of
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.status.conditions import READY_BY_PHASE, with_ready
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.reasons import APPLY_FAILED, APPROVAL_INVALID, REQUESTER_NOT_PERMITTED, TransitionReason
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.transition import Transition
from copyhold.policy.plan.order import Plan

TRANSIENT = frozenset(
    {Reason.UNAVAILABLE, Reason.STALE, Reason.NAMESPACE_MISSING, Reason.PROGRESSING, Reason.WAITING, Reason.TERMINATING}
)
"""Reasons for which a target is tried again before the activation counts as failed."""

RETRY_DELAY = 1.0
"""Seconds until such a target is tried again."""


@value_class
class StepOutcome:
    """The new status, its transition, and the seconds until the next reconcile if no event triggers one earlier."""

    status: Manifest
    step: Transition | None = None
    again: float | None = None


async def examine(ctx: ReconcileContext, state: ParentState, permits: Permits, status: Manifest, now: datetime) -> StepOutcome:
    """Check that the approval is still valid, and begin the activation.

    Otherwise the permit returns to review, or fails.
    """
    parent = state.parent
    extended = None
    if extends := status["request"].get("extends"):
        resource = await ctx.cluster.resource(parent.kind.api_version, parent.kind.kind)
        extended = await ctx.cluster.get(resource, parent.namespace, extends)
    present = await offered_spec(ctx, parent, permits)
    if isinstance(present, str):
        message = f"{present}, and then run `copyhold permit retry`"
        return StepOutcome(*controller_steps.fail(status, str(Reason.TEMPLATE_RESOLUTION_FAILED), message, now))
    is_external = parent.object["spec"]["requester"]["seal"].get("external")
    if not is_external and (refusal := await request_refusal(ctx.cluster, parent.object)):
        message = f"{refusal}, and then run `copyhold permit retry`"
        return StepOutcome(*controller_steps.fail(status, REQUESTER_NOT_PERMITTED, message, now))
    try:
        recheck(parent.object)
        clear = await secrets.read(ctx.cluster, permits.namespace, parent.object)
    except Refused as refused:
        return StepOutcome(*controller_steps.fail(status, APPROVAL_INVALID, refused.message, now))
    except Blocked as problem:
        return StepOutcome(*controller_steps.fail(status, str(problem.reason), str(problem), now))
    found = await recheck_snapshot(ctx.cluster, ctx.scheduler.plan_context(parent), parent.object, clear, now)
    if outdated := objection(parent.object, present):
        outdated = f"the template was changed, and the approval is no longer valid: {outdated}"
    outcome = _begin_unless_changed(status, found, outdated or start_objection(parent.object, present, now), now)
    return replace(outcome, status=with_extended_period(outcome.status, extended))


async def offered_spec(ctx: ReconcileContext, parent: Parent, permits: Permits) -> Manifest | str:
    """The spec of the template, or why it is not offered in the permit's namespace. Reads both live, because a status may lag."""
    used = parent.status["request"]["template"]
    name, everywhere = used["name"], used["kind"] == GLOBAL
    template = await read_template(permits.template_of, used, parent.namespace)
    remedy = "so the permit grants nothing: request a permit from another template, or"
    if template is None or template["metadata"].get("deletionTimestamp"):
        return f"template {name} was deleted, {remedy} create this one again"
    if everywhere:
        namespace = await ctx.cluster.get(NAMESPACES, "", parent.namespace, metadata=True)
        if namespace is None or not selects(template)(namespace):
            where = f"template {name} is no longer available in namespace {parent.namespace}"
            return f"{where}, {remedy} let spec.namespaceSelectors of this one select the namespace again"
    spec: Manifest = template["spec"]
    return spec


def _begin_unless_changed(status: Manifest, found: Prepared, outdated: str, now: datetime) -> StepOutcome:
    before = Snapshot.of(status)
    if found.failure:
        return StepOutcome(*controller_steps.fail(status, APPLY_FAILED, found.failure, now))
    if found.snapshot.digest != before.digest:
        message = "the permissions that it grants differ from the approved ones: a role or a binding has changed"
        return StepOutcome(*controller_steps.send_back(status, TransitionReason.GRANTS_CHANGED, message, found.snapshot, now))
    more = describe_growth(before.preview, found.snapshot.preview)
    if more:
        return StepOutcome(*controller_steps.send_back(status, TransitionReason.PREVIEW_CHANGED, more, found.snapshot, now))
    if outdated:
        return StepOutcome(
            *controller_steps.send_back(status, TransitionReason.APPROVAL_RULES_CHANGED, outdated, found.snapshot, now)
        )
    return StepOutcome(*controller_steps.begin(status, now))


async def activate(ctx: ReconcileContext, state: ParentState, permits: Permits, write: Save) -> tuple[StepOutcome, Result]:
    """Apply every target. If one cannot be applied, the permit fails, and the caller revokes the others."""
    problem, result, note = await _apply(ctx, state, permits, write, whole=True)
    status, now = without_inventory(state.parent.status), ctx.clock.now()
    bad = [record for record in state.records.values() if not record.ok]
    lasting = [record for record in bad if record.reason not in TRANSIENT]
    if problem is not None or lasting:
        return StepOutcome(*controller_steps.fail(status, APPLY_FAILED, str(problem or _describe_failures(lasting)), now)), result
    if bad:
        waiting = with_ready(status, now, "False", Reason.PROGRESSING, f"activation is in progress: {_describe_failures(bad)}")
        return StepOutcome(waiting, again=RETRY_DELAY), result
    status, step = controller_steps.activate(status, now)
    return StepOutcome(with_ready(status, now, *_ready(note)), step), result


async def keep(ctx: ReconcileContext, state: ParentState, permits: Permits, write: Save) -> tuple[StepOutcome, Result]:
    """Repair drift. A failure or a superseded value is reported in the status, and does not end the permit."""
    problem, result, note = await _apply(ctx, state, permits, write)
    status, now = without_inventory(state.parent.status), ctx.clock.now()
    bad = [record for record in state.records.values() if not record.ok]
    given_up = (Reason.SUPERSEDED, Reason.CONTESTED)  # a contested target that is not ok only waits for its next repair
    superseded = _describe_failures([record for record in state.records.values() if record.ok and record.reason in given_up])
    step = controller_steps.supersede(status, superseded) if superseded else None
    if problem is not None or bad:
        reason, message = (problem.reason, str(problem)) if problem is not None else (bad[0].reason, _describe_failures(bad))
        return StepOutcome(with_ready(status, now, "False", reason, message), step, again=30.0), result
    ready = ("False", Reason.SUPERSEDED, superseded) if superseded else _ready(note)
    return StepOutcome(with_ready(status, now, *ready), step), result


def _ready(note: str) -> tuple[str, str, str]:
    value, reason, message = READY_BY_PHASE[Phase.ACTIVE]
    return value, reason, f"{message}; {note}" if note else message


async def _apply(
    ctx: ReconcileContext, state: ParentState, permits: Permits, write: Save, *, whole: bool = False
) -> tuple[Problem | None, Result, str]:
    """Apply the snapshot. Returns the problem that concerns all targets, and a note if a binding has no timer.

    The problem of one target is in its record. With `whole`, no permissions are granted after another target has failed.
    """
    until = (state.parent.status.get("active") or {}).get("until") or ""
    try:
        clear = await secrets.read(ctx.cluster, permits.namespace, state.parent.object)
        intent = replace(with_targets(state.parent.intent(), clear), gate=Gate("Active", until))
        hooks = partial(ApplyHooks, write, until=parse_time(until) if until else None, whole=whole)
        apply = partial(_apply_targets, ctx, state, hooks)
        if timers_of(intent):
            return *await apply_with_timers(ctx, state, intent, apply), ""
        timers = await set_timers(ctx, state, intent)
        failure, result = await apply(timers.intent, None)
        result.requeue_after(WHOLE, timers.recheck_in(ctx.clock.now()))
        return failure, result, "" if failure else await finish_timers(ctx, state, timers)
    except (Invalid, Blocked) as problem:
        return problem, Result(), ""


async def _apply_targets(
    ctx: ReconcileContext, state: ParentState, hooks: partial[ApplyHooks], intent: Intent, only: frozenset[Key] | None
) -> tuple[Problem | None, Result]:
    # A target without a record would count as absent, and an exception does not create it.
    unrecorded = frozenset(overrides_of(state.parent.status)).difference(state.records)
    proposal = await plan_targets(ctx, state, only, intent=intent, fresh=unrecorded)
    if proposal.problems:
        return proposal.problems[0].problem, Result()

    async def again(stale: frozenset[Key]) -> Plan:
        return without_creates((await plan_targets(ctx, state, stale, intent=intent)).plan, state.parent.status)

    state.want(frozenset(Ref.of(target).key for group in intent.groups for target in group.rendered), proposal.identity)
    ctx.scheduler.watch(proposal)
    plan, result = throttle_repairs(ctx, state, without_creates(proposal.plan, state.parent.status))
    result.merge(await apply_plan(ctx, state, plan, hooks(again)))
    result.requeue_after(WHOLE, proposal.requeue_after)
    return None, result


def _describe_failures(records: list[Record]) -> str:
    each = [_describe_failure(record) for record in records[:3]]
    more = f" and {len(records) - 3} more" if len(records) > 3 else ""
    return "; ".join(each) + more


def _describe_failure(record: Record) -> str:
    """Return the target's error, prefixed with its key unless the message already starts with it."""
    said = record.message or str(record.reason)
    return said if said.startswith(f"{record.key}:") else f"{record.key}: {said}"
