"""Reviews: eligible reviewers, the reviewed digest, adjustments, and reasons for refusal."""

from typing import Any

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import ALICE, BOT, NOW, SECRETS, SUE, TOM, at, permit, refusal, requested, rules, snapshot, wish

# A review.


def test_an_approval_records_the_authenticated_user_and_not_the_one_that_is_sent() -> None:
    status = requested()
    forged = wish(status, "Approved", message="fine", reviewer=TOM, verdict="Approved", approvals=[{"reviewer": TOM}])
    result = apply_request(permit(status), forged, SUE, NOW)
    digest = status["request"]["digest"]
    assert result.status["review"] == {
        "verdict": "Approved",
        "reviewer": SUE,
        "message": "fine",
        "digest": digest,
        "approvals": [{"reviewer": SUE, "time": "2026-08-31T10:05:00Z", "digest": digest, "message": "fine"}],
    }
    assert (result.status["phase"], result.warning) == ("Approved", "")


def test_a_denial_ends_the_review_and_keeps_the_approvals_on_record() -> None:
    first = apply_request(permit(requested(snapshot(rules(required=2)))), {"phase": "Approved"}, SUE, NOW).status
    result = apply_request(permit(first), wish(first, "Denied", message="no"), TOM, NOW)
    review = result.status["review"]
    assert (review["verdict"], review["reviewer"], review["message"]) == ("Denied", TOM, "no")
    assert [each["reviewer"] for each in review["approvals"]] == [SUE]


def test_quorum_needs_distinct_reviewers() -> None:
    status = requested(snapshot(rules(required=2)))
    first = apply_request(permit(status), wish(status, "Approved", message="one"), SUE, NOW)
    assert first.step is not None
    assert (first.status["phase"], first.step.type, first.step.reason) == ("Requested", Phase.REQUESTED, "ApprovalRecorded")
    assert (first.warning, first.step.message) == ("1 of 2 approvals", "1 of 2 approvals: one")
    second = apply_request(permit(first.status), wish(first.status, "Approved"), TOM, at(6))
    assert second.step is not None
    assert (second.status["phase"], second.step.reason, second.warning) == ("Approved", "ApprovedByUser", "")
    assert [each["reviewer"]["name"] for each in second.status["review"]["approvals"]] == ["sue", "tom"]
    assert "message" not in second.status["review"], "tom's review must not keep the message of sue's review"


@pytest.mark.parametrize(
    "again",
    [SUE, SUE | {"groups": ["dev", "ops"]}, SUE | {"uid": "u-other"}, SUE | {"name": "sue@example.org"}],
    ids=["the same", "other groups", "the name", "the UID"],
)
def test_one_reviewer_counts_once(again: Manifest) -> None:
    status = apply_request(permit(requested(snapshot(rules(required=2)))), {"phase": "Approved"}, SUE, NOW).status
    refused = refusal(status, {"phase": "Approved"}, again)
    assert (refused.code, "approved already" in refused.message) == (409, True)


def test_expired_approval_does_not_count_for_the_quorum() -> None:
    status = apply_request(
        permit(requested(snapshot(rules(required=2, validFor="1h")))), {"phase": "Approved"}, SUE, at(0)
    ).status
    late = apply_request(permit(status), wish(status, "Approved"), TOM, at(60))
    assert late.warning.startswith("1 of 2 approvals (earlier approvals do not count, because they are too old")
    again = apply_request(permit(late.status), wish(late.status, "Approved"), SUE, at(61))
    assert again.status["phase"] == "Approved"


# The reviewed digest.


def test_an_approval_of_an_older_digest_is_refused() -> None:
    older, status = requested(), requested(snapshot(duration="1h"))
    refused = refusal(status, wish(status, "Approved", digest=older["request"]["digest"]))
    assert refused.code == 409
    assert refused.message.startswith("the permit has changed since your review: status.review.digest")


def test_require_digest_refuses_an_approval_without_a_digest() -> None:
    status = requested(snapshot(rules(requireDigest=True, required=2)))
    assert refusal(status, wish(status, "Approved")).message.startswith("status.review.digest: Required value")
    named = apply_request(permit(status), wish(status, "Approved", digest=status["request"]["digest"]), SUE, NOW).status
    assert refusal(named, wish(named, "Approved"), TOM).message.startswith("status.review.digest: Required value")


