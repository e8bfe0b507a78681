"""The sections of a rollout's `Progress`. `apis.copyhold.rollout.RolloutStatus` describes the fields that users read.

A change reaches the units in *waves*, and the waves go through *stages*, such as the canaries and then the rest. Too many failed
units *halt* the rollout until a user *resumes* it. A manual stage waits until a user *promotes* it.
The status stores the fields of all sections side by side, and the functions at the end of this file convert them.
"""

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
    applied_at: datetime | None = None  # None until the current wave has been applied
    healthy_since: datetime | None = None  # None while a unit of the current wave may still become healthy
    tested: bool = False  # in an earlier wave of this change, a restarted workload has passed


@value_class
class Backlog:
    """The units that wait for a wave, and the facts that determine their order."""

    pending: Units = frozenset()
    first: Units = frozenset()
    """The waiting namespaces that are the first wave of their stage, such as those that failed before a fix."""
    overdue: Units = frozenset()
    """The namespaces that were still waiting when a newer change arrived. They precede the others of their stage."""
    reverting: Units = frozenset()
    """The waiting namespaces that skip waves and promotions, because of `revert: Immediate`."""
    joined: Units = frozenset()
    """The waiting namespaces that joined during a halt, and have not received the failed targets."""
    restarts: int = 0
    """How often a source has changed since one of the `overdue` namespaces was updated."""
    superseded: bool = False
    """True while a newer version of a source waits, so that the `overdue` namespaces are updated first."""
    unstarted: bool = False
    """True if no wave has started since the latest change."""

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
    """The failed namespaces that a user has accepted by resuming the rollout."""
    forbidden: Units = frozenset()
    """The failed namespaces that only lack a permission. They stop counting as failures when it is granted."""
    recovering: Units = frozenset()
    """The namespaces with an unchanged target that was Unhealthy before the rollout. It may recover until the `timeout`."""
    unhealthy: Mapping[str, datetime] = field(default_factory=dict)
    """The namespaces that have received the change, and may still become healthy. `timeout` counts from this time."""
    unstable: Mapping[str, datetime] = field(default_factory=dict)
    """The namespaces that were unhealthy in their wave, and have not been healthy for an `interval` since."""
    recovered: Mapping[str, datetime] = field(default_factory=dict)
    """The `unstable` namespaces that are healthy now."""

    def with_timers_of(self, units: Container[str]) -> UnitHealth:
        """The health in which only these units keep their timers."""

        def kept(timers: Mapping[str, datetime]) -> dict[str, datetime]:
            return {unit: since for unit, since in timers.items() if unit in units}

        return replace(self, unhealthy=kept(self.unhealthy), unstable=kept(self.unstable), recovered=kept(self.recovered))

    @property
    def unaccepted(self) -> Units:
        """The failures that count against `maxFailures`."""
        return self.failures - self.accepted


@value_class
class Digests:
    """Identifies the change that is rolled out."""

    revision: str = ""
    """A digest of the generation and the shared sources that are rolled out."""
    rendered: str = ""
    """The `revision` that last changed what is rolled out. A promotion is valid only for it."""
    began: str = ""
    """The ID of the rollout. Later changes keep it until the rollout is complete."""
    declared: str = ""
    """A digest of the scope, the ServiceAccount and the groups that follow the waves."""
    changing: frozenset[str] = frozenset()
    """A digest of each group that the rollout changes, with its shared sources."""
    unchanged: frozenset[str] = frozenset()
    """A digest of each other group that follows the waves. Its targets do not wait."""
    sources: frozenset[str] = frozenset()
    """Digests of up to 50 shared sources, to find the cause of the next change."""
    unit_baselines: frozenset[str] = frozenset()
    """For each namespace in which the rollout removes a target: a digest of its previous targets, to recognize a revert."""

    @property
    def groups(self) -> frozenset[str]:
        """The digests of all groups that follow the waves."""
        return self.changing | self.unchanged


@value_class
class Items:
    """The state that keeps the items of `forEach` from starting or halting a rollout (see `item_sources.py` and `items.py`)."""

    ignore_list: frozenset[str] = frozenset()
    """Digests of up to 2,000 items, targets and groups that halt nothing: they failed before, or an item was edited."""
    item_sources: frozenset[str] = frozenset()
    """Digests of up to 2,000 sources that the items of several namespaces read."""
    item_revisions: frozenset[str] = frozenset()
    """For each group that reads those sources: a digest that changes only with their content."""


@value_class
class HandledRequests:
    """The annotations that the controller has handled, and the stages that they have promoted."""

    resumed: str = ""  # the last handled value of the resume annotation
    promoted: str = ""  # the last handled value of the promote annotation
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
    """One entry for each time, with all units whose timer started then."""
    by_time: dict[datetime, list[str]] = {}
    for unit, since in sorted(timers.items()):
        by_time.setdefault(since, []).append(unit)
    return [{"since": _format_exact(since), "units": units} for since, units in by_time.items()]


def _format_exact(at: datetime) -> str:
    """A time with its fraction of a second, so that an interval never ends early."""
    return at.isoformat().replace("+00:00", "Z")
