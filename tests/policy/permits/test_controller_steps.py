"""The controller's steps for a permit in every phase, and the resulting status."""

from collections.abc import Callable
from datetime import datetime
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import LATEST, parse_time
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.status.actors import SYSTEM
from copyhold.policy.permits.status.conditions import READY_BY_PHASE
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.transition import Transition
from tests.policy.permits.build import (
    ALICE,
    NOW,
    SECRETS,
    active,
    approved,
    at,
    begun,
    created,
    ended,
    in_phase,
    permit,
    requested,
    rules,
    snapshot,
)

PHASES: tuple[Phase | None, ...] = (None, *Phase)
CHANGED = snapshot(grants=[SECRETS])

Stepped = tuple[Manifest, Transition]

STEPS: dict[str, tuple[Callable[[Manifest], Stepped], dict[Phase | None, Phase], str]] = {
    "created": (lambda s: controller_steps.create(permit(s), NOW), {None: Phase.CREATED}, "CreatedByUser"),
    "prepared": (lambda s: controller_steps.await_review(s, snapshot(), NOW), {Phase.CREATED: Phase.REQUESTED}, "PendingReview"),
    "auto_approved": (
        lambda s: controller_steps.auto_approve(s, snapshot(), NOW),
        {Phase.CREATED: Phase.APPROVED},
        "ApprovedBySystem",
    ),
    "failed": (
        lambda s: controller_steps.fail(s, "ResourceDryRunFailed", "no", NOW, snapshot()),
        {Phase.CREATED: Phase.FAILED, Phase.RETRYING: Phase.FAILED, Phase.APPROVED: Phase.FAILED},
        "ResourceDryRunFailed",
    ),
    "retried": (lambda s: controller_steps.retry(s, NOW), {Phase.RETRYING: Phase.APPROVED}, "RetrySucceeded"),
    "begun": (lambda s: controller_steps.begin(s, NOW), {Phase.APPROVED: Phase.APPROVED}, "ActivationBegun"),
    "activated": (
        lambda s: controller_steps.activate(s | {"active": {"from": "2026-08-31T10:05:00Z"}}, NOW),
        {Phase.APPROVED: Phase.ACTIVE},
        "ActivatedBySystem",
    ),
    "sent_back": (
        lambda s: controller_steps.send_back(s, "GrantsChanged", "more", CHANGED, NOW),
        {Phase.APPROVED: Phase.REQUESTED},
        "GrantsChanged",
    ),
    "expired": (
        lambda s: controller_steps.expire(s, "ExpiredBySystem", NOW),
        {phase: Phase.EXPIRED for phase in PHASES if phase != Phase.EXPIRED},
        "ExpiredBySystem",
    ),
}


@pytest.mark.parametrize("phase", PHASES, ids=str)
@pytest.mark.parametrize("name", STEPS)
def test_every_step_is_allowed_only_from_its_phases(name: str, phase: Phase | None) -> None:
    take, leads, reason = STEPS[name]
    if phase not in leads:
        with pytest.raises(ValueError, match=r"."):
            take(in_phase(phase))
        return
    status, step = take(in_phase(phase))
    assert (status["phase"], step.type, step.reason) == (leads[phase], leads[phase], reason)
    assert step.actor == (ALICE if name == "created" else SYSTEM)
    assert status.get("transitions") == in_phase(phase).get("transitions"), "this step must not change the audit trail"


@pytest.mark.parametrize("phase", [phase for phase in PHASES if phase not in (None, Phase.FAILED, Phase.PENDING)], ids=str)
def test_every_phase_sets_its_own_ready_condition(phase: Phase) -> None:
    condition = ready_of(in_phase(phase))
    assert (condition["status"], condition["reason"], condition["message"]) == READY_BY_PHASE[phase]


def test_permit_that_cannot_be_prepared_stays_created_and_reports_why() -> None:
    status = controller_steps.block(created(), "TemplateRenderingFailed", "params.user: is undefined", at(9))
    assert (status["phase"], status["transitions"]) == ("Created", created()["transitions"])
    assert ready_of(status) == {
        "type": "Ready",
        "status": "False",
        "reason": "TemplateRenderingFailed",
        "message": "params.user: is undefined",
        "observedGeneration": 1,
        "lastTransitionTime": "2026-08-31T10:00:00Z",
    }
    with pytest.raises(ValueError, match="Requested"):
        controller_steps.block(requested(), "TemplateRenderingFailed", "", NOW)


def test_conditions_of_other_writers_are_kept() -> None:
    other = {"type": "Audited", "status": "True", "reason": "Seen", "message": "", "lastTransitionTime": "2026-08-31T10:00:00Z"}
    status = created()
    changed, _ = controller_steps.await_review(status | {"conditions": [other, *status["conditions"]]}, snapshot(), NOW)
    assert [each["type"] for each in changed["conditions"]] == ["Ready", "Audited"]


