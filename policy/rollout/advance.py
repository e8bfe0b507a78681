"""The state machine of `spec.rollout`: when the next wave starts, and when the rollout halts.

A *wave* is a set of units that get a change together. The waves go through the *stages*, such as the canaries and then the rest.
A *manual* stage starts only after a user has *promoted* it. A rollout *halts* if too many units fail, until a fix or a resume.
The units that wait for a wave are `pending`. Those of a wave that has started, but is not applied yet, are `due`.
`advance` handles health, time and the user's requests, and `revision.py` a new change. The caller stores the result before it
writes to a unit that has left `pending`.
"""

from collections.abc import Mapping
from dataclasses import field, replace
from datetime import datetime, timedelta

from copyhold.apis.intent import Rollout
from copyhold.apis.record import SHARED
from copyhold.apis.values import value_class
from copyhold.policy.rollout.progress import EVERY_STAGE, Phase, Progress, Requests, WaitingFor
from copyhold.policy.rollout.sections import Backlog, Position, Summary
from copyhold.policy.rollout.unit_failures import Unready, accept_failures, judge_units, time_left
from copyhold.policy.rollout.waves import Fleet, Units

SETTLE = 15.0
"""Seconds after an apply for which a wave waits for a new status. Many controllers write none if nothing has changed."""


@value_class
class Evidence:
    """The state of the units, from the records and the health checks."""

    unready: Mapping[str, Unready] = field(default_factory=dict)
    unconfirmed: Mapping[str, datetime] = field(
        default_factory=dict
    )  # the time of an apply whose status or restart is still to come
    unread: bool = False  # a target could not be read again, and the caller will retry
    tested: bool = False  # a restarted workload of the current wave is healthy
    needs_interval: bool = True  # False if the current wave has changed nothing that could fail later

    def seconds_for_status(self, progress: Progress, now: datetime) -> dict[str, float]:
        """For each unit of the current wave that may still report a new status: the seconds that it has left."""
        units = (unit for unit in self.unconfirmed if unit == SHARED or unit in progress.position.current)
        return {unit: left for unit in units if (left := SETTLE - (now - self.unconfirmed[unit]).total_seconds()) > 0}


def advance(before: Progress, fleet: Fleet, evidence: Evidence, requests: Requests, now: datetime) -> Progress:
    """Check the units that have received the change, and then halt, wait, or start the next wave.

    If `ends_wave` is true for the result, the caller must read these units again, and repeat the call with the new evidence.
    """
    # 1. Find the units that have failed.
    present = without_departed_units(before, fleet)
    health = judge_units(present, fleet.spec, evidence.unready, now)
    if before.is_resumed_by(requests.resume):
        health = accept_failures(health, present.failures, now)
    elif before.is_lasting:  # a flapping unit must not end the halt
        lasting = present.health.unaccepted - present.health.forbidden
        health = replace(health, failures=health.failures | lasting, forbidden=health.forbidden - lasting)

    # 2. The current wave is applied now. Handle the user's annotations.
    position = replace(present.position, applied_at=present.position.applied_at or now)
    progress = replace(present, health=health, position=position, backlog=_update_overdue(present, fleet))
    progress = _apply_promotion(progress, before, fleet, requests.promote)
    progress = _acknowledge(progress, requests)

    # 3. Halt or go on. The failures that a user has accepted by a resume do not count.
    if len(health.unaccepted) > fleet.spec.max_failures:
        halted = replace(progress, phase=Phase.HALTED, waiting_for="")
        return with_summary(_with_healthy_since(halted, None), fleet)
    return with_summary(_proceed(progress, fleet, evidence, requests, now), fleet)


def _proceed(progress: Progress, fleet: Fleet, evidence: Evidence, requests: Requests, now: datetime) -> Progress:
    """Wait, or start the next wave."""
    is_healthy = progress.position.current.isdisjoint(progress.health.unhealthy)
    since = progress.position.healthy_since or now
    progress = _with_healthy_since(progress, since if is_healthy else None)
    progress = replace(progress, phase=Phase.PROGRESSING, halt=None)

    waiting_for = _waiting_for(progress, fleet, evidence, requests, now)
    if waiting_for is None:
        position = replace(progress.position, tested=progress.position.tested or evidence.tested)
        return next_wave(replace(progress, position=position), fleet)
    return replace(progress, waiting_for=str(waiting_for))


def _with_healthy_since(progress: Progress, since: datetime | None) -> Progress:
    if since == progress.position.healthy_since:
        return progress
    return replace(progress, position=replace(progress.position, healthy_since=since))


