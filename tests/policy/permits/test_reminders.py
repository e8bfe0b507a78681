"""When a reminder is due, and its content."""

from datetime import timedelta
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.notifications.formats import Format
from copyhold.policy.permits.notifications.notification import Notification
from copyhold.policy.permits.notifications.reminders import Reminder, continued_by, due_reminder
from copyhold.policy.permits.notifications.subscription import parse_subscription
from copyhold.policy.permits.status.conditions import with_ready
from tests.manager.permits.lifecycle import BOB, START, Life
from tests.support.permit.chat import expire, notification, send_back, text

END = "2026-03-01T12:30:04Z"


def due(permit: Manifest, minutes: float, *others: Manifest, **values: str) -> Reminder | None:
    """The reminder of a chat, some minutes after the request."""
    subscription = parse_subscription({"remindAfter": "10m", "warnBefore": "5m"} | values, Format.SLACK)
    return due_reminder(permit, others, subscription, START + timedelta(minutes=minutes))


def not_ready(life: Life, reason: str) -> Manifest:
    """The permit with Ready=False."""
    return life.permit | {"status": with_ready(life.status, life.now, "False", reason, "the cause")}


def with_request(life: Life, **fields: Any) -> Manifest:
    """The permit with other fields in its snapshot."""
    return life.permit | {"status": life.status | {"request": life.status["request"] | fields}}


def follow_up(life: Life, namespace: str = "solar", **fields: str) -> Manifest:
    """The permit as the follow-up `next` of `Life().active()`."""
    permit = with_request(life, **{"extends": "inc-1042", "startTime": END} | fields)
    return permit | {"metadata": permit["metadata"] | {"name": "next", "namespace": namespace}}


def deleted(permit: Manifest) -> Manifest:
    """The permit while it is being deleted."""
    return permit | {"metadata": permit["metadata"] | {"deletionTimestamp": END}}


CASES = {
    "new": (Life().permit, 11, None),
    "early": (Life().requested().permit, 9, None),
    "unanswered": (Life().requested().permit, 11, "reminder"),
    "part of a quorum": (Life().requested().ask("Approved", BOB).permit, 11, "reminder"),
    "approved": (Life().approved().permit, 11, None),
    "denied": (Life().requested().ask("Denied", BOB).permit, 11, None),
    "withdrawn": (deleted(Life().requested().permit), 11, None),
    "after the deadline": (with_request(Life().requested(), approvals={"deadline": "11m"}), 11, None),
    "not approvable": (not_ready(Life().requested(), "NotApprovable"), 11, "blocked"),
    "not rendered": (not_ready(Life().created(), "TemplateRenderingFailed"), 2, "blocked"),
    "not rendered for a moment": (not_ready(Life().created(), "TemplateRenderingFailed"), 0.5, None),
    "being prepared": (Life().created().permit, 11, None),
    "failed": (Life().failed().permit, 11, None),
    "unverified": (not_ready(Life().active(), "TrailBroken"), 26, None),
    "active": (Life().active().permit, 25, None),
    "ending": (Life().active().permit, 26, "expiring"),
    "ending with drift": (not_ready(Life().active(), "Conflict"), 26, "expiring"),
    "overdue": (Life().active().permit, 31, None),
    "ended": (Life().active().ask("Expired", BOB).permit, 26, None),
    "endless": (Life().active(duration=None).permit, 26, None),
    "shorter than the warning": (Life().active(duration="5m").permit, 1, None),
}


@pytest.mark.parametrize("name", CASES)
def test_reminder_is_due_only_while_it_applies(name: str) -> None:
    permit, minutes, event = CASES[name]
    found = due(permit, minutes)
    assert (found and found.event) == event
    assert due(permit, minutes, namespaces="shop") is None
    assert due(permit, minutes, events="denied", remindAfter="", warnBefore="") is None


@pytest.mark.parametrize(
    ("other", "continues"),
    [
        (follow_up(Life().approved()), True),
        (follow_up(Life().active()), True),
        (follow_up(Life().requested()), False),
        (follow_up(Life().failed()), False),
        (follow_up(Life().approved(), "shop"), False),
        (follow_up(Life().approved(), extends="other"), False),
        (follow_up(Life().approved(), startTime="2026-03-01T11:00:00Z"), False),
        (deleted(follow_up(Life().approved())), False),
    ],
)
def test_an_approved_follow_up_replaces_the_warning(other: Manifest, continues: bool) -> None:
    assert (due(Life().active().permit, 26, other) is None) == continues


@pytest.mark.parametrize(
    ("minutes", "life", "name"), [(31, Life().approved(), "next"), (9, Life().approved(), None), (27, Life().active(), "next")]
)
def test_message_about_the_end_names_a_follow_up_that_continues_the_access(minutes: int, life: Life, name: str | None) -> None:
    ended = Life().active()
    ended.now = START + timedelta(minutes=minutes)
    found = continued_by(expire(ended, "ExpiredBySystem").permit, [follow_up(life)], ended.now)
    assert found == name
    assert ("The follow-up `next` continues the access." in text(notification(ended, followUp=found))) == bool(name)


def message(permit: Manifest, minutes: float) -> Notification:
    """The notification that is due."""
    reminder = due(permit, minutes)
    assert reminder is not None
    return reminder.notification(permit).in_cluster("prod")


def test_each_review_has_one_reminder_with_an_id_of_its_own() -> None:
    life = Life().requested()
    first, later = message(life.permit, 11), message(life.ask("Approved", BOB).permit, 50)
    assert (
        (first.id, first.timestamp)
        == (later.id, later.timestamp)
        == (f"{notification(life, 1).id}-reminder", "2026-03-01T12:10:01Z")
    )
    again = send_back(Life().approved(), "GrantsChanged")
    assert message(again.permit, 11).id == f"{notification(again).id}-reminder"


@pytest.mark.parametrize(
    ("name", "headline", "line"),
    [
        (
            "part of a quorum",
            "Still waiting for a review",
            "Approved so far by `bob`\nTo review and approve: `copyhold permit approve",
        ),
        ("unanswered", "Still waiting for a review", "Grant: "),
        (
            "ending",
            "Ends soon",
            f"End: `{END}`\nThe requester can extend it: `copyhold permit extend inc-1042 -n solar --duration 30m`",
        ),
        ("not approvable", "Blocked", "Cause: `NotApprovable: the cause`"),
        ("not rendered", "Blocked", "Cause: `TemplateRenderingFailed: the cause`"),
    ],
)
def test_a_reminder_says_what_to_do(name: str, headline: str, line: str) -> None:
    shown = text(message(*CASES[name][:2]))
    assert shown.startswith(f"*{headline}*: permit")
    assert line in shown
    assert ("permit approve" in shown) == ("review" in headline)
