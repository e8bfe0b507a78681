"""Decides whether a permit may have targets now. Unless its gate is open, no targets are desired.

The `Gate` in a permit's intent has its phase and its end. It is unrelated to the gates of pruning.
"""

from datetime import datetime

from copyhold.apis.intent import Gate
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import parse_time

WAITING = frozenset({"", "Created", "Requested", "Pending", "Approved", "Failed", "Retrying"})
"""Phases in which access is not granted now but may be later."""


@value_class
class Open:
    """Targets are allowed until `until`. None means until a user ends the permit."""

    until: datetime | None = None


@value_class
class Waiting:
    """Targets are not allowed yet. The phase shows what the permit is waiting for."""

    phase: str


@value_class
class Denied:
    """The permit was denied and will never have targets."""


@value_class
class Closed:
    """The permit has ended."""


Opening = Open | Waiting | Denied | Closed


def gate(of: Gate | None, now: datetime) -> Opening:
    """Return the state of a gate at `now`. It is closed from `until` on. An intent without a gate is always open."""
    if of is None:
        return Open()
    if of.phase in WAITING:
        return Waiting(of.phase)
    if of.phase == "Denied":
        return Denied()
    if of.phase != "Active":
        return Closed()
    until = parse_time(of.until) if of.until else None
    return Open(until) if until is None or now < until else Closed()
