"""The action that is due in each phase, just before and exactly at each deadline."""

from datetime import datetime, timedelta
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.timestamps import LATEST, format_time, parse_time
from copyhold.policy.permits.lifecycle.controller_steps import expire, fail
from copyhold.policy.permits.status.schedule import Action, Due, due, kept_until, needs_revocation, seconds_left, standby_delay
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.upgrade.permits import is_kept_denial
from tests.policy.permits.build import MADE, NOW, TOM, active, approved, at, begun, in_phase, permit, requested, rules, snapshot

SECOND = timedelta(seconds=1)
ITEM = {"kind": "ConfigMap", "name": "a"}


def at_noon(approvals: Manifest | None = None) -> Snapshot:
    """A maintenance window that starts two hours after the creation."""
    return snapshot(approvals, startTime="2026-08-31T12:00:00Z")


def gone(status: Manifest) -> Manifest:
    """The status without any recorded target."""
    return status | {"processedItems": []}


def ended(of: Snapshot | None = None) -> Manifest:
    """An expired permit that still has a target."""
    return expire(active(of), "ExpiredBySystem", at(35))[0]


def twice() -> Manifest:
    """Approved by two, an hour apart."""
    status = approved(snapshot(BRIEF), when=at(50))
    first = status["review"]["approvals"][0]
    second = first | {"reviewer": TOM, "time": format_time(at(100))}
    return status | {"review": {"verdict": "Approved", "approvals": [first, second]}}


def row(status: Manifest, now: datetime, action: Action, until: datetime | None = None, reason: str = "", *, id: str) -> Any:
    """A table row: the due action, and the time of the next reconcile."""
    return pytest.param(status, now, Due(action, until, reason), id=id)


FOREVER = snapshot(duration=None, maxDuration=None)
FOLLOW_UP = snapshot(startTime="2026-08-31T12:00:00Z", extends="earlier")
LIMITED = rules(deadline="1h")
UNAPPROVABLE = fail(in_phase(Phase.CREATED), "NotApprovable", "no", NOW, snapshot(LIMITED))[0]
BRIEF = rules(validFor="1h")

ROWS = [
    row({}, NOW, Action.CREATE, id="new"),
    row(in_phase(Phase.CREATED), NOW, Action.PREPARE, id="created"),
    row(requested(), NOW, Action.AWAIT_REVIEW, id="requested, no deadline"),
    row(requested(snapshot(LIMITED)), at(60) - SECOND, Action.AWAIT_REVIEW, at(60), id="requested, before the deadline"),
    row(requested(snapshot(LIMITED)), at(60), Action.EXPIRE, None, "DeadlineExceeded", id="requested, at the deadline"),
    row(
        requested(snapshot(LIMITED)) | {"phase": "Pending"},
        at(60),
        Action.EXPIRE,
        None,
        "DeadlineExceeded",
        id="pending, at the deadline",
    ),
    row(approved(), NOW, Action.ACTIVATE, at(5, hours=24), id="approved"),
    row(approved(snapshot(BRIEF)), at(65) - SECOND, Action.ACTIVATE, at(65), id="approved, still valid"),
    row(approved(snapshot(BRIEF)), at(65), Action.EXPIRE, None, "ApprovalLapsed", id="approved, too old"),
    row(twice(), at(110) - SECOND, Action.ACTIVATE, at(110), id="approved twice, both still valid"),
    row(twice(), at(110), Action.EXPIRE, None, "ApprovalLapsed", id="approved twice, the first too old"),
    row(approved(at_noon()), at(120) - SECOND, Action.AWAIT_START, at(120), id="before the start"),
    row(approved(at_noon()), at(120), Action.ACTIVATE, at(120, hours=24), id="at the start"),
    row(approved(at_noon(BRIEF)), at(120), Action.ACTIVATE, at(180), id="validity counts from the start"),
    row(approved(at_noon(BRIEF)), at(180), Action.EXPIRE, None, "ApprovalLapsed", id="too long after the start"),
    row(
        approved(at_noon(BRIEF), when=at(150)),
        at(209),
        Action.ACTIVATE,
        at(210),
        id="approved after the start: validity counts from the approval",
    ),
    row(
        approved() | {"review": {"verdict": "Approved"}},
        NOW,
        Action.EXPIRE,
        None,
        "ApprovalLapsed",
        id="approved without a reviewer",
    ),
    row(begun(), at(35) - SECOND, Action.ACTIVATE, at(35), id="begun"),
    row(begun(), at(35), Action.EXPIRE, None, "ExpiredBySystem", id="activation started, duration is over"),
    row(
        begun(snapshot(BRIEF, duration="8h")),
        at(120),
        Action.ACTIVATE,
        at(485),
        id="activation started before the approval lapsed",
    ),
    row(begun(FOREVER), at(hours=999), Action.ACTIVATE, id="activation started, no end"),
    row(active(), at(35) - SECOND, Action.KEEP, at(35), id="active"),
    row(active(), at(35), Action.EXPIRE, None, "ExpiredBySystem", id="active, at its end"),
    row(active(FOREVER), at(hours=9999), Action.KEEP, id="active, without end"),
    row(active() | {"active": {"until": "soon"}}, NOW, Action.EXPIRE, None, "ExpiredBySystem", id="invalid end time"),
    row(in_phase(Phase.RETRYING), NOW, Action.RETRY, id="retrying"),
    row(in_phase(Phase.FAILED, snapshot(LIMITED)), at(60), Action.TAKE_BACK, id="failed"),
    row(UNAPPROVABLE, NOW, Action.TAKE_BACK, at(60), id="not approvable"),
    row(UNAPPROVABLE, at(60), Action.EXPIRE, None, "DeadlineExceeded", id="not approvable, at the deadline"),
    row(in_phase(Phase.DENIED), NOW, Action.RETAIN, at(5, hours=24 * 30), id="denied, kept"),
    row(in_phase(Phase.DENIED), at(5, hours=24 * 30), Action.DELETE, id="denied, kept long enough"),
    row(in_phase(Phase.DENIED, snapshot(keepFor=None)), NOW, Action.RETAIN, at(5, hours=24), id="denied, without keepFor"),
    row(in_phase(Phase.DENIED, snapshot(keepFor=None)), at(5, hours=24), Action.DELETE, id="denied a day ago"),
    row(approved(FOLLOW_UP), at(115) - SECOND, Action.AWAIT_START, at(115), id="a follow-up, before the overlap"),
    row(approved(FOLLOW_UP), at(115), Action.ACTIVATE, at(120, hours=24), id="a follow-up, five minutes before its start"),
    row(ended(), at(35), Action.TAKE_BACK, id="expired, targets not deleted yet"),
    row(gone(ended()) | {"records": {"count": 3}}, at(35), Action.TAKE_BACK, id="expired, inventory in TargetRecords"),
    row(gone(ended()), at(36), Action.RETAIN, at(35, hours=24 * 30), id="expired, kept"),
    row(gone(ended()), at(35, hours=24 * 30), Action.DELETE, id="expired, kept long enough"),
    row(gone(ended(snapshot(keepFor=None))), at(35), Action.DELETE, id="expired, not kept"),
    row(in_phase(Phase.RETRYING) | {"processedItems": [ITEM]}, NOW, Action.TAKE_BACK, id="retrying, with remaining targets"),
    row(requested() | {"records": {"count": 1}}, NOW, Action.TAKE_BACK, id="requested, with remaining targets"),
]