def test_a_long_message_is_cut() -> None:
    assert len(ready_of(controller_steps.block(created(), "TemplateRenderingFailed", "x" * 9000, NOW))["message"]) == 4096


def test_permit_that_bypassed_admission_has_no_requester() -> None:
    bare = permit()
    bare["spec"].pop("requester")
    with pytest.raises(Refused, match=r"spec\.requester"):
        controller_steps.create(bare, NOW)


def test_the_snapshot_is_stored_under_its_digest() -> None:
    status = requested()
    assert status["request"] == snapshot().request | {"digest": snapshot().digest}
    assert (status["preview"], status["grants"], status["roles"]) == (snapshot().preview, snapshot().grants, snapshot().roles)
    assert status["review"] == {"verdict": "Pending"}


def test_an_automatic_approval_is_recorded_like_any_other() -> None:
    status, step = controller_steps.auto_approve(created(), snapshot(rules(auto=True)), NOW)
    assert step.message == "Auto Approved"
    review = status["review"]
    assert (review["verdict"], review["reviewer"], review["message"]) == ("Approved", SYSTEM, "Auto Approved")
    assert [(each["reviewer"], each["digest"]) for each in review["approvals"]] == [(SYSTEM, status["request"]["digest"])]


# Failing and trying again.


@pytest.mark.e2e(but="preflight")
@pytest.mark.parametrize(
    ("status", "stage", "back"),
    [
        pytest.param(created(), "Preflight", "Requested", id="preflight"),
        pytest.param(approved(), "Activation", "Approved", id="activation"),
        pytest.param(begun(), "Activation", "Approved", id="activation already started"),
    ],
)
def test_failure_records_the_phase_after_a_retry(status: Manifest, stage: str, back: str) -> None:
    changed, step = controller_steps.fail(status, "ResourceApplyFailed", "no", NOW, snapshot())
    assert changed["failure"] == {"stage": stage, "retryPhase": back, "reason": "ResourceApplyFailed", "message": "no"}
    assert (step.reason, step.message, "active" in changed, "keepUntil" in changed) == ("ResourceApplyFailed", "no", False, False)
    condition = ready_of(changed)
    assert (condition["reason"], condition["message"]) == (
        "ResourceApplyFailed",
        "request failed and may be retried or expired: no; after a fix in the cluster, run `copyhold permit retry`; "
        "after a fix of the template, request a new permit",
    )


def test_automatic_approval_with_a_failed_dry_run_is_retried_to_approved() -> None:
    auto = snapshot(rules(auto=True))
    failed, _ = controller_steps.fail(created(), "ResourceDryRunFailed", "no", NOW, auto)
    assert failed["failure"]["retryPhase"] == "Approved"
    status, step = controller_steps.retry(failed | {"phase": "Retrying"}, at(9))
    assert (status["phase"], step.type, step.reason) == ("Approved", Phase.APPROVED, "RetrySucceeded")
    assert (status["review"]["reviewer"], "failure" in status) == (SYSTEM, False)


def test_retry_of_the_dry_run_leads_to_a_review_of_the_new_result() -> None:
    failed, _ = controller_steps.fail(created(), "ResourceDryRunFailed", "no", NOW, snapshot())
    status, _ = controller_steps.retry(failed | {"phase": "Retrying"}, at(9), CHANGED)
    assert (status["phase"], status["grants"], status["request"]["digest"]) == ("Requested", [SECRETS], CHANGED.digest)
    again, _ = controller_steps.fail(failed | {"phase": "Retrying"}, "ResourceDryRunFailed", "still no", at(9))
    assert (again["failure"]["stage"], again["failure"]["message"]) == ("Preflight", "still no")


def test_a_retry_of_the_activation_keeps_the_approvals() -> None:
    before = in_phase(Phase.RETRYING)
    status, _ = controller_steps.retry(before, at(9))
    assert (status["review"], status["request"]) == (before["review"], before["request"])


def test_permit_returned_to_review_needs_new_approvals() -> None:
    before = approved()
    status, step = controller_steps.send_back(before, "GrantsChanged", "secrets", CHANGED, NOW)
    assert (status["review"], status["request"]["digest"]) == ({"verdict": "Pending"}, CHANGED.digest)
    assert (step.reason, step.message, before["review"]["verdict"]) == ("GrantsChanged", "secrets", "Approved")


# Time.