def test_submitted_digest_is_the_one_before_the_adjustments() -> None:
    """A client cannot compute the digest after the adjustments."""
    status = requested()
    wanted = wish(status, "Approved", digest=status["request"]["digest"]) | {"request": {"duration": "10m"}}
    result = apply_request(permit(status), wanted, SUE, NOW).status
    assert result["request"]["digest"] != status["request"]["digest"]
    assert result["review"]["approvals"][0]["digest"] == result["request"]["digest"] == result["review"]["digest"]


def test_snapshot_that_does_not_match_its_digest_is_not_approved() -> None:
    status = requested()
    request = status["request"] | {"resources": []}
    refused = refusal(status | {"request": request}, wish(status | {"request": request}, "Approved"))
    assert (refused.code, "status.request does not match its digest" in refused.message) == (409, True)


# Adjustments.


@pytest.mark.parametrize(
    ("field", "value", "stored"),
    [
        ("duration", "8h", "8h"),
        ("duration", "1m", "1m"),
        ("keepFor", "5w", "5w"),
        ("keepFor", "720h", "720h"),
        ("startTime", "2026-08-31T12:00:00Z", "2026-08-31T12:00:00Z"),
        ("startTime", "2026-08-31T14:00:00+02:00", "2026-08-31T12:00:00Z"),
    ],
)
def test_approver_may_adjust_duration_retention_and_start(field: str, value: str, stored: str) -> None:
    status = requested()
    result = apply_request(permit(status), {"phase": "Approved", "request": {field: value, "resources": []}}, SUE, NOW).status
    expected = status["request"] | {field: stored, "digest": result["request"]["digest"]}
    assert result["request"] == expected
    assert {field: result[field] for field in ("preview", "grants", "roles")} == {
        field: status[field] for field in ("preview", "grants", "roles")
    }
    assert result["request"]["digest"] != status["request"]["digest"]


@pytest.mark.parametrize(
    ("field", "value", "message"),
    [
        ("duration", "8h1s", "status.request.duration: 8h1s is not within the template's maxDuration: set at most 8h"),
        ("duration", "0s", "status.request.duration: 0s is not within"),
        ("duration", "soon", "status.request.duration: must be a duration such as"),
        ("duration", "9" * 65, "status.request.duration: Too long"),
        ("duration", 30, "status.request.duration: Invalid value: must be a string"),
        ("keepFor", "-1h", "status.request.keepFor: must be a duration"),
        ("startTime", "2026-08-31T10:05:00Z", "status.request.startTime: must be in the future"),
        ("startTime", "tomorrow", "status.request.startTime: must be a time with its zone"),
        ("startTime", "2026-08-31T12:00:00", "status.request.startTime: must be a time with its zone"),
    ],
)
def test_invalid_adjustment_is_refused_with_the_field(field: str, value: Any, message: str) -> None:
    refused = refusal(requested(), {"phase": "Approved", "request": {field: value}})
    assert (refused.code, refused.message.removeprefix("request properties are invalid: ")[: len(message)]) == (422, message)


def test_an_adjustment_clears_the_approvals_before_it() -> None:
    status = apply_request(permit(requested(snapshot(rules(required=2)))), {"phase": "Approved"}, SUE, NOW).status
    shorter = apply_request(permit(status), wish(status, "Approved") | {"request": {"duration": "5m"}}, TOM, NOW)
    assert [each["reviewer"]["name"] for each in shorter.status["review"]["approvals"]] == ["tom"]
    assert (shorter.status["phase"], shorter.warning.startswith("1 of 2 approvals (earlier")) == ("Requested", True)
    own = apply_request(permit(status), wish(status, "Approved") | {"request": {"duration": "5m"}}, SUE, NOW)
    assert [each["reviewer"]["name"] for each in own.status["review"]["approvals"]] == ["sue"]
    last = apply_request(permit(shorter.status), wish(shorter.status, "Approved"), SUE, NOW)
    assert (last.status["phase"], last.status["request"]["duration"]) == ("Approved", "5m")


