"""The state machine of `spec.rollout`: when the next wave starts, and when the rollout halts.

`advance` handles health, time and the user's requests. `revision.py` handles a new change. The caller stores the result before
it writes to a unit that has left `pending`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from enum import IntEnum

from apis.intent import Rollout
from apis.record import SHARED
from policy.rollout.progress import EVERY_STAGE, UNIT_LISTS, Phase, Progress, Requests, WaitingFor
from policy.rollout.waves import Fleet

SETTLE = 15.0
"""Seconds after an apply for which a wave waits for a new status. Many controllers write none if nothing has changed."""

_KEPT_AT_THE_END = ("wave", "failures", "accepted", "forbidden", "revision", "rendered", "declared", "resumed", "promoted")


class Unready(IntEnum):
    """The reason why a unit is not Ready. The target with the worst state determines it."""

    NOT_YET = 1  # counts as a failure after the timeout
    FORBIDDEN = 2  # a failure until the permission is granted, because GitOps tools apply roles and parents in any order
    FAILED = 3


@dataclass(frozen=True, slots=True)
class Evidence:
    """The state of the units, from the records and the health checks."""

    unready: Mapping[str, Unready] = field(default_factory=dict)
    unconfirmed: Mapping[str, datetime] = field(default_factory=dict)  # the time of an apply that is newer than the status
    unread: bool = False  # a target could not be read again, and the caller will retry

    def settles(self, progress: Progress, now: datetime) -> dict[str, float]:
        """For each unit of the current wave that may still report a new status: the seconds that it has left."""
        units = (unit for unit in self.unconfirmed if unit == SHARED or unit in progress.current)
        return {unit: left for unit in units if (left := SETTLE - (now - self.unconfirmed[unit]).total_seconds()) > 0}


def advance(before: Progress, fleet: Fleet, evidence: Evidence, requests: Requests, now: datetime) -> Progress:
    """Check the units that have received the change, and then halt, wait, or start the next wave.

    If `passes` is true for the result, the caller must read these units again, and repeat the call with the new evidence.
    """
    known, spec = within(before, fleet), fleet.spec
    progress = _update_failures(known, spec, evidence.unready, now)
    if before.is_resumed_by(requests.resume):
        progress = replace(progress, accepted=progress.failures, unhealthy=dict.fromkeys(progress.unhealthy, now))
    elif before.is_lasting:  # a flapping unit must not end the halt
        lasting = known.failures - known.forbidden - known.accepted
        progress = replace(progress, failures=progress.failures | lasting, forbidden=progress.forbidden - lasting)
    progress = _apply_promotion(_update_overdue(progress, fleet), before, fleet, requests.promote)
    progress = replace(progress, resumed=requests.resume or before.resumed, promoted=requests.promote or before.promoted)
    if len(progress.failures - progress.accepted) > spec.max_failures:
        return counted(replace(progress, phase=Phase.HALTED, waiting_for="", healthy_since=None), fleet)
    healthy_since = (progress.healthy_since or now) if progress.current.isdisjoint(progress.unhealthy) else None
    progress = replace(progress, phase=Phase.PROGRESSING, halt=None, healthy_since=healthy_since)
    if (waiting_for := _waiting_for(progress, fleet, evidence, requests, now)) is None:
        return counted(next_wave(progress, fleet), fleet)
    return counted(replace(progress, waiting_for=str(waiting_for)), fleet)


def passes(before: Progress, after: Progress) -> bool:
    """Whether `advance` has ended a wave. A full promotion needs no evidence."""
    ended = after.wave != before.wave or (after.phase is Phase.COMPLETE and before.phase is not Phase.COMPLETE)
    return ended and (EVERY_STAGE not in after.promoted_stages or not before.pending)


def _update_failures(progress: Progress, spec: Rollout, unready: Mapping[str, Unready], now: datetime) -> Progress:
    """Update the failures. A failed unit stays failed until it is healthy. A newly granted permission restarts the timeout."""
    if shared := unready.get(SHARED):
        unready = {**unready, **{unit: max(shared, unready.get(unit, shared)) for unit in progress.current}}
    judged = {unit: unready[unit] for unit in progress.changed.intersection(unready)}
    failed = progress.failures - progress.forbidden
    awaited = {unit: progress.unhealthy.get(unit, now) for unit, why in judged.items() if why is Unready.NOT_YET}
    unhealthy = {unit: at for unit, at in awaited.items() if unit not in failed and (now - at).total_seconds() < spec.timeout}
    failures = frozenset(judged.keys() - unhealthy.keys())
    return replace(
        progress,
        failures=failures,
        accepted=progress.accepted & failures,
        forbidden=frozenset(unit for unit, why in judged.items() if why is Unready.FORBIDDEN),
        unhealthy=unhealthy,
        applied_at=progress.applied_at or now,
    )


def _update_overdue(progress: Progress, fleet: Fleet) -> Progress:
    """Remove the current wave from the overdue units. A source must not interrupt a promoted stage, so it keeps `restarts`."""
    if progress.overdue.isdisjoint(progress.current):
        return progress
    overdue = progress.overdue - progress.current
    promoted = bool(overdue) and fleet.stage_of(overdue).name in progress.promoted_stages
    return replace(progress, overdue=overdue, restarts=progress.restarts if promoted else 0)


def _apply_promotion(progress: Progress, before: Progress, fleet: Fleet, request: str) -> Progress:
    if not before.is_promoted_by(request):
        return progress
    if request == before.promotion and before.healthy_since and before.waiting_for == WaitingFor.INTERVAL:
        return replace(progress, healthy_since=before.healthy_since - timedelta(seconds=fleet.spec.interval))
    stage = before.next_stage if request == before.promotion else EVERY_STAGE
    return replace(progress, promoted_stages=progress.promoted_stages | {stage})


def _waiting_for(progress: Progress, fleet: Fleet, evidence: Evidence, requests: Requests, now: datetime) -> WaitingFor | None:
    """What the rollout waits for, or None.

    Only the current wave must stay healthy for the interval, because one of many earlier units is always scaling up.
    """
    if progress.pending and EVERY_STAGE in progress.promoted_stages:
        return None
    if progress.pending and requests.paused:
        return WaitingFor.RESUME
    if progress.healthy_since is None:
        return WaitingFor.HEALTH
    waits = {
        WaitingFor.INTERVAL: progress.pending and progress.wave and _interval_left(progress, fleet.spec, now) > 0,
        WaitingFor.STATUS: progress.current and evidence.settles(progress, now),
        WaitingFor.PROMOTION: _needs_promotion(progress, fleet),
        WaitingFor.HEALTH: progress.unhealthy or evidence.unread,
    }
    return next((what for what, applies in waits.items() if applies), None)


def _interval_left(progress: Progress, spec: Rollout, now: datetime) -> float:
    return spec.interval - (now - (progress.healthy_since or now)).total_seconds()


def _needs_promotion(progress: Progress, fleet: Fleet) -> bool:
    stage = fleet.stage_of(progress.pending)
    return stage.manual and stage.name not in progress.promoted_stages


def may_start(progress: Progress, fleet: Fleet, requests: Requests) -> bool:
    """Whether the first wave of a new change starts at once. It needs no evidence if it has only canaries or changed units."""
    wave = next(fleet.waves(progress.pending, progress.first, progress.overdue), frozenset())
    unproven = progress.earlier - progress.first
    spreads = bool(unproven) and not wave <= progress.changed | progress.first and fleet.rank(wave) >= fleet.rank(unproven)
    return not (spreads or _needs_promotion(progress, fleet) or (requests.paused and progress.pending))


def next_check(progress: Progress, spec: Rollout, evidence: Evidence, now: datetime) -> float | None:
    """Seconds until time alone changes the result of `advance`."""
    if progress.phase is not Phase.PROGRESSING:
        return None
    waits = [spec.timeout - (now - since).total_seconds() for since in progress.unhealthy.values()]
    waits += [_interval_left(progress, spec, now)] if progress.waiting_for == WaitingFor.INTERVAL else []
    waits += evidence.settles(progress, now).values() if progress.waiting_for == WaitingFor.STATUS else ()
    soon = progress.due or (progress.waiting_for == WaitingFor.STATUS and not waits)
    return 0.0 if soon else max(min(waits), 0.0) if waits else None


def within(progress: Progress, fleet: Fleet) -> Progress:
    """The progress without the units that have left the scope. A halt stays even if the units that caused it have left."""
    lists = {name: getattr(progress, name) & fleet.units for name in UNIT_LISTS}
    lists["failures"] |= progress.failures - progress.accepted if progress.is_lasting else frozenset()
    return replace(progress, **lists)


def next_wave(progress: Progress, fleet: Fleet) -> Progress:
    """Start the next wave, or complete the rollout if no unit waits."""
    waves = fleet.waves(progress.pending, progress.first, progress.overdue)
    units = progress.pending if EVERY_STAGE in progress.promoted_stages else next(waves, frozenset())
    if not units:
        kept = {name: getattr(progress, name) for name in _KEPT_AT_THE_END}
        return Progress(settled=progress.settled | progress.changing, **kept)
    return replace(
        progress,
        wave=progress.wave + 1,
        stage=fleet.stage_of(units).name,
        waiting_for="",
        earlier=(progress.earlier | progress.current) - units,
        current=units,
        pending=progress.pending - units,
        recovering=progress.recovering & (progress.pending | units),
        unhealthy={unit: since for unit, since in progress.unhealthy.items() if unit not in units},
        first=progress.first - units,
        unstarted=False,
        applied_at=None,
        healthy_since=None,
    )


def counted(progress: Progress, fleet: Fleet) -> Progress:
    """The progress with the counts and the stage name that users see."""
    behind = progress.pending.union(progress.failures & fleet.units, progress.due, progress.unhealthy)
    return replace(
        progress,
        total=len(fleet.units),
        updated=len(fleet.units) - len(behind),
        waves=progress.wave + fleet.wave_count(progress.pending, progress.first),
        next_stage=fleet.stage_of(progress.pending).name,
    )
