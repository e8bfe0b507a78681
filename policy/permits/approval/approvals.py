"""Decides who may approve a permit. The reviewer must match one of the approvers, and one of the conditions must be true.

A condition can use `request` (the whole permit), `requester` (also spelled `requestor`), `grants`, `reviewer` and `now`.
`reviewer.groups` is always set, and it is the only field of `reviewer` when there is no reviewer. `now` is the time of
the approval, also when the approval is checked again.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from functools import cache, lru_cache
from typing import Any

from copyhold.apis.copyhold.permitstatus import ActorType
from copyhold.apis.copyhold.permittemplate import SelfApproval
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy import cel
from copyhold.policy.cel.environment import vocabulary
from copyhold.policy.cel.types import DYN, STRING, TIMESTAMP, Type, map_of
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.permissions import grants
from copyhold.policy.permits.permissions.grantees import is_grantee
from copyhold.policy.permits.status.actors import may_be_same, requester_of, why_same
from copyhold.policy.permits.status.errors import Refused

_PERSON = map_of(STRING, DYN)
VARIABLES: Mapping[str, Type] = {
    "request": DYN,
    "requester": _PERSON,
    "requestor": _PERSON,
    "reviewer": _PERSON,
    "grants": grants.TYPE,
    "now": TIMESTAMP,
}

_MAX_EXPRESSION_LENGTH = 256  # in a message
_BEYOND_SPEC = re.compile(r"\brequest\b(?!\.spec\b)")  # the rest of a permit changes until its approval


def check_reviewer(
    approvals: Manifest, reviewer: Manifest, requester: Manifest, template: str, status: Manifest | None = None
) -> None:
    """Raise Refused (403) unless the reviewer may approve the requester's permit. `status` has its snapshot and grants.

    A ServiceAccount may approve only if an approver of that kind names it. Otherwise a user who can create its tokens could act
    as two reviewers.
    """
    if approvals.get("selfApproval") != SelfApproval.ALLOW and may_be_same(reviewer, requester):
        refusal = f'subject "{reviewer["name"]}" asked for this permit and cannot approve it: ask another reviewer'
        raise Refused(403, refusal + why_same(reviewer, requester))
    if benefits(approvals, reviewer, status or {}):
        raise Refused(
            403,
            f'subject "{reviewer["name"]}" is granted access by this permit and cannot approve it: ask another reviewer',
        )
    approvers = approvals.get("approvers")
    anyone = approvers is None and reviewer["type"] == ActorType.USER
    if not anyone and not any(is_approver(approver, reviewer) for approver in approvers or ()):
        raise Refused(
            403,
            f'subject "{reviewer["name"]}" is not permitted to approve requests for template {template}: '
            "spec.approvals.approvers of the template must name it, both at the request and at the approval",
        )


def benefits(approvals: Manifest, reviewer: Manifest, status: Manifest) -> bool:
    """Whether an approval would be a self-approval, although another user or a ServiceAccount made the request."""
    return approvals.get("selfApproval") != SelfApproval.ALLOW and is_grantee(status, reviewer["name"])


def is_approver(approver: Mapping[str, Any], reviewer: Manifest) -> bool:
    """Whether an entry of `approvers` covers the reviewer."""
    match approver.get("kind"):
        case SubjectKind.USER:
            return bool(reviewer["type"] == ActorType.USER and approver["name"] == reviewer["name"])
        case SubjectKind.SERVICE_ACCOUNT:
            return bool(reviewer["type"] == ActorType.SERVICE_ACCOUNT and approver["name"] == reviewer["name"])
        case SubjectKind.GROUP:
            # Groups match only users, because every ServiceAccount is in groups such as `system:authenticated`.
            return bool(reviewer["type"] == ActorType.USER and approver["name"] in (reviewer.get("groups") or ()))
        case _:
            return False


def check_conditions(texts: Sequence[str], auto_if: str | None = None) -> None:
    """Raise Invalid unless each condition is a CEL expression that uses only `VARIABLES` and returns a boolean."""
    fields = {f"conditions[{index}]": text for index, text in enumerate(texts)} | ({} if auto_if is None else {"autoIf": auto_if})
    mistakes = []
    for field, text in fields.items():
        try:
            if not text.strip():
                mistakes.append(f"{field} is blank: remove it")
            elif not _program(text.strip()).boolean:
                mistakes.append(f"{field} does not compile to a boolean: compare its result with something")
            elif field == "autoIf" and "reviewer" in _program(text.strip()).names:
                mistakes.append(f"{field} is evaluated before the review, so it cannot use reviewer: move that to conditions")
        except cel.CelError as error:
            mistakes.append(f"{field} does not compile: {error}")
    if mistakes:
        raise Invalid(Reason.INVALID, f"approval conditions are invalid: {'; '.join(mistakes)}")


def needs_grants(text: str) -> bool:
    """Whether a condition uses `grants`. Raises CelError if it does not compile."""
    return "grants" in _program(text.strip()).names


def met(
    approvals: Manifest, permit: Manifest, reviewer: Manifest | None, given: Sequence[Manifest], now: datetime | None = None
) -> bool:
    """Whether one of the conditions is true, or there are no conditions. `reviewer` is None for an automatic approval.

    Raises Refused (403) with all errors if no condition is true and one could not be evaluated. The errors contain no values.
    """
    conditions = approvals.get("conditions")
    if conditions is None:
        return True
    texts = {f"approval condition {index}": text for index, text in enumerate(conditions)}
    return _any_true(texts, _bindings(permit, reviewer, given, now))


def _any_true(texts: Mapping[str, str], bindings: Mapping[str, Any]) -> bool:
    errors = []
    for name, text in texts.items():
        place = f"evaluate {name} ({shortened(text)})"
        try:
            verdict = _program(text.strip()).evaluate(bindings)
            if verdict is True:
                return True
            if verdict is not False:
                errors.append(f"{place}: the result is not a boolean")
        except cel.CelError as error:
            errors.append(f"{place}: {error}")
    if errors:
        raise Refused(403, "; ".join(errors))
    return False


def never_true(text: str, permit: Manifest) -> bool:
    """Whether a condition fails for every reviewer, at every time and, until the permit has a snapshot, for all grants.

    An unknown variable is left unbound. Reading it is an error, but `false && error` is still false.
    """
    status = permit.get("status") or {}
    unknown = {"reviewer": True, "grants": "request" not in status, "request": _BEYOND_SPEC.search(text) is not None}
    bindings = _bindings(permit, None, status.get("grants") or (), None)
    return _fails(text, {name: value for name, value in bindings.items() if not unknown.get(name)})


def _fails(text: str, known: Mapping[str, Any]) -> bool:
    names: Collection[str] = ()  # a condition that does not compile is never true
    try:
        program = _program(text.strip())
        names = program.names
        return program.evaluate(known) is not True
    except cel.CelError:
        return all(name in known for name in names)


def is_stated(reason: str | None) -> bool:
    """Whether a reason or a comment has a visible character."""
    return any(character.isprintable() and not character.isspace() for character in reason or "")


def _bindings(permit: Manifest, reviewer: Manifest | None, given: Sequence[Manifest], now: datetime | None) -> dict[str, Any]:
    requester = requester_of(permit)
    # A blank reason must not satisfy `has(request.spec.reason)`.
    spec = {field: value for field, value in permit["spec"].items() if field != "reason" or is_stated(value)}
    return {
        "request": permit | {"spec": spec},
        "requester": requester,
        "requestor": requester,
        "reviewer": {"groups": [], **(reviewer or {})},
        "grants": grants.visible(given),
    } | ({} if now is None else {"now": now.replace(microsecond=0)})  # the precision that the approval records


def demand(
    approvals: Manifest,
    permit: Manifest,
    reviewer: Manifest | None,
    given: Sequence[Manifest],
    template: str,
    *,
    now: datetime | None = None,
) -> None:
    """Raise Refused (403) unless the conditions are met."""
    explanation = explain_conditions(approvals)
    try:
        if met(approvals, permit, reviewer, given, now):
            return
        reason = explanation or "none of the approval conditions were met"
    except Refused as refused:
        reason = f"{explanation} ({refused.message})" if explanation else refused.message
    raise Refused(403, f"approval conditions not satisfied for template {template}: {reason}")


def explain_conditions(approvals: Manifest) -> str:
    """The author's messages for the conditions. Empty if there are none."""
    return "; or: ".join(message.strip().removesuffix(".") for message in approvals.get("conditionMessages") or ())


