"""The waves of a plan, and the notes about a rollout that does not continue by itself."""

from collections.abc import Iterator

from apis.kind import Parent
from manager.inspect.plan_report import PlannedWave
from policy.rollout.progress import EVERY_STAGE, Phase, Progress, Requests
from policy.rollout.steering import command
from policy.rollout.waves import Fleet


def planned_waves(progress: Progress, fleet: Fleet) -> Iterator[PlannedWave]:
    """The current wave and the later ones. One promotion covers all waves of its stage."""
    promoted = set(progress.handled.promoted_stages)
    for number, units in enumerate(
        (progress.position.current, *fleet.waves(progress.pending, progress.backlog.first, progress.backlog.overdue))
    ):
        stage = fleet.stage_of(units)
        waits = number > 0 and stage.manual and promoted.isdisjoint((stage.name, EVERY_STAGE))
        promoted.update([stage.name] if waits else ())
        if units:
            yield PlannedWave(
                progress.position.wave + number, tuple(sorted(units)), stage.name if fleet.spec.stages else "", waits
            )


def rollout_notes(progress: Progress, parent: Parent) -> Iterator[str]:
    """The notes about a halt and a pause."""
    if progress.phase is Phase.HALTED:
        yield f"the rollout is halted in wave {progress.position.wave}: see the Ready condition"
    if Requests.of(parent.annotations).paused:
        yield f"the rollout is paused: no wave starts until you run `{command('resume', parent)}`"