@pytest.mark.parametrize(("status", "now", "expected"), ROWS)
def test_each_phase_has_the_expected_action_at_each_time(status: Manifest, now: datetime, expected: Due) -> None:
    assert due(permit(status), now) == expected


def test_every_phase_and_every_action_is_in_the_table() -> None:
    assert {each.values[0].get("phase") for each in ROWS} == {None, *Phase}
    assert {each.values[2].action for each in ROWS} == set(Action)


@pytest.mark.parametrize(
    ("status", "terminating", "action"),
    [
        pytest.param({}, False, Action.DELETE, id="never reconciled"),
        pytest.param(requested(), False, Action.EXPIRE, id="requested: the withdrawal is recorded"),
        pytest.param(active(), False, Action.EXPIRE, id="active: the expiry is recorded"),
        pytest.param(active() | {"phase": "Expired"}, False, Action.TAKE_BACK, id="expired: the targets are deleted"),
        pytest.param(gone(active() | {"phase": "Expired"}), False, Action.RETAIN, id="revoked: retained as a record"),
        pytest.param(gone(active() | {"phase": "Expired"}), True, Action.DELETE, id="not retained in a terminating namespace"),
        pytest.param(active(), True, Action.EXPIRE, id="revoked first in a terminating namespace"),
    ],
)
def test_terminating_permit_revokes_its_targets_first(status: Manifest, terminating: bool, action: Action) -> None:
    going = permit(status, deletionTimestamp="2026-08-31T10:10:00Z")
    assert due(going, at(10), namespace_terminating=terminating).action == action


@given(
    phase=st.sampled_from(Phase),
    until=st.datetimes(MADE.replace(tzinfo=None), datetime(9999, 12, 31)).map(lambda time: time.replace(tzinfo=MADE.tzinfo)),
    seconds=st.floats(-1e6, 1e9),
)
def test_nothing_is_granted_or_kept_from_the_end_time_on(phase: Phase, until: datetime, seconds: float) -> None:
    try:
        now = until + timedelta(seconds=seconds)
    except OverflowError:
        now = LATEST
    status = in_phase(phase) | {"active": {"from": format_time(MADE), "until": format_time(until)}}
    found = due(permit(status), now)
    if found.action in (Action.KEEP, Action.ACTIVATE):
        assert now < parse_time(format_time(until)) == found.at


@given(status=st.sampled_from([each.values[0] for each in ROWS]), minutes=st.floats(0, 1e5), more=st.floats(0, 1e5))
def test_action_is_unchanged_until_the_returned_time(status: Manifest, minutes: float, more: float) -> None:
    now = at(minutes)
    first = due(permit(status), now)
    later = now + timedelta(minutes=more)
    if first.at is None or later < first.at:
        assert due(permit(status), later) == first
    else:
        assert due(permit(status), later) != first


