"""Refuses a request that could never be approved, so that it does not wait for a review in vain."""

import re
from collections.abc import Sequence
from datetime import datetime

from copyhold.apis.copyhold.permitstatus import ActorType
from copyhold.apis.copyhold.permittemplate import SelfApproval
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.meta import Manifest
from copyhold.policy.cel import regex
from copyhold.policy.permits.approval.approvals import (
    demand,
    explain_conditions,
    is_approver,
    is_stated,
    needs_grants,
    never_true,
    required_approvals,
    shortened,
)
from copyhold.policy.permits.permissions.grantees import is_grantee
from copyhold.policy.permits.status.actors import actor_of, requester_of
from copyhold.policy.permits.status.errors import Refused

_STATUS = re.compile(r"\brequest\.\??status\b")
_METADATA = re.compile(r"\brequest\.\??metadata\.\??(name|uid|generation|resourceVersion)\b")


def check_reason(approvals: Manifest, reason: str | None, template: str) -> None:
    """Raise Refused (422) unless the request has the reason that the template demands."""
    pattern = approvals.get("reasonPattern")
    if pattern and not (is_stated(reason) and regex.pattern(pattern).search(reason)):
        raise Refused(422, f"spec.reason: template {template} requires a reason that matches {pattern}: set it, or use --reason")
    if approvals.get("requireReason") and not is_stated(reason):
        raise Refused(422, f"spec.reason: template {template} requires a reason: set it, or use --reason")


def check_new(approvals: Manifest, permit: Manifest, template: str, now: datetime) -> None:
    """Raise Refused (403) if it is certain at admission that neither the template nor a reviewer can approve."""
    unrendered: Manifest = permit | {"status": {}}
    if approvals.get("auto"):
        if not any(_is_undecided(text, permit) for text in approvals.get("conditions") or ()):
            demand(approvals, permit, None, (), template, now=now)
    elif approvals.get("autoIf") and not never_true(approvals["autoIf"], unrendered):
        check_approvable(approvals | {"approvers": None}, unrendered, template)  # it may need no approver
    else:
        check_approvable(approvals, unrendered, template)


def _is_undecided(text: str, permit: Manifest) -> bool:
    """Whether a condition reads something that a permit gets only after admission, such as a generated name."""
    unset = any(not permit["metadata"].get(field) for field in _METADATA.findall(text))
    return unset or needs_grants(text) or _STATUS.search(text) is not None


def check_approvable(approvals: Manifest, permit: Manifest, template: str) -> None:
    """Raise Refused (403) if it is certain that no reviewer can approve. The grants count once the permit has a snapshot."""
    what = f"no reviewer could approve this request for template {template}"
    eligible, required = count_eligible([approvals], permit), required_approvals(approvals)
    if eligible is not None and eligible < required:
        raise Refused(
            403,
            f"{what}: it needs {required} of the approvers, and {eligible} may approve; the requester and users who are granted "
            "access do not count: ask the template's author to add a reviewer to spec.approvals.approvers",
        )
    if shown := unmeetable(approvals, permit):
        default = f"none of its approval conditions can be true ({shown}): change the request to meet one"
        raise Refused(403, f"{what}: {explain_conditions(approvals) or default}")


def unmeetable(approvals: Manifest, permit: Manifest) -> str:
    """The conditions or their messages, if none of them can be true for any reviewer. Otherwise empty."""
    conditions = approvals.get("conditions") or ()
    if not all(never_true(text, permit) for text in conditions):
        return ""
    return explain_conditions(approvals) or "; ".join(map(shortened, conditions))


def count_eligible(rules: Sequence[Manifest], permit: Manifest) -> int | None:
    """How many approvers may approve under all these rules. None if that is unknown, such as for the members of a group."""
    if all(_is_open(each) for each in rules):
        return None
    names = {approver["name"] for each in rules for approver in each.get("approvers") or () if not _is_group(approver)}
    names = {name for name in names if all(_may_cover(each, actor_of({"username": name})) for each in rules)}
    if all(each.get("selfApproval") == SelfApproval.ALLOW for each in rules):
        return len(names)
    return sum(not is_grantee(permit.get("status") or {}, name) for name in names - {requester_of(permit)["name"]})


def _may_cover(approvals: Manifest, reviewer: Manifest) -> bool:
    named = any(is_approver(approver, reviewer) for approver in approvals.get("approvers") or ())
    return named or (_is_open(approvals) and reviewer["type"] == ActorType.USER)


def _is_open(approvals: Manifest) -> bool:
    """Whether users who are not named in the rules may approve."""
    return approvals.get("approvers") is None or any(map(_is_group, approvals["approvers"]))


def _is_group(approver: Manifest) -> bool:
    return bool(approver["kind"] == SubjectKind.GROUP)
