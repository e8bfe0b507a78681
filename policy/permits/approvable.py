"""Refuses a request that could never be approved, so that it does not wait for a review in vain."""

from apis.copyhold.permittemplate import SelfApproval
from apis.copyhold.subject import SubjectKind
from apis.meta import Manifest
from policy.cel import regex
from policy.permits.actors import actor_of, requester_of
from policy.permits.approvals import is_approver, is_stated, never_true, required_approvals, shortened
from policy.permits.errors import Refused
from policy.permits.grantees import is_grantee


def check_reason(approvals: Manifest, reason: str | None, template: str) -> None:
    """Raise Refused (422) unless the request has the reason that the template demands."""
    pattern = approvals.get("reasonPattern")
    if pattern and not (is_stated(reason) and regex.pattern(pattern).search(reason)):
        raise Refused(422, f"spec.reason: template {template} requires a reason that matches {pattern}: set it, or use --reason")
    if approvals.get("requireReason") and not is_stated(reason):
        raise Refused(422, f"spec.reason: template {template} requires a reason: set it, or use --reason")


def check_approvable(approvals: Manifest, permit: Manifest, template: str) -> None:
    """Raise Refused (403) if it is certain that no reviewer can approve. The grants count once the permit has a snapshot."""
    what = f"no reviewer could approve this request for template {template}"
    eligible, required = _eligible(approvals, permit), required_approvals(approvals)
    if eligible is not None and eligible < required:
        raise Refused(
            403,
            f"{what}: it needs {required} of the approvers, and {eligible} may approve; the requester and users who are granted "
            "access do not count: ask the template's author to add a reviewer to spec.approvals.approvers",
        )
    conditions = approvals.get("conditions") or ()
    if conditions and all(never_true(text, permit) for text in conditions):
        shown = "; ".join(map(shortened, conditions))
        raise Refused(403, f"{what}: none of its approval conditions can be true ({shown}): change the request to meet one")


def _eligible(approvals: Manifest, permit: Manifest) -> int | None:
    """How many approvers may approve. None if that is unknown, because the members of a group are."""
    approvers = approvals.get("approvers")
    if approvers is None or any(approver["kind"] == SubjectKind.GROUP for approver in approvers):
        return None
    names = {approver["name"] for approver in approvers if is_approver(approver, actor_of({"username": approver["name"]}))}
    if approvals.get("selfApproval") == SelfApproval.ALLOW:
        return len(names)
    return sum(not is_grantee(permit.get("status") or {}, name) for name in names - {requester_of(permit)["name"]})