@pytest.mark.parametrize(
    ("status", "now", "pressing"),
    [
        pytest.param({}, NOW, False, id="new"),
        pytest.param(active() | {"processedItems": [ITEM]}, at(35) - SECOND, False, id="before its end"),
        pytest.param(active() | {"processedItems": [ITEM]}, at(600), True, id="after its end"),
        pytest.param(gone(active()), at(600), False, id="after its end, and revoked"),
        pytest.param(ended() | {"processedItems": [ITEM]}, NOW, True, id="ended early"),
        pytest.param(ended() | {"records": {"count": 3}}, NOW, True, id="ended, with TargetRecords"),
        pytest.param(in_phase(Phase.FAILED) | {"processedItems": [ITEM]}, NOW, True, id="failed half way"),
        pytest.param({"phase": "Active", "active": {"until": "x"}, "processedItems": [ITEM]}, NOW, True, id="unreadable"),
    ],
)
def test_overdue_access_has_priority(status: Manifest, now: datetime, pressing: bool) -> None:
    assert needs_revocation(permit(status), now) is pressing


def test_access_of_a_terminating_permit_has_priority() -> None:
    deleted = permit(active() | {"processedItems": [ITEM]})
    deleted["metadata"] = deleted["metadata"] | {"deletionTimestamp": "2026-08-31T10:00:00Z"}
    assert needs_revocation(deleted, NOW)


@pytest.mark.parametrize(
    ("until", "seconds"), [(format_time(NOW + timedelta(minutes=1)), 60.0), (format_time(NOW), None), ("", None), ("soon", None)]
)
def test_a_standby_replica_waits_for_the_end(until: str, seconds: float | None) -> None:
    assert seconds_left({"status": {"active": {"until": until}}}, NOW) == seconds


def test_a_standby_replica_retries_quickly_at_first_and_then_once_a_minute() -> None:
    """A permit whose target cannot be deleted may be overdue for days."""
    assert [standby_delay(attempts) for attempts in (0, 1, 2, 3, 7, 10_000)] == [1.5, 1.0, 2.0, 4.0, 60.0, 60.0]


def denial(message: str = "request was denied by sue", **status: Any) -> Manifest:
    """The status of a denial as release 0.1.0 wrote it."""
    return {"phase": "Denied", "conditions": [{"type": "Ready", "status": "False", "message": message}]} | status


@pytest.mark.parametrize(
    ("found", "old"),
    [
        (permit(denial()), True),
        (permit(denial("denied by sue")), False),
        (permit(denial(conditions=[])), False),
        (permit(denial(phase="Expired")), False),
        (permit(denial(keepUntil=format_time(NOW))), False),
        (permit(denial()) | {"spec": {"requester": {"seal": {"time": format_time(MADE)}}}}, False),
        (permit(denial()) | {"spec": {}}, False),
    ],
)
def test_a_denial_of_the_first_release_is_recognised_by_its_message_and_its_signature(found: Manifest, old: bool) -> None:
    assert is_kept_denial(found) is old


def test_a_denial_of_the_first_release_is_kept_without_targets_until_a_user_deletes_it() -> None:
    assert due(permit(denial()), at(hours=9999)) == Due(Action.RETAIN)
    assert due(permit(denial(processedItems=[ITEM])), NOW) == Due(Action.TAKE_BACK)
    assert due(permit(denial(), deletionTimestamp=format_time(NOW)), NOW) == Due(Action.DELETE)


@pytest.mark.parametrize(
    ("phase", "reason"), [(Phase.CREATED, "Withdrawn"), (Phase.REQUESTED, "Withdrawn"), (Phase.ACTIVE, "Deleted")]
)
def test_a_deletion_before_the_decision_counts_as_a_withdrawal(phase: Phase, reason: str) -> None:
    assert due(permit(in_phase(phase), deletionTimestamp=format_time(NOW)), NOW) == Due(Action.EXPIRE, None, reason)


def test_the_default_retention_counts_from_the_denial_and_does_not_delay_a_deletion() -> None:
    status = denial("denied", request={}, transitions=[{"timestamp": format_time(at(minute))} for minute in range(3)])
    assert kept_until(status) == at(2, hours=24)
    assert due(permit(status, deletionTimestamp=format_time(NOW)), NOW) == Due(Action.DELETE)


def test_access_has_priority_exactly_at_its_end() -> None:
    assert needs_revocation(permit(active() | {"processedItems": [ITEM]}), at(35))


@pytest.mark.parametrize(("minute", "reason"), [(34, "Deleted"), (35, "ExpiredBySystem"), (36, "ExpiredBySystem")])
def test_the_earlier_of_the_end_and_the_deletion_is_recorded_after_an_outage(minute: int, reason: str) -> None:
    assert due(permit(active(), deletionTimestamp=format_time(at(minute))), at(60)) == Due(Action.EXPIRE, None, reason)
