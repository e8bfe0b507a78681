"""The summary of a transition, and the rules of delivery."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.audit.summary import length_of, summarize
from copyhold.policy.permits.notifications import delivery
from copyhold.policy.permits.notifications.delivery import (
    DeliveryResult,
    Entry,
    backoff,
    overflow,
    result_of,
    retry_after,
    sending_order,
)
from tests.manager.permits.lifecycle import BOB, GRANT, START, Life


def summary(life: Life, index: int = -1) -> Manifest:
    """The summary of one transition."""
    return summarize(life.permit, life.status["transitions"][index])


def test_a_summary_shows_the_permit_as_of_its_transition() -> None:
    life = Life().active().ask("Expired", BOB)
    start, both = "2026-03-01T12:00:04Z", ["bob", "carol"]
    found = [summary(life, index) for index in range(7)]
    assert [(each["reviewers"], each["grants"], each["start"], each["end"]) for each in found] == [
        ([], None, None, None),
        ([], [GRANT], None, None),
        (["bob"], [GRANT], None, None),
        (both, [GRANT], None, None),
        (both, [GRANT], start, "2026-03-01T12:30:04Z"),
        (both, [GRANT], start, "2026-03-01T12:30:04Z"),
        (both, [GRANT], start, "2026-03-01T12:00:06Z"),
    ]


def test_an_earlier_transition_does_not_show_an_adjusted_snapshot() -> None:
    life = Life().requested(required=1).ask("Approved", BOB, request={"duration": "5m"})
    assert [summary(life, index)["duration"] for index in (1, 2)] == [None, "5m"]


def test_reviewers_include_the_denier_and_never_the_controller() -> None:
    assert [summary(life)["reviewers"] for life in (Life().requested().ask("Denied", BOB), Life().auto())] == [["bob"], []]


@pytest.mark.parametrize(
    ("duration", "grants", "phrase"),
    [
        ("10m", [], "for 10m"),
        (None, [], "without a time limit"),
        ("0s", [], "without a time limit"),
        (None, None, "for the template's default duration"),
    ],
)
def test_the_duration_is_a_phrase(duration: str | None, grants: Any, phrase: str) -> None:
    """Before the snapshot exists, a missing duration does not mean unlimited access."""
    assert length_of({"duration": duration, "grants": grants}) == phrase


@pytest.mark.parametrize(
    ("statuses", "result"),
    [
        ((200, 202, 204), DeliveryResult.DELIVERED),
        ((400, 409, 413, 415, 422), DeliveryResult.REJECTED),
        ((301, 307, 401, 403, 404, 408, 410, 429, 500, 503), DeliveryResult.FAILED),
    ],
)
def test_only_an_http_status_about_the_message_ends_its_delivery(statuses: tuple[int, ...], result: DeliveryResult) -> None:
    """A wrong URL or key must not discard an archive's messages."""
    assert set(map(result_of, statuses)) == {result}


@pytest.mark.parametrize(
    ("header", "seconds"),
    [
        ("120", 120),
        ("Sun, 01 Mar 2026 12:02:00 GMT", 120),
        ("Sun Mar  1 12:02:00 2026", 120),
        ("9" * 400, delivery.MAX_RETRY_AFTER),
        *((header, 0) for header in ("", "soon", "-5", "nan", "Sun, 01 Mar 2026 11:00:00 GMT", "Sun, 99 Mar 2026 11:00:00 GMT")),
    ],
    ids=lambda value: str(value)[:30],
)
def test_retry_after_is_seconds_or_a_date(header: str, seconds: float) -> None:
    assert retry_after(header, START) == seconds


def test_the_backoff_doubles_up_to_a_minute() -> None:
    assert [backoff(failures) for failures in (1, 2, 3, 7, 10**6)] == [1, 2, 4, 60, 60]


def entry(permit: str, index: int, second: int, **more: Any) -> Entry:
    """A message that is named after its permit and index."""
    return Entry(f"{permit}{index}", "", permit, index, START + timedelta(seconds=second), **more)


@pytest.mark.parametrize(("failures", "order"), [({}, "b9 b10 a0 a2"), ({"b": 1}, "a0 a2 b9 b10")])
def test_messages_are_sent_in_order_for_each_permit(failures: dict[str, int], order: str) -> None:
    entries = [entry("a", 2, 1), entry("a", 1, 1, rejected=True), entry("a", 0, 1), entry("b", 10, 0), entry("b", 9, 5)]
    assert [each.name for each in sending_order(entries, failures)] == order.split()


def test_a_full_outbox_drops_no_reminder() -> None:
    """Without its entry, a reminder would be sent again."""
    assert overflow([entry(str(index), 1, 0, reminder="reminder", sent=True) for index in range(delivery.MAX_MESSAGES + 1)]) == []


def test_a_full_outbox_drops_the_oldest_messages_and_exports_last() -> None:
    export = entry("a", 5, 0, final=True)
    full = [export, *(entry("b", index, index) for index in range(1, delivery.MAX_MESSAGES))]
    large = [replace(each, size=delivery.MAX_BYTES // 2) for each in full[:4]]
    found = [[each.name for each in overflow(entries)] for entries in (full, [*full, entry("c", 0, 9999)], large)]
    assert found == [[], ["b1"], ["b1", "b2"]]
