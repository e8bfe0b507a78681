"""Paces the end of withdrawn access while a dependency blocks a rollout. Nothing is applied, so no wave waits for health."""

from dataclasses import replace
from datetime import datetime, timedelta

from copyhold.apis.record import SHARED
from copyhold.apis.values import value_class
from copyhold.policy.rollout.progress import Phase, Progress, Requests
from copyhold.policy.rollout.waves import Fleet, Units

MIN_INTERVAL = 30.0
"""Seconds between two waves. A dependency that is unready for a moment must not hurry a change past the health checks."""


@value_class
class AccessWaves:
    """The units whose access no longer waits. They are not stored, because the remaining bindings show the next wave."""

    revision: str = ""
    started: Units = frozenset()
    due: datetime | None = None  # when the next wave starts

    def started_in(self, progress: Progress) -> Units:
        """A new revision begins with its first wave again."""
        return self.started if self.revision == progress.digests.revision else frozenset()

    def advanced(self, progress: Progress, fleet: Fleet, waiting: Units, requests: Requests, now: datetime) -> AccessWaves:
        """Start the next wave of the units that have `waiting` access, if it is due."""
        wave = next(fleet.waves(progress.pending if SHARED in waiting else waiting), None)
        if wave is None or _waits_for_user(progress, fleet, wave, requests):
            return replace(self, due=None)

        following = now + timedelta(seconds=max(fleet.spec.interval, MIN_INTERVAL))
        due = min(self.due or following, following)
        if now < due:
            return replace(self, due=due)
        return AccessWaves(progress.digests.revision, self.started_in(progress) | wave)


def _waits_for_user(progress: Progress, fleet: Fleet, wave: Units, requests: Requests) -> bool:
    if requests.paused or progress.phase is Phase.HALTED:
        return True
    stages = list(fleet.members)[: fleet.rank(wave) + 1]
    manual = {stage.name for stage in stages if stage.manual and fleet.members[stage] & progress.pending}
    promoted = progress.handled.promoted_stages
    return not manual <= promoted or bool(fleet.closed_gate(wave, promoted))