def _acknowledge(progress: Progress, requests: Requests) -> Progress:
    """Store the values of the annotations, so that none takes effect twice."""
    resumed = requests.resume or progress.handled.resumed
    promoted = requests.promote or progress.handled.promoted
    return replace(progress, handled=replace(progress.handled, resumed=resumed, promoted=promoted))


def ends_wave(before: Progress, after: Progress) -> bool:
    """Whether `advance` has ended a wave on evidence of health. A full promotion ends it without any."""
    if after.is_fully_promoted and before.pending:
        return False
    completed = after.phase is Phase.COMPLETE and before.phase is not Phase.COMPLETE
    return completed or after.position.wave != before.position.wave


def wave_deadline(progress: Progress, spec: Rollout) -> datetime | None:
    """When the current wave should have passed or failed. A wait for a user has no deadline."""
    needs_user = progress.waiting_for in (WaitingFor.PROMOTION, WaitingFor.RESUME)
    if progress.phase is not Phase.PROGRESSING or needs_user or progress.position.applied_at is None:
        return None
    return progress.position.applied_at + timedelta(seconds=spec.timeout + spec.interval)


def _update_overdue(progress: Progress, fleet: Fleet) -> Backlog:
    """Remove the current wave from the overdue units, and reset the count of restarts if it had one of them.

    A unit is *overdue* if it was still waiting when a newer change restarted the rollout.
    In a promoted stage the count stays, so that a further change of a source cannot interrupt that stage.
    """
    if progress.backlog.overdue.isdisjoint(progress.position.current):
        return progress.backlog
    overdue = progress.backlog.overdue - progress.position.current
    promoted = bool(overdue) and fleet.stage_of(overdue).name in progress.handled.promoted_stages
    return replace(progress.backlog, overdue=overdue, restarts=progress.backlog.restarts if promoted else 0)


def _apply_promotion(progress: Progress, before: Progress, fleet: Fleet, request: str) -> Progress:
    """Handle a valid promote annotation. It ends the interval, or promotes the next stage, or promotes all stages."""
    if not before.is_promoted_by(request):
        return progress

    is_full = request != before.promotion
    ends_interval = not is_full and before.waiting_for == WaitingFor.INTERVAL
    if ends_interval and before.position.healthy_since:  # backdate the start of the interval
        return _with_healthy_since(progress, before.position.healthy_since - timedelta(seconds=fleet.spec.interval))

    stage = EVERY_STAGE if is_full else before.summary.next_stage
    stages = progress.handled.promoted_stages | {stage}
    return replace(progress, handled=replace(progress.handled, promoted_stages=stages))


def _waiting_for(progress: Progress, fleet: Fleet, evidence: Evidence, requests: Requests, now: datetime) -> WaitingFor | None:
    """What the rollout waits for, or None.

    Only the current wave must stay healthy for the interval, because one of many earlier units is always scaling up.
    """
    if progress.pending and progress.is_fully_promoted:
        return None
    if progress.pending and requests.paused:
        return WaitingFor.RESUME
    if progress.backlog.reverting:  # with `revert: Immediate`, a revert waits for nothing but a pause
        return None

    if progress.position.healthy_since is None:
        return WaitingFor.HEALTH

    between_waves = bool(progress.pending) and progress.position.wave > 0
    if between_waves and evidence.needs_interval and _interval_left(progress, fleet.spec, now) > 0:
        return WaitingFor.INTERVAL
    if progress.position.current and evidence.seconds_for_status(progress, now):
        return WaitingFor.STATUS
    if _unpromoted_stage(progress, fleet):
        return WaitingFor.PROMOTION
    return WaitingFor.HEALTH if progress.health.unhealthy or evidence.unread else None


def _interval_left(progress: Progress, spec: Rollout, now: datetime) -> float:
    return spec.interval - (now - (progress.position.healthy_since or now)).total_seconds()


def _unpromoted_stage(progress: Progress, fleet: Fleet) -> str:
    """The manual stage whose promotion the next wave needs, or ""."""
    return fleet.closed_gate(progress.pending, progress.handled.promoted_stages)


