"""Paces the end of withdrawn access while a dependency blocks a rollout. Nothing is applied, so no wave waits for health.

An edit removes a group of users from a binding in all namespaces, but the parent is blocked and cannot start its waves.
The access then ends in one wave of units after another, by time alone. A pause, a halt or a manual stage still stops that.
"""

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

    revision: str = ""  # the digest of the change that these waves belong to
    started: Units = frozenset()  # the units of all waves so far
    due: datetime | None = None  # when the next wave starts

    def started_in(self, progress: Progress) -> Units:
        """The started units for the rollout's present revision. A new revision begins with its first wave again."""
        return self.started if self.revision == progress.digests.revision else frozenset()

    def advanced(self, progress: Progress, fleet: Fleet, waiting: Units, requests: Requests, now: datetime) -> AccessWaves:
        """Start the next wave of the units that have `waiting` access, if it is due."""
        units = progress.pending if SHARED in waiting else waiting  # a shared binding waits for all pending units
        wave = next(fleet.waves(units), None)
        if wave is None or _waits_for_user(progress, fleet, wave, requests):
            return replace(self, due=None)

        after_interval = now + timedelta(seconds=max(fleet.spec.interval, MIN_INTERVAL))
        due = min(self.due or after_interval, after_interval)
        if now < due:
            return replace(self, due=due)
        return AccessWaves(progress.digests.revision, self.started_in(progress) | wave)


def _waits_for_user(progress: Progress, fleet: Fleet, wave: Units, requests: Requests) -> bool:
    """Whether the rollout is paused or halted, or a manual stage up to that of this wave lacks its promotion."""
    if requests.paused or progress.phase is Phase.HALTED:
        return True
    stages = list(fleet.members)[: fleet.rank(wave) + 1]
    manual = {stage.name for stage in stages if stage.manual and fleet.members[stage] & progress.pending}
    promoted = progress.handled.promoted_stages
    return not manual <= promoted or bool(fleet.closed_gate(wave, promoted))