def check_rules(approvals: Manifest, permit: Manifest, reviewer: Manifest, now: datetime) -> None:
    """Raise Refused (403) unless these rules let a reviewer, or the controller, approve a rendered permit at `now`."""
    status = permit["status"]
    template, given = status["request"]["template"]["name"], status.get("grants") or ()
    if reviewer["type"] != ActorType.SYSTEM:
        check_reviewer(approvals, reviewer, requester_of(permit), template, status)
        demand(approvals, permit, reviewer, given, template, now=now)
    elif approvals.get("auto"):
        demand(approvals, permit, None, given, template, now=now)
    elif not approvals.get("autoIf"):
        raise Refused(
            403, f"the controller is not permitted to approve, because template {template} does not approve automatically"
        )
    elif not _any_true({"autoIf": approvals["autoIf"]}, _bindings(permit, None, given, now)):
        raise Refused(403, f"spec.approvals.autoIf is false in template {template}")
    else:
        _check_without_reviewer(approvals, permit, template, now)


def _check_without_reviewer(approvals: Manifest, permit: Manifest, template: str, now: datetime) -> None:
    """`autoIf` replaces the reviewer, and so the part of a condition that is about the reviewer. The rest still applies."""
    bindings = _bindings(permit, None, permit["status"].get("grants") or (), now)
    del bindings["reviewer"]
    if (conditions := approvals.get("conditions")) and all(_fails(text, bindings) for text in conditions):
        raise Refused(403, explain_conditions(approvals) or f"none of the approval conditions of template {template} can be true")


