"""Arranges the units of a rollout as stages and waves. The status does not record in which earlier wave a unit was updated."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from copyhold.apis.intent import Rollout
from copyhold.policy.overview.states import State
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rollout.waves import Fleet, Units


class Wave(NamedTuple):
    """Some units with their states, failures first. A unit that waits for its wave is SKIPPED."""

    title: str
    units: list[tuple[State, str]]


class DrawnStage(NamedTuple):
    """A stage. `is_gated` means that it still needs its promotion."""

    name: str
    is_gated: bool
    waves: list[Wave]


def stages_of(spec: Rollout, progress: Progress, units: Units, labels: Mapping[str, Mapping[str, str]]) -> list[DrawnStage]:
    """The stages in their order. Without the labels of the waiting units, their stages and waves are unknown."""
    units = units | progress.pending | progress.changed
    has_stages = bool(spec.canary or spec.stages)
    if has_stages and not (labels and progress.pending <= labels.keys()):
        return [DrawnStage("All stages", False, list(_waves(progress, units, [("Later waves", progress.pending)])))]

    fleet = Fleet.empty(spec).updated((), {unit: labels.get(unit, {}) for unit in units})
    backlog = progress.backlog
    coming = filter(None, (backlog.reverting, *fleet.waves(backlog.pending - backlog.reverting, backlog.first, backlog.overdue)))
    later = [(f"Wave {number}", wave) for number, wave in enumerate(coming, progress.position.wave + 1)]
    return [
        DrawnStage(
            stage.name or ("Others" if has_stages else "All"),
            bool(fleet.closed_gate(members & progress.pending, progress.handled.promoted_stages)),
            list(_waves(progress, members, later)),
        )
        for stage, members in fleet.members.items()
        if members
    ]


def _waves(progress: Progress, members: Units, later: list[tuple[str, Units]]) -> Iterator[Wave]:
    current = progress.position.current - progress.pending
    started = [("Updated", members - current - progress.pending), (f"Wave {progress.position.wave}", current)]
    for title, units in (*started, *later):
        if own := units & members:
            yield Wave(title, sorted((_state(progress, unit), unit) for unit in own))


def _state(progress: Progress, unit: str) -> State:
    if unit in progress.failures:
        return State.FAILED
    if unit in progress.pending:
        return State.SKIPPED
    return State.WAITING if unit in progress.due or unit in progress.health.unhealthy else State.APPLIED
