"""An approval must satisfy the rules in the snapshot, and the present rules of the template."""

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.permits.approval.approvals import check_conditions, recheck
from copyhold.policy.permits.approval.terms import check_automatic, check_start, objection, start_objection
from copyhold.policy.permits.approval.waiting import while_waiting
from copyhold.policy.permits.lifecycle import controller_steps, user_steps
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import (
    ALICE,
    BOT,
    MADE,
    NOW,
    SECRETS,
    SUE,
    TOM,
    approved,
    at,
    created,
    ended,
    permit,
    requested,
    rules,
    snapshot,
)

SRE = {"kind": "Group", "name": "sre"}
AT_NIGHT = "now.getHours('UTC') >= 22 && 'dev' in requester.groups"


def named(*people: Manifest) -> list[Manifest]:
    """The `approvers` that name these users."""
    return [{"kind": person["type"], "name": person["name"]} for person in people]


def spec(maximum: str | None = "8h", **approvals: object) -> Manifest:
    """The present spec of the template."""
    return {"approvals": rules(**approvals)} | ({"maxDuration": maximum} if maximum else {})


def approve(status: Manifest, reviewer: Manifest, template: Manifest, **request: str) -> Manifest:
    """The status after an approval."""
    change = user_steps.apply_request(permit(status), {"phase": "Approved", "request": request}, reviewer, NOW, template)
    return ended((change.status, change.step))


@pytest.mark.parametrize(
    ("frozen", "present", "says"),
    [
        (rules(approvers=named(SUE)), spec(approvers=named(TOM)), "must name it"),
        (rules(), spec(approvers=named(TOM)), "must name it"),
        (rules(), spec(conditions=["'security' in reviewer.groups"]), "none of the approval conditions"),
        (rules(), spec(conditions=["not CEL ("]), "approval condition 0"),
        (rules(), spec("10m"), "--duration 10m"),
        (rules(approvers=named(TOM)), spec(approvers=named(SUE)), "request a new permit"),
        (rules(conditions=["false"]), spec(), "request a new permit"),
    ],
)
def test_an_approval_needs_the_earlier_and_the_present_rules(frozen: Manifest, present: Manifest, says: str) -> None:
    with pytest.raises(Refused, match=says) as caught:
        approve(requested(snapshot(frozen)), SUE, present)
    assert ("must name" in caught.value.message) == (says == "must name it")


def test_allowing_self_approval_later_does_not_apply_to_earlier_requests() -> None:
    for frozen, present in (("Deny", "Allow"), ("Allow", "Deny")):
        with pytest.raises(Refused):
            approve(requested(snapshot(rules(selfApproval=frozen))), ALICE, spec(selfApproval=present))


@pytest.mark.parametrize("duration", ["30m", None])
def test_a_reviewer_can_shorten_a_request_to_the_present_maximum(duration: str | None) -> None:
    status = requested(snapshot(duration=duration, maxDuration=None))
    with pytest.raises(Refused, match="maxDuration"):
        approve(status, SUE, spec("10m"))
    assert approve(status, SUE, spec("10m"), duration="10m")["phase"] == "Approved"


@pytest.mark.parametrize(("frozen", "present"), [(1, 2), (2, 1)])
def test_the_larger_quorum_counts(frozen: int, present: int) -> None:
    first = approve(requested(snapshot(rules(required=frozen))), SUE, spec(required=present))
    assert (first["phase"], first["review"].get("required", frozen)) == ("Requested", 2)
    assert approve(first, TOM, spec(required=present))["phase"] == "Approved"


def test_the_approval_of_a_removed_approver_does_not_count_for_the_quorum() -> None:
    present = spec(required=2, approvers=named(TOM, BOT))
    first = approve(requested(snapshot(rules(required=2, approvers=named(SUE, TOM, BOT)))), SUE, spec(required=2))
    assert 'the approval of "sue" no longer counts' in ready_of(while_waiting(permit(first), present, NOW))["message"]
    second = approve(first, TOM, present)
    assert (second["phase"], [each["reviewer"]["name"] for each in second["review"]["approvals"]]) == ("Requested", ["tom"])
    assert approve(second, BOT, present)["phase"] == "Approved"