@pytest.mark.parametrize(
    ("changes", "until", "kept"),
    [
        pytest.param({}, "2026-08-31T10:35:00Z", "2026-09-30T10:35:00Z", id="duration"),
        pytest.param({"duration": None}, "2026-08-31T18:05:00Z", "2026-09-30T18:05:00Z", id="no duration uses maxDuration"),
        pytest.param({"duration": "0s"}, "2026-08-31T18:05:00Z", "2026-09-30T18:05:00Z", id="a duration of 0 uses maxDuration"),
        pytest.param({"duration": "9h"}, "2026-08-31T18:05:00Z", "2026-09-30T18:05:00Z", id="longer than maxDuration"),
        pytest.param({"duration": None, "maxDuration": None}, None, None, id="no end"),
        pytest.param({"duration": "0s", "maxDuration": None}, None, None, id="a duration of 0 without maxDuration"),
        pytest.param({"keepFor": None}, "2026-08-31T10:35:00Z", None, id="no retention"),
        pytest.param({"duration": "500ms"}, "2026-08-31T10:05:00Z", "2026-09-30T10:05:00Z", id="less than a second"),
    ],
)
def test_end_time_is_stored_before_the_first_write(changes: dict[str, Any], until: str | None, kept: str | None) -> None:
    status, step = controller_steps.begin(approved(snapshot(**changes)), NOW.replace(microsecond=900_000))
    expected = {"from": "2026-08-31T10:05:00Z"} | ({"until": until} if until else {})
    assert (status["active"], status.get("keepUntil"), step.until) == (expected, kept, until or "")
    assert (status["phase"], step.type) == ("Approved", Phase.APPROVED)
    active_, last = controller_steps.activate(status, at(7))
    assert (active_["active"], last.until) == (expected, until or ""), (
        "the duration of the writes must not change the active period"
    )


def test_a_permit_begins_once_and_is_active_only_after_that() -> None:
    """After a crash in between, the controller continues with the end time that it has already stored."""
    with pytest.raises(ValueError, match="begun already"):
        controller_steps.begin(begun(), at(9))
    with pytest.raises(ValueError, match="has not begun"):
        controller_steps.activate(approved(), NOW)


@pytest.mark.parametrize(
    ("status", "kept"),
    [
        pytest.param(active(), "2026-09-30T10:35:00Z", id="from the end time"),
        pytest.param(
            active(snapshot(duration=None, maxDuration=None)), "2026-09-30T11:00:00Z", id="from now if there is no end time"
        ),
        pytest.param(requested(), "2026-09-30T11:00:00Z", id="from now if it was never active"),
        pytest.param(active(snapshot(keepFor=None)), None, id="no retention"),
        pytest.param(created(), None, id="no snapshot yet"),
    ],
)
def test_retention_counts_from_the_stored_end_time(status: Manifest, kept: str | None) -> None:
    changed, _ = controller_steps.expire(status, "ExpiredBySystem", at(60))
    assert changed.get("keepUntil") == kept
    assert {field: changed.get(field) for field in ("review", "request", "active")} == {
        field: status.get(field) for field in ("review", "request", "active")
    }


@given(
    duration=st.sampled_from(["1ns", "1.5s", "30m", "0", "1w", "15000w"]) | st.none(),
    longest=st.sampled_from(["2s", "8h", "1w"]),
    now=st.datetimes(NOW.replace(tzinfo=None), datetime(9999, 12, 31, 23)).map(lambda time: time.replace(tzinfo=NOW.tzinfo)),
)
def test_access_never_exceeds_the_maximum_of_the_template(duration: str | None, longest: str, now: datetime) -> None:
    status, step = controller_steps.begin(approved(snapshot(duration=duration, maxDuration=longest)), now)
    until, most = parse_time(status["active"]["until"]), {"2s": 2, "8h": 28_800, "1w": 604_800}[longest]
    assert (until - now).total_seconds() <= most
    assert until <= LATEST
    assert step.until == status["active"]["until"]


@given(st.lists(st.sampled_from(["begun", "activated", "failed", "expired", "retried"]), max_size=6))
def test_the_snapshot_changes_only_with_a_render(names: list[str]) -> None:
    status = approved()
    snapshot_ = {field: status[field] for field in ("request", "preview", "grants", "roles")}
    takes: dict[str, Callable[[Manifest], Stepped]] = {
        "begun": lambda s: controller_steps.begin(s, NOW),
        "activated": lambda s: controller_steps.activate(s, NOW),
        "failed": lambda s: controller_steps.fail(s, "ResourceApplyFailed", "no", NOW),
        "expired": lambda s: controller_steps.expire(s, "ExpiredBySystem", NOW),
        "retried": lambda s: controller_steps.retry(s | {"phase": "Retrying"}, NOW),
    }
    for name in names:
        try:
            status = ended(takes[name](status))
        except ValueError, KeyError:
            continue
        assert {field: status[field] for field in snapshot_} == snapshot_
