"""Gives a parent the state of its findings, so that all pages agree with the overview."""

from collections.abc import Iterable

from copyhold.manager.cli.console.rules.names import Alarm, Name
from copyhold.policy.findings.finding import Finding, Urgency

_NAMES = {Urgency.ACCESS: Name.FAILED, Urgency.FAILED: Name.FAILED, Urgency.WAITING: Name.WAITING}


def alarms_of(found: Iterable[Finding]) -> list[Alarm]:
    """The findings that need a user."""
    urgent = (each for each in found if each.urgency in _NAMES)
    return [Alarm(_NAMES[each.urgency], each.places.names, each.places.is_whole_parent) for each in urgent]