def test_omitted_or_null_adjustment_keeps_the_stored_value() -> None:
    status = requested()
    for request in ({}, None, {"duration": None, "keepFor": None, "startTime": None}):
        assert (
            apply_request(permit(status), {"phase": "Approved", "request": request}, SUE, NOW).status["request"]
            == status["request"]
        )


def test_stored_start_time_in_the_past_does_not_block_an_approval() -> None:
    """A merge patch includes the stored values, so only a changed value is an adjustment."""
    status = requested(snapshot(startTime="2026-08-31T10:01:00Z"))
    assert apply_request(permit(status), wish(status, "Approved"), SUE, NOW).status["request"] == status["request"]


@pytest.mark.parametrize("to", ["Denied", "Expired"])
def test_only_an_approval_can_adjust_the_request(to: str) -> None:
    status = requested()
    assert (
        apply_request(permit(status), {"phase": to, "request": {"duration": "1m"}}, SUE, NOW).status["request"]
        == status["request"]
    )


# Reasons for refusing an approval.


def test_requester_cannot_approve_unless_the_template_allows_it() -> None:
    status = requested()
    for oneself in (ALICE, ALICE | {"uid": "u-new"}, ALICE | {"name": "alice@example.org"}):
        refused = refusal(status, wish(status, "Approved"), oneself)
        assert (refused.code, "asked for this permit and cannot approve it" in refused.message) == (403, True)
    allowed = requested(snapshot(rules(selfApproval="Allow")))
    assert apply_request(permit(allowed), wish(allowed, "Approved"), ALICE, NOW).status["phase"] == "Approved"


def test_unlisted_service_account_cannot_approve() -> None:
    for approvals in (rules(), rules(approvers=[{"kind": "Group", "name": "sre"}, {"kind": "User", "name": BOT["name"]}])):
        status = requested(snapshot(approvals))
        assert refusal(status, wish(status, "Approved"), BOT).code == 403


def test_a_late_approval_does_not_revive_a_request() -> None:
    status = requested(snapshot(rules(deadline="1h")))
    refused = refusal(status, wish(status, "Approved"), now=at(60))
    assert (refused.code, "its approvals.deadline was 2026-08-31T11:00:00Z" in refused.message) == (409, True)
    assert apply_request(permit(status), wish(status, "Approved"), SUE, at(59.9)).status["phase"] == "Approved"


def test_permit_that_is_not_ready_is_not_approved() -> None:
    status = requested()
    status = status | {"conditions": [{"type": "Ready", "status": "False", "reason": "TrailBroken", "message": "link 2"}]}
    refused = refusal(status, wish(status, "Approved"))
    assert refused.message == "cannot approve ResourcePermit: rendered resources are not ready: link 2"
    assert refusal(status | {"conditions": []}, wish(status, "Approved")).code == 409


def test_conditions_see_the_reviewer_the_grants_and_the_adjustments() -> None:
    conditions = [
        "!grants.allow('get', '', 'secrets') && reviewer.name != requester.name && request.status.request.duration == '5m'"
    ]
    status = requested(snapshot(rules(conditions=conditions)))
    shorter = {"phase": "Approved", "request": {"duration": "5m"}}
    assert apply_request(permit(status), shorter, SUE, NOW).status["phase"] == "Approved"
    none = "approval conditions not satisfied for template pod-reader: none of the approval conditions were met"
    assert (refusal(status, wish(status, "Approved")).code, refusal(status, wish(status, "Approved")).message) == (403, none)
    secrets = requested(snapshot(rules(conditions=conditions), grants=[SECRETS]))
    assert refusal(secrets, shorter).message == none


def test_a_permit_without_a_requester_is_not_approved() -> None:
    """The permit has bypassed admission, so the reviewer could be its requester."""
    status = requested()
    bare = permit(status)
    bare["spec"].pop("requester")
    with pytest.raises(Refused, match=r"spec\.requester is missing"):
        apply_request(bare, wish(status, "Approved"), SUE, NOW)