def may_start(progress: Progress, fleet: Fleet, requests: Requests) -> bool:
    """Whether the first wave of a new change starts at once, without a check of the units that have the previous change.

    A revert waits only for a pause. Any other wave also waits for the promotion of a manual stage. Apart from that, it starts if
    no unit needs a check, if it reaches no new unit, or if it belongs to an earlier stage than the units to check.
    """
    paused = requests.paused and bool(progress.pending)
    if progress.backlog.reverting:
        return not paused
    if paused or _unpromoted_stage(progress, fleet):
        return False

    wave = _next_units(progress, fleet)
    to_check = progress.position.earlier - progress.backlog.first  # they have the previous change, and their health counts
    if not to_check:
        return True
    reaches_no_new_unit = wave <= progress.changed | progress.backlog.first
    return reaches_no_new_unit or fleet.rank(wave) < fleet.rank(to_check)  # or the wave is of an earlier stage


def _next_units(progress: Progress, fleet: Fleet) -> Units:
    """The units of the next wave. Those that revert go first, and all at once."""
    backlog = progress.backlog
    return backlog.reverting or next(fleet.waves(backlog.pending, backlog.first, backlog.overdue), frozenset())


def next_check(progress: Progress, spec: Rollout, evidence: Evidence, now: datetime) -> float | None:
    """Seconds until time alone changes the result of `advance`."""
    if progress.phase is not Phase.PROGRESSING:
        return None
    if progress.due:
        return 0.0

    waits = list(time_left(progress.health, spec, now).values())
    if progress.waiting_for == WaitingFor.INTERVAL:
        waits.append(_interval_left(progress, spec, now))
    elif progress.waiting_for == WaitingFor.STATUS:
        waits.extend(evidence.seconds_for_status(progress, now).values())
        if not waits:
            return 0.0
    return max(min(waits), 0.0) if waits else None


def without_departed_units(progress: Progress, fleet: Fleet) -> Progress:
    """The progress without the units that have left the scope. A halt stays even if the units that caused it have left."""
    units = fleet.units
    position = progress.position
    position = replace(position, current=position.current & units, earlier=position.earlier & units)

    backlog = progress.backlog
    backlog = replace(backlog.having(backlog.pending & units), overdue=backlog.overdue & units)

    health = progress.health
    lasting = health.unaccepted if progress.is_lasting else frozenset()
    health = replace(
        health,
        failures=(health.failures & units) | lasting,
        accepted=health.accepted & units,
        forbidden=health.forbidden & units,
        recovering=health.recovering & units,
    )
    return replace(progress, position=position, backlog=backlog, health=health)


def with_joined(progress: Progress, units: Units) -> Progress:
    """The progress after a halt has withheld targets from these units. They wait for a wave, like the others."""
    joined = units - progress.pending
    if not joined:
        return progress
    backlog = replace(progress.backlog, pending=progress.pending | joined, joined=progress.backlog.joined | joined)
    return replace(progress, backlog=backlog)


def next_wave(progress: Progress, fleet: Fleet) -> Progress:
    """Start the next wave, or complete the rollout if no unit waits."""
    units = progress.pending if progress.is_fully_promoted else _next_units(progress, fleet)
    if not units:
        return _complete(progress)

    position = Position(
        wave=progress.position.wave + 1,
        stage="" if progress.backlog.reverting else fleet.stage_of(units).name,
        current=units,
        earlier=(progress.position.earlier | progress.position.current) - units,
        tested=progress.position.tested,
    )
    backlog = replace(progress.backlog.having(progress.pending - units), unstarted=False)
    health = progress.health.with_timers_of(progress.changed - units)
    health = replace(health, recovering=health.recovering & (progress.pending | units))
    return replace(progress, waiting_for="", position=position, backlog=backlog, health=health)


def _complete(progress: Progress) -> Progress:
    """The progress of a completed rollout. Its groups count as unchanged from now on."""
    return Progress(
        position=Position(wave=progress.position.wave),
        health=replace(progress.health.with_timers_of(()), recovering=frozenset()),
        digests=replace(progress.digests, changing=frozenset(), unchanged=progress.digests.groups, unit_baselines=frozenset()),
        handled=replace(progress.handled, promoted_stages=frozenset()),
        history=progress.history,
    )


def with_summary(progress: Progress, fleet: Fleet) -> Progress:
    """The progress with the counts and the stage name that users see."""
    behind = progress.pending.union(progress.failures & fleet.units, progress.due, progress.health.unhealthy)
    reverting = progress.backlog.reverting
    waves_left = bool(reverting) + fleet.wave_count(progress.pending - reverting, progress.backlog.first)
    summary = Summary(
        total=len(fleet.units),
        updated=len(fleet.units) - len(behind),
        waves=progress.position.wave + waves_left,
        next_stage=_unpromoted_stage(progress, fleet) or fleet.stage_of(progress.pending).name,
    )
    return replace(progress, summary=summary)
