"""Computes the status of a permit after a reviewer approves or denies it."""

from dataclasses import replace
from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.approval.approvals import required_approvals
from copyhold.policy.permits.approval.template_edits import is_edited, with_review
from copyhold.policy.permits.approval.terms import check_approval, check_comment, counting, quorum
from copyhold.policy.permits.status import reasons
from copyhold.policy.permits.status.actors import may_be_same, why_same
from copyhold.policy.permits.status.conditions import enter_phase
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.fields import UNDECIDED, rules_of
from copyhold.policy.permits.status.reasons import NOT_APPROVABLE, TransitionReason
from copyhold.policy.permits.status.schedule import deadline
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.status_patch import adjust
from copyhold.policy.permits.status.transition import StatusChange, Transition
from copyhold.policy.permits.status.user_request import UserRequest, illegal, unsupported

_CLEARED = "earlier approvals do not count, because they are too old or for another digest, or the template was changed"


def approve(ask: UserRequest) -> StatusChange:
    """Record an approval, and approve the permit if it was the last one required. Raises Refused (403, 409, 422)."""
    if ask.phase == Phase.DENIED:
        raise illegal("cannot approve a denied request")
    if ask.phase not in UNDECIDED and ask.phase not in (None, Phase.CREATED):
        raise unsupported(ask)
    ready = ready_of(ask.status)
    # NotApprovable may be outdated, and the checks below give the reason that concerns this reviewer.
    if ask.phase not in UNDECIDED or (ready.get("status") != "True" and ready.get("reason") != NOT_APPROVABLE):
        reason = ready.get("message") or "request is being prepared"
        raise Refused(409, f"cannot approve ResourcePermit: rendered resources are not ready: {reason}")
    end = deadline(ask.permit)
    if end is not None and ask.now >= end:
        raise Refused(409, f"cannot approve ResourcePermit: its approvals.deadline was {format_time(end)}: request a new permit")
    if is_edited(ask.status, ask.present):  # the controller may not have ended the request yet
        changed = f"spec.resources or spec.approvals of template {ask.status['request']['template']['name']} has changed"
        raise Refused(409, f"cannot approve ResourcePermit: {changed}: ask the requester to request a new permit")
    _check_digest(ask)
    return _add_approval(ask, _apply_adjustments(ask))


def _check_digest(ask: UserRequest) -> None:
    """Refuse the approval if the snapshot differs from the reviewed one, or if the controller did not write it."""
    present = ask.status["request"]["digest"]
    if Snapshot.of(ask.status).digest != present:
        raise Refused(409, "status.request does not match its digest: the snapshot was changed, request a new permit")
    if not ask.wish.digest and rules_of(ask.status).get("requireDigest"):
        raise Refused(422, "status.review.digest: Required value: set it to the status.request.digest that you reviewed")
    if ask.wish.digest and ask.wish.digest != present:
        raise Refused(409, f"the permit has changed since your review: status.review.digest is not {present}, review it again")


def _apply_adjustments(ask: UserRequest) -> Manifest:
    """Apply the reviewer's changes to the snapshot. A change alters the digest, so earlier approvals no longer count."""
    request = adjust(ask.status["request"], ask.wish, ask.now)
    if request == ask.status["request"]:
        return ask.status
    return replace(Snapshot.of(ask.status), request=request).into(ask.status)


def _add_approval(ask: UserRequest, status: Manifest) -> StatusChange:
    """Add the reviewer's approval to those that still count. The permit is Approved once they reach the quorum."""
    request = status["request"]
    permit = ask.permit | {"status": status}
    check_approval(permit, ask.present, ask.actor, ask.now)
    check_comment(request, ask.present, ask.wish.message)

    standing = counting(permit, ask.present, ask.now)
    required = quorum(request, ask.present)
    others = [approval for approval in standing if not may_be_same(approval["reviewer"], ask.actor)]
    if len(others) < len(standing) < required:  # a repeated approval completes a review whose quorum was lowered again
        earlier = next(approval["reviewer"] for approval in standing if approval not in others)
        refusal = f'subject "{ask.actor["name"]}" has approved already: {required} different reviewers are required'
        raise Refused(409, refusal + why_same(ask.actor, earlier))

    approvals = [*others, _approval(ask.actor, request, ask.now, ask.wish.message)]
    dropped = len((status.get("review") or {}).get("approvals") or ()) > len(standing)
    cleared = _CLEARED if dropped else ""
    if len(approvals) < required:
        count = f"{len(approvals)} of {required} approvals"
        review = with_quorum({"verdict": "Pending", "approvals": approvals}, request, required)
        return _partial_approval(ask, status, review, f"{count} ({cleared})" if cleared else count)

    review = {"verdict": "Approved", "reviewer": ask.actor, "digest": request["digest"], "approvals": approvals}
    if ask.wish.message:
        review["message"] = ask.wish.message
    step = Transition(Phase.APPROVED, ask.actor, reasons.approved_by(ask.actor), ask.wish.message)
    return StatusChange(
        enter_phase(with_review(status, with_quorum(review, request, required)), Phase.APPROVED, ask.now), step, cleared
    )


def with_quorum(review: Manifest, request: Manifest, required: int) -> Manifest:
    """`status.review` with the number of required approvals, if that is not the number in the snapshot."""
    rest = {field: value for field, value in review.items() if field != "required"}
    return rest if required == required_approvals(request["approvals"]) else rest | {"required": required}


def _partial_approval(ask: UserRequest, status: Manifest, review: Manifest, count: str) -> StatusChange:
    """Record an approval after which more are needed.

    The message is stored only in the approval. In `review.message`, the next reviewer's patch would send it as their own.
    """
    message = f"{count}: {ask.wish.message}" if ask.wish.message else count
    step = Transition(Phase.REQUESTED, ask.actor, TransitionReason.APPROVAL_RECORDED, message)
    return StatusChange(enter_phase(with_review(status, review), Phase.REQUESTED, ask.now), step, count)


def _approval(reviewer: Manifest, request: Manifest, now: datetime, message: str) -> Manifest:
    given = {"reviewer": reviewer, "time": format_time(now), "digest": request["digest"]}
    return given | {"message": message} if message else given


def deny(ask: UserRequest) -> StatusChange:
    """Deny the permit, which ends the review. Earlier approvals stay in the status. Raises Refused (422)."""
    if ask.phase in (Phase.APPROVED, Phase.ACTIVE):
        raise illegal("cannot deny an already approved or active request")
    if ask.phase not in UNDECIDED:
        raise unsupported(ask)
    review = (ask.status.get("review") or {}) | {"verdict": "Denied", "reviewer": ask.actor}
    if ask.wish.message:
        review["message"] = ask.wish.message
    step = Transition(Phase.DENIED, ask.actor, TransitionReason.DENIED, ask.wish.message)
    status = enter_phase(ask.status | {"review": review}, Phase.DENIED, ask.now)
    return StatusChange(status, step)
