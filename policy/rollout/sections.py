"""The sections of a rollout's `Progress`. `apis.copyhold.rollout.RolloutStatus` describes each field under its stored name."""

from collections.abc import Container, Mapping
from dataclasses import field, fields, replace
from datetime import datetime
from typing import Any

from pydantic.alias_generators import to_camel

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.rollout.waves import Units


@value_class
class Position:
    """The current wave, and the units of the earlier waves."""

    wave: int = 0
    stage: str = ""
    current: Units = frozenset()
    earlier: Units = frozenset()
    applied_at: datetime | None = None
    healthy_since: datetime | None = None


@value_class
class Backlog:
    """The units that wait for a wave, and the facts that determine their order."""

    pending: Units = frozenset()
    first: Units = frozenset()
    overdue: Units = frozenset()
    reverting: Units = frozenset()
    joined: Units = frozenset()
    restarts: int = 0
    superseded: bool = False
    unstarted: bool = False

    def having(self, pending: Units) -> Backlog:
        """The backlog in which exactly these units wait."""
        return replace(
            self, pending=pending, first=self.first & pending, reverting=self.reverting & pending, joined=self.joined & pending
        )


@value_class
class UnitHealth:
    """The units that have failed, or are not healthy yet."""

    failures: Units = frozenset()
    accepted: Units = frozenset()
    forbidden: Units = frozenset()
    recovering: Units = frozenset()
    unhealthy: Mapping[str, datetime] = field(default_factory=dict)
    unstable: Mapping[str, datetime] = field(default_factory=dict)
    recovered: Mapping[str, datetime] = field(default_factory=dict)

    def with_timers_of(self, units: Container[str]) -> UnitHealth:
        """The health in which only these units keep their timers."""
        timers = self.unhealthy, self.unstable, self.recovered
        unhealthy, unstable, recovered = ({unit: at for unit, at in timer.items() if unit in units} for timer in timers)
        return replace(self, unhealthy=unhealthy, unstable=unstable, recovered=recovered)

    @property
    def unaccepted(self) -> Units:
        """The failures that count against `maxFailures`."""
        return self.failures - self.accepted


@value_class
class Digests:
    """Identifies the change that is rolled out."""

    revision: str = ""
    rendered: str = ""
    declared: str = ""
    changing: frozenset[str] = frozenset()  # the groups that the rollout changes
    unchanged: frozenset[str] = frozenset()  # the other groups that follow the waves
    sources: frozenset[str] = frozenset()
    unit_baselines: frozenset[str] = frozenset()  # of the units that lose a target (`baseline.py`)

    @property
    def groups(self) -> frozenset[str]:
        """The digests of all groups that follow the waves."""
        return self.changing | self.unchanged


@value_class
class Items:
    """Keeps the items of `forEach` from starting or halting a rollout (see `item_sources.py` and `items.py`)."""

    ignore_list: frozenset[str] = frozenset()  # the items, targets and groups whose failure halts nothing
    item_sources: frozenset[str] = frozenset()
    item_revisions: frozenset[str] = frozenset()


@value_class
class HandledRequests:
    """The annotations that the controller has handled, and the stages that they have promoted."""

    resumed: str = ""
    promoted: str = ""
    promoted_stages: frozenset[str] = frozenset()


@value_class
class Summary:
    """The counts and the next stage, which are derived from the other sections."""

    updated: int = 0
    total: int = 0
    waves: int = 0
    next_stage: str = ""


@value_class
class HistoryEntry:
    """An item of `status.rollout.history`."""

    change: str = ""
    generation: int = 0
    cause: str = ""
    started_at: str = ""
    ended_at: str = ""
    result: str = ""
    updated: int = 0
    failed: int = 0
    total: int = 0


_STORED_AS = {"unchanged": "settled", "unit_baselines": "rosters", "ignore_list": "excused"}
"""The fields whose key in the status is not their own name."""

_TIMERS = ("unhealthy", "unstable", "recovered")


def read_section[T](section: type[T], stored: Manifest) -> T:
    """Read one section from `status.rollout`."""
    values = {name: _parse(name, stored[key]) for name, key in _KEYS[section].items() if stored.get(key)}
    return section(**values)


def stored_section(section: object) -> Manifest:
    """The fields of one section for `status.rollout`, including the empty ones."""
    return {key: _format(name, getattr(section, name)) for name, key in _KEYS[type(section)].items()}


def _status_keys(section: type) -> dict[str, str]:
    return {member.name: _STORED_AS.get(member.name) or to_camel(member.name) for member in fields(section)}


_KEYS: dict[type, dict[str, str]] = {
    section: _status_keys(section)
    for section in (Position, Backlog, UnitHealth, Digests, Items, HandledRequests, Summary, HistoryEntry)
}


def _parse(name: str, value: Any) -> Any:
    if name in _TIMERS:
        return _parse_timers(value)
    if name in ("applied_at", "healthy_since"):
        return parse_time(value)
    return frozenset(value) if isinstance(value, list | tuple) else value


def _format(name: str, value: Any) -> Any:
    if name in _TIMERS:
        return _format_timers(value)
    if isinstance(value, datetime):
        return _format_exact(value)
    return sorted(value) if isinstance(value, frozenset | set) else value


def _parse_timers(entries: list[Manifest]) -> dict[str, datetime]:
    timers: dict[str, datetime] = {}
    for entry in entries:
        timers |= dict.fromkeys(entry.get("units") or (), parse_time(entry["since"]))
    return timers


def _format_timers(timers: Mapping[str, datetime]) -> list[Manifest]:
    by_time: dict[datetime, list[str]] = {}
    for unit, since in sorted(timers.items()):
        by_time.setdefault(since, []).append(unit)
    return [{"since": _format_exact(since), "units": units} for since, units in by_time.items()]


def _format_exact(at: datetime) -> str:
    """A time with its fraction of a second, so that an interval never ends early."""
    return at.isoformat().replace("+00:00", "Z")
