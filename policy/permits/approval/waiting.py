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
    status, phase = permit["status"], Phase(permit["status"]["phase"])
    request, ready = status["request"], READY_BY_PHASE[phase]
    template, reason = request["template"]["name"], APPROVAL_INVALID if phase is Phase.APPROVED else NOT_APPROVABLE
    if isinstance(present, str):
        return with_ready(status, now, "False", reason, present)
    status = with_template_digest(status, present)
    if phase is Phase.APPROVED:
        outcome = "returns to review"
        if is_edited(status, present):
            kept = f"template {template} was changed after the approval, and the permit keeps its earlier snapshot"
            outcome, ready = "ends", ("True", TransitionReason.TEMPLATE_CHANGED, kept)
        if problem := objection(permit, present):
            problem = (
                f"template {template} was changed, so the permit {outcome} at its start; to start on time, request a "
                f"new permit. The approval is no longer valid: {problem}"
            )
    else:
        status = status | {"review": with_quorum(status.get("review") or {}, request, quorum(request, present))}
        problem, ready = _obstacle(permit, present), (*ready[:2], "; ".join([ready[2], *_notes(permit, present, now)]))
    return with_ready(status, now, *(("False", reason, problem) if problem else ready))


def _obstacle(permit: Manifest, present: Manifest) -> str:
    request = permit["status"]["request"]
    rules, required = [request["approvals"], present.get("approvals") or {}], quorum(request, present)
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
