"""The rules for delivering notifications: what a response means, how long to wait, and what a full outbox drops."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from enum import StrEnum

from copyhold.apis.values import value_class
from copyhold.policy.delays import exponential

MAX_MESSAGES = 2000
MAX_BYTES = 32 << 20
"""The limits of one receiver's outbox."""

MAX_BACKOFF = 60.0
MAX_RETRY_AFTER = 86400.0

_REJECTIONS = frozenset({400, 409, 413, 415, 422})
"""Statuses that concern one message. Others, such as 401 or 404, concern the receiver, and would reject every message."""


class DeliveryResult(StrEnum):
    """The values of the label `result` of `copyhold_notifications_total`."""

    DELIVERED = "delivered"
    SKIPPED = "skipped"  # the receiver does not select the message, or a reminder is out of date
    FAILED = "failed"  # the message is sent again
    REJECTED = "rejected"  # the message stays in the outbox, and is not sent again
    DROPPED = "dropped"  # the message is lost
    NOT_STORED = "not_stored"  # the outbox could not be written; the write is retried
    UNVERIFIED = "unverified"  # the permit failed verification


@value_class
class Entry:
    """A message in an outbox, without its payload.

    `name` and `uid` identify its Secret. `permit` is the permit's UID, and `final` means that the payload has the export.
    `reminder` is the type of a reminder, and empty for a transition. Only a reminder stays in the outbox when it is `sent`.
    """

    name: str
    uid: str
    permit: str
    index: int
    created: datetime
    size: int = 0
    final: bool = False
    rejected: bool = False
    not_before: datetime | None = None
    reminder: str = ""
    sent: bool = False


def result_of(status: int) -> DeliveryResult:
    """The delivery result for an HTTP status."""
    if 200 <= status < 300:
        return DeliveryResult.DELIVERED
    return DeliveryResult.REJECTED if status in _REJECTIONS else DeliveryResult.FAILED


def backoff(failures: int) -> float:
    """Seconds to wait after this many consecutive failures: 1, 2, 4 ... `MAX_BACKOFF`."""
    return exponential(failures - 1, 1.0, MAX_BACKOFF)


def retry_after(header: str, now: datetime) -> float:
    """The seconds that a `Retry-After` header asks for, as a number or a date. 0 if it is empty, malformed or in the past."""
    try:
        seconds = float(header)
    except ValueError:
        try:
            date = parsedate_to_datetime(header)
        except ValueError, OverflowError:
            return 0.0  # the back-off applies instead
        seconds = (date.replace(tzinfo=date.tzinfo or UTC) - now).total_seconds()
    return min(seconds, MAX_RETRY_AFTER) if seconds > 0 else 0.0


def sending_order(entries: Sequence[Entry], failures: Mapping[str, int]) -> list[Entry]:
    """The pending messages, permit by permit. Permits with fewer `failures` come first, so one cannot block the others."""
    pending = sorted((entry for entry in entries if not (entry.rejected or entry.sent)), key=lambda entry: entry.created)
    oldest = {entry.permit: entry.created for entry in reversed(pending)}
    return sorted(
        pending,
        key=lambda entry: (failures.get(entry.permit, 0), oldest[entry.permit], entry.permit, entry.index, entry.reminder),
    )


def overflow(entries: Sequence[Entry]) -> list[Entry]:
    """The messages to drop from a full outbox: the oldest, and exports last, because an export has all transitions.

    Reminders do not count. They have no payload, and would be added again.
    """
    entries = [entry for entry in entries if not entry.reminder]
    count, size = len(entries), sum(entry.size for entry in entries)
    dropped = []
    for entry in sorted(entries, key=lambda entry: (entry.final, entry.created, entry.index)):
        if count <= MAX_MESSAGES and size <= MAX_BYTES:
            break
        dropped.append(entry)
        count, size = count - 1, size - entry.size
    return dropped
