"""Builds the snapshot of a new permit for its review, and retries a failed permit."""

from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.permits.snapshot.build import Prepared, Stuck, prepare, recheck_snapshot
from copyhold.manager.permits.validation.permit import check_offered
from copyhold.manager.permits.validation.template import present_spec, read_template
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.permits.approval.approvable import check_approvable
from copyhold.policy.permits.approval.template_edits import is_edited, with_template_digest
from copyhold.policy.permits.approval.terms import check_automatic
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.request.extension import dropped_data_message
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.reasons import NOT_APPROVABLE, TransitionReason
from copyhold.policy.permits.status.transition import Transition
from copyhold.policy.permits.templates.durations import with_default_retention

CONDITIONS_NOT_MET = "ApprovalConditionsNotMet"


@value_class
class PrepareOutcome:
    """The new status and its transition. If there is no transition, `problem` is the reason why the permit is blocked.

    `sources` are the objects that were read. A change to one of them triggers another attempt.
    """

    status: Manifest
    step: Transition | None = None
    problem: Problem | None = None
    sources: frozenset[Source] = frozenset()


async def prepare_permit(
    ctx: ReconcileContext, parent: Parent, permits: Permits, status: Manifest, now: datetime
) -> PrepareOutcome:
    """Render the template and run a server-side dry run. Secret values are stored before the snapshot is written."""
    try:
        template = with_default_retention(await _usable_template(permits, parent), permits.keep_for)
        found = await prepare(ctx.cluster, ctx.scheduler.plan_context(parent), template, parent.object, now)
    except Stuck as stuck:
        return PrepareOutcome(
            controller_steps.block(status, stuck.reason, str(stuck), now), problem=stuck.problem, sources=stuck.sources
        )
    snapshot, status = found.snapshot, with_template_digest(status, template["spec"])
    await secrets.keep(ctx.cluster, permits.namespace, parent.object, found.clear)
    if found.failure:
        return PrepareOutcome(*controller_steps.fail(status, Reason.DRY_RUN_FAILED, found.failure, now, snapshot))
    rules, manual = snapshot.request["approvals"], _why_not_automatic(parent, found, now)
    if not manual:
        return PrepareOutcome(*controller_steps.auto_approve(status, snapshot, now))
    if refusal := _why_not_approvable(parent, found, manual):
        return PrepareOutcome(*controller_steps.fail(status, *refusal, now, snapshot))
    message = f"not approved automatically: {manual}" if rules.get("autoIf") else ""
    return PrepareOutcome(*controller_steps.await_review(status, snapshot, now, message))


async def retry(ctx: ReconcileContext, parent: Parent, permits: Permits, status: Manifest, now: datetime) -> PrepareOutcome:
    """Repeat the dry run of the stored snapshot. After a failed activation, keep the approval and activate again."""
    if status["failure"]["stage"] == "Activation":
        return PrepareOutcome(*controller_steps.retry(status, now))
    if is_edited(status, await present_spec(permits.template_of, parent.object)):
        return PrepareOutcome(*controller_steps.expire(status, TransitionReason.TEMPLATE_CHANGED, now))
    try:
        clear = await secrets.read(ctx.cluster, permits.namespace, parent.object)
    except Blocked as problem:
        return PrepareOutcome(*controller_steps.fail(status, str(problem.reason), str(problem), now))
    found = await recheck_snapshot(ctx.cluster, ctx.scheduler.plan_context(parent), parent.object, clear, now)
    if failure := found.failure or dropped_data_message(status["request"]):
        return PrepareOutcome(*controller_steps.fail(status, Reason.DRY_RUN_FAILED, failure, now, found.snapshot))
    if refusal := _why_not_approvable(parent, found, _why_not_automatic(parent, found, now)):
        return PrepareOutcome(*controller_steps.fail(status, *refusal, now, found.snapshot))
    return PrepareOutcome(*controller_steps.retry(status, now, found.snapshot))


async def _usable_template(permits: Permits, parent: Parent) -> Manifest:
    """Return the current template. Raises Stuck unless it exists, is Ready, and selects the permit's namespace."""
    wanted = parent.object["spec"]["template"]
    template = await read_template(permits.template_of, wanted, parent.namespace)
    if template is None:
        place = f" in namespace {parent.namespace}" if wanted["kind"] == "ResourcePermitTemplate" else ""
        message = f"spec.template: there is no {wanted['kind']} {wanted['name']}{place}: create it, or expire the permit"
        raise Stuck(Reason.TEMPLATE_RESOLUTION_FAILED, Blocked(Reason.SOURCE_MISSING, message))
    template = template | {"kind": wanted["kind"]}
    try:
        check_offered(template, parent.namespace)
    except Refused as refused:
        no_runner = ready_of(template.get("status") or {}).get("reason") == Reason.IMPERSONATION_FAILED
        reason = Reason.IMPERSONATION_FAILED if no_runner else Reason.TEMPLATE_RESOLUTION_FAILED
        raise Stuck(reason, Blocked(Reason.SOURCE_MISSING, refused.message)) from refused
    return template


def _why_not_automatic(parent: Parent, found: Prepared, now: datetime) -> str:
    try:
        check_automatic(parent.object | {"status": found.snapshot.into(parent.status)}, now)
    except Refused as refused:
        return refused.message
    return ""


def _why_not_approvable(parent: Parent, found: Prepared, not_automatic: str) -> tuple[str, str] | None:
    """Return a reason and a message if the request cannot be approved: automatically with `auto`, otherwise by a reviewer."""
    permit, request = parent.object | {"status": found.snapshot.into(parent.status)}, found.snapshot.request
    if request["approvals"].get("auto"):
        return (CONDITIONS_NOT_MET, not_automatic) if not_automatic else None
    try:
        check_approvable(request["approvals"], permit, request["template"]["name"])
    except Refused as refused:
        return NOT_APPROVABLE, refused.message
    return None