def test_a_reviewer_can_repeat_an_approval_that_suffices_after_the_quorum_was_lowered_again() -> None:
    """Otherwise a request with one possible reviewer would wait for ever."""
    first = approve(requested(), SUE, spec(required=2))
    with pytest.raises(Refused, match="approved already"):
        approve(first, SUE, spec(required=2))
    assert len(approve(first, SUE, spec())["review"]["approvals"]) == 1


@pytest.mark.parametrize(
    ("frozen", "present", "approvable"),
    [
        (rules(approvers=named(SUE)), spec(approvers=named(TOM)), False),
        (rules(approvers=named(SUE)), spec(approvers=named(SUE, TOM), required=2), False),
        (rules(approvers=[SRE]), spec(approvers=named(BOT)), False),
        (rules(), spec(approvers=named(BOT)), False),
        (rules(), spec(approvers=named(ALICE)), False),
        (rules(), spec(conditions=["'oncall' in requester.groups"]), False),
        (rules(), spec(conditions=["not CEL ("]), False),
        (rules(), "it was deleted", False),
        (rules(approvers=named(SUE)), spec(approvers=named(SUE, TOM)), True),
        (rules(approvers=named(SUE)), spec(approvers=[SRE]), True),
        (rules(), spec(conditions=[AT_NIGHT]), True),
        (rules(), spec("10m"), True),
    ],
)
def test_waiting_request_reports_whether_it_can_be_approved(frozen: Manifest, present: Manifest | str, approvable: bool) -> None:
    status = while_waiting(permit(requested(snapshot(frozen))), present, NOW)
    assert (status["phase"], ready_of(status)["reason"]) == ("Requested", "Succeeded" if approvable else "NotApprovable")
    assert ready_of(while_waiting(permit(status), {"approvals": frozen}, NOW))["status"] == "True"
    assert approve(status | {"review": {"verdict": "Pending"}}, SUE, {"approvals": frozen})["phase"] == "Approved"


@pytest.mark.parametrize(
    ("present", "stands"),
    [
        (spec(), True),
        (spec(None, auto=True), True),
        (spec(conditions=["now < timestamp('2026-08-31T10:06:00Z')"]), True),
        (spec(approvers=named(TOM)), False),
        (spec(required=2), False),
        (spec("10m"), False),
        (spec(maxStartDelay="1h"), False),
    ],
)
def test_a_booked_permit_is_compared_with_the_present_template(present: Manifest, stands: bool) -> None:
    booked = permit(approved(snapshot(startTime="2026-09-02T10:00:00Z")))
    assert (objection(booked, present) == "") == stands
    assert ready_of(while_waiting(booked, present, at(hours=5)))["reason"] == ("Succeeded" if stands else "ApprovalInvalid")


@pytest.mark.parametrize(("present", "stands"), [(spec(auto=True), True), (spec(autoIf="true"), True), (spec(), False)])
def test_automatic_approval_needs_a_template_that_still_allows_it(present: Manifest, stands: bool) -> None:
    status = ended(controller_steps.auto_approve(created(), snapshot(rules(auto=True), startTime="2027-08-31T10:00:00Z"), MADE))
    assert (objection(permit(status), present) == "") == stands