def recheck(permit: Manifest) -> None:
    """Raise Refused unless an Approved permit may still be activated, given its current snapshot, approvals and grants.

    Enough different reviewers must have approved this digest. Each must be allowed to approve, and must meet the conditions.
    """
    request, approvals = permit["status"]["request"], (permit["status"].get("review") or {}).get("approvals") or ()
    for index, approval in enumerate(approvals):
        reviewer = approval["reviewer"]
        if approval["digest"] != request["digest"]:
            raise Refused(409, f'the approval by "{reviewer["name"]}" is for another digest: the permit must be reviewed again')
        if any(may_be_same(reviewer, other["reviewer"]) for other in approvals[:index]):
            raise Refused(409, f'subject "{reviewer["name"]}" approved twice: the permit must be reviewed again')
        check_rules(request["approvals"], permit, reviewer, parse_time(approval["time"]))
    if len(approvals) < (required := required_approvals(request["approvals"], approvals)):
        raise Refused(409, f"{len(approvals)} of {required} approvals: the permit must be reviewed again")


def required_approvals(approvals: Manifest, given: Sequence[Manifest] = ()) -> int:
    """How many different reviewers must approve. An approval by the controller in `given` replaces those of the reviewers."""
    automatic = approvals.get("autoIf") and any(each["reviewer"]["type"] == ActorType.SYSTEM for each in given)
    return 1 if automatic else int(approvals.get("required") or 1)


def shortened(text: str) -> str:
    """Shorten a condition for use in a message."""
    return text if len(text) <= _MAX_EXPRESSION_LENGTH else text[:_MAX_EXPRESSION_LENGTH] + " ..."


@cache
def _environment() -> cel.Environment:
    from copyhold.policy.cel.ext import LIBRARIES  # imported late, as in `cel.default`: only needed for evaluation
    from copyhold.policy.cel.optionals import OPTIONAL
    from copyhold.policy.cel.standard import STANDARD

    return cel.Environment(VARIABLES, vocabulary((STANDARD, OPTIONAL, *LIBRARIES, grants.LIBRARY)))


@lru_cache(maxsize=cel.CACHED)
def _program(text: str) -> cel.Program:
    return cel.prepare(text, _environment())
