"""The waves of a plan, and the notes about a rollout that does not continue by itself."""

from collections.abc import Iterator

from apis.kind import Parent
from manager.inspect.plan_report import PlannedWave
from policy.rollout.progress import Phase, Progress, Requests
from policy.rollout.steering import command
from policy.rollout.waves import Fleet


def planned_waves(progress: Progress, fleet: Fleet) -> Iterator[PlannedWave]:
    """The current wave and the later ones. One promotion covers all waves of its stage."""
    promoted = set(progress.handled.promoted_stages)
    position = progress.position
    backlog = progress.backlog
    if position.current:
        stage = fleet.stage_of(position.current)
        is_named = fleet.spec.stages and position.current <= fleet.members[stage]
        yield PlannedWave(position.wave, tuple(sorted(position.current)), stage.name if is_named else "", False)
    if backlog.reverting:
        yield PlannedWave(position.wave + 1, tuple(sorted(backlog.reverting)), "", False)

    waves = fleet.waves(backlog.pending - backlog.reverting, backlog.first, backlog.overdue)
    for number, units in enumerate(waves, position.wave + bool(backlog.reverting) + 1):
        gate = "" if progress.is_fully_promoted else fleet.closed_gate(units, promoted)
        promoted.add(gate)
        yield PlannedWave(number, tuple(sorted(units)), fleet.stage_of(units).name if fleet.spec.stages else "", bool(gate))


def rollout_notes(progress: Progress, parent: Parent) -> Iterator[str]:
    """The notes about a halt and a pause."""
    if progress.phase is Phase.HALTED:
        yield f"the rollout is halted in wave {progress.position.wave}: see the Ready condition"
    if Requests.of(parent.annotations).paused:
        yield f"the rollout is paused: no wave starts until you run `{command('resume', parent)}`"