@pytest.mark.parametrize(
    ("approvals", "automatic", "hours", "allowed"),
    [
        (rules(), False, 9000, True),
        (rules(), True, 24, True),
        (rules(), True, 25, False),
        (rules(maxStartDelay="7d"), True, 168, True),
        (rules(maxStartDelay="7d"), False, 169, False),
        (rules(maxStartDelay="0s"), False, 1, False),
    ],
)
def test_the_start_of_a_permit_is_limited(approvals: Manifest, automatic: bool, hours: int, allowed: bool) -> None:
    asked = {"startTime": at(hours=hours).isoformat()}
    check_start(approvals, asked | {"extends": "first"}, MADE, automatic=automatic)
    if allowed:
        check_start(approvals, asked, MADE, automatic=automatic)
    else:
        with pytest.raises(Refused, match="maxStartDelay"):
            check_start(approvals, asked, MADE, automatic=automatic)


def test_a_reviewer_cannot_move_the_start_beyond_the_limit() -> None:
    status, present = requested(snapshot(rules(maxStartDelay="2h"))), spec(maxStartDelay="7d")
    with pytest.raises(Refused, match="2026-08-31T12:00:00Z"):
        approve(status, SUE, present, startTime="2026-08-31T12:01:00Z")
    assert approve(status, SUE, present, startTime="2026-08-31T12:00:00Z")["phase"] == "Approved"


@pytest.mark.parametrize(
    ("approvals", "changes", "hours", "refusal"),
    [
        (rules(autoIf=AT_NIGHT, required=2), {}, 12, ""),
        (rules(autoIf=AT_NIGHT), {"startTime": "2026-08-31T23:00:00Z"}, 12, ""),
        (rules(autoIf=AT_NIGHT), {"startTime": "2026-09-01T10:00:00Z"}, 12, "at the start.*autoIf is false"),
        (rules(auto=True, conditions=[AT_NIGHT]), {"startTime": "2026-09-01T10:00:00Z"}, 12, "at the start"),
        (rules(autoIf=AT_NIGHT), {}, 1, "autoIf is false"),
        (rules(autoIf="request.spec.params.x"), {}, 0, "evaluate autoIf"),
        (rules(autoIf="true", conditions=["'security' in reviewer.groups"]), {}, 0, ""),
        (rules(autoIf="true", conditions=["!grants.allow('get', '', 'secrets')"]), {"grants": [SECRETS]}, 0, "conditions"),
        (rules(autoIf="true", conditions=[AT_NIGHT]), {}, 0, "conditions"),
        (rules(autoIf="true"), {"startTime": "2026-09-02T10:00:00Z"}, 0, "maxStartDelay"),
        (rules(auto=True, conditions=["now - timestamp(request.metadata.creationTimestamp) < duration('1m')"]), {}, 0, ""),
        (rules(auto=True, maxStartDelay="0s"), {}, 1, ""),
        (rules(auto=True), {}, 25, "too old"),
        (rules(), {}, 0, "does not approve automatically"),
    ],
)
def test_a_template_approves_automatically(approvals: Manifest, changes: Manifest, hours: int, refusal: str) -> None:
    rendered = snapshot(approvals, **changes)
    if refusal:
        with pytest.raises(Refused, match=refusal):
            check_automatic(permit(rendered.into(created())), at(hours=hours))
    else:
        check_automatic(permit(rendered.into(created())), at(hours=hours))
        recheck(permit(ended(controller_steps.auto_approve(created(), rendered, at(hours=hours)))))


@pytest.mark.parametrize(("text", "says"), [("1", "boolean"), ("'a' in reviewer.groups", "reviewer"), ("x(", "does not compile")])
def test_an_invalid_auto_if_names_the_field(text: str, says: str) -> None:
    """No reviewer exists when `autoIf` is evaluated."""
    with pytest.raises(Exception, match=f"autoIf .*{says}"):
        check_conditions((), text)


@pytest.mark.parametrize(("hours", "stands"), [(13, True), (23, False)])
def test_an_automatic_approval_must_hold_at_a_delayed_start(hours: int, stands: bool) -> None:
    status = ended(controller_steps.auto_approve(created(), snapshot(rules(autoIf=AT_NIGHT)), at(hours=12)))
    assert (start_objection(permit(status), spec(autoIf=AT_NIGHT), at(hours=hours)) == "") == stands
