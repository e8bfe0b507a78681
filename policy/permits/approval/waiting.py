"""The status of a permit that waits for its review or its start, after its template has changed (`approval.terms`).

This is not a transition, so it ends when the edit is reverted. `approval.template_edits` has the edits that end a request.
"""

from collections.abc import Iterator
from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.approval.approvable import count_eligible, unmeetable
from copyhold.policy.permits.approval.review import with_quorum
from copyhold.policy.permits.approval.template_edits import is_edited, with_template_digest
from copyhold.policy.permits.approval.terms import check_limits, counting, objection, quorum
from copyhold.policy.permits.status.conditions import READY_BY_PHASE, with_ready
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.reasons import APPROVAL_INVALID, NOT_APPROVABLE, TransitionReason


def while_waiting(permit: Manifest, present: Manifest | str, now: datetime) -> Manifest:
    """The status with a Ready condition for `present`: the spec of the template, or why the template is no longer offered."""
    status = permit["status"]
    is_approved = Phase(status["phase"]) is Phase.APPROVED
    if isinstance(present, str):
        return with_ready(status, now, "False", APPROVAL_INVALID if is_approved else NOT_APPROVABLE, present)

    status = with_template_digest(status, present)
    if is_approved:
        return _before_start(permit, status, present, now)
    return _during_review(permit, status, present, now)


def _before_start(permit: Manifest, status: Manifest, present: Manifest, now: datetime) -> Manifest:
    """The status of an approved permit. It tells the requester what will happen at the start."""
    template = status["request"]["template"]["name"]
    was_edited = is_edited(status, present)
    if problem := objection(permit, present):
        outcome = "ends" if was_edited else "returns to review"
        message = (
            f"template {template} was changed, so the permit {outcome} at its start; to start on time, request a "
            f"new permit. The approval is no longer valid: {problem}"
        )
        return with_ready(status, now, "False", APPROVAL_INVALID, message)
    if was_edited:
        message = f"template {template} was changed after the approval, and the permit keeps its earlier snapshot"
        return with_ready(status, now, "True", TransitionReason.TEMPLATE_CHANGED, message)
    return with_ready(status, now, *READY_BY_PHASE[Phase.APPROVED])


def _during_review(permit: Manifest, status: Manifest, present: Manifest, now: datetime) -> Manifest:
    """The status of an undecided permit, with the quorum that the template requires now."""
    request = status["request"]
    status = status | {"review": with_quorum(status.get("review") or {}, request, quorum(request, present))}
    if problem := _obstacle(permit, present):
        return with_ready(status, now, "False", NOT_APPROVABLE, problem)
    value, reason, message = READY_BY_PHASE[Phase(status["phase"])]
    return with_ready(status, now, value, reason, "; ".join([message, *_notes(permit, present, now)]))


def _obstacle(permit: Manifest, present: Manifest) -> str:
    """Why no reviewer can approve the permit. Empty if one can."""
    request = permit["status"]["request"]
    rules = [request["approvals"], present.get("approvals") or {}]
    required = quorum(request, present)
    eligible = count_eligible(rules, permit)
    if eligible is not None and eligible < required:
        why = f"it needs {required} of the users who were approvers at the request and still are, and {eligible} may approve"
    elif shown := unmeetable(rules[1], permit) or unmeetable(rules[0], permit):
        why = f"none of its approval conditions can be true ({shown})"
    else:
        return ""
    return f"no reviewer can approve this request for template {request['template']['name']}: {why}: request a new permit"


def _notes(permit: Manifest, present: Manifest, now: datetime) -> Iterator[str]:
    try:
        check_limits(permit, present)
    except Refused as refused:
        yield refused.message
    still = counting(permit, present, now)
    for approval in (permit["status"].get("review") or {}).get("approvals") or ():
        if approval not in still:
            yield f'the approval of "{approval["reviewer"]["name"]}" no longer counts'
