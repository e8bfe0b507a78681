"""Decides what a new revision means for a rollout: it continues, starts again with the canaries, or stays halted."""

from dataclasses import dataclass, replace

from policy.rollout.advance import counted, may_start, next_wave, within
from policy.rollout.halt import Rendered
from policy.rollout.progress import EVERY_STAGE, Phase, Progress, Requests, WaitingFor
from policy.rollout.waves import Fleet, Units

MAX_RESTARTS = 2
"""The number of consecutive restarts that sources may cause. A later version then waits until an overdue wave is applied."""


@dataclass(frozen=True, slots=True)
class Revision:
    """The result of planning all units. Each group is represented by a digest of its spec and its shared sources."""

    digest: str  # a digest of the generation and the shared sources
    declared: str  # a digest of the part of the spec that is rolled out
    groups: frozenset[str]  # those that follow the waves
    changing: frozenset[str]  # those that some unit has not received yet
    outdated: Units  # the units that need a change
    rendered: Rendered
    unready: Units = frozenset()  # the units with a failing target
    retried: Units = frozenset()  # those in which the change may fix or cause a failure
    recovering: Units = frozenset()  # those with an Unhealthy target that does not change
    same_output: bool = False  # the same units wait for the same targets as in the previous revision


def is_deferred(before: Progress, found: Revision, requests: Requests) -> bool:
    """Whether the rollout continues with the previous version of its sources.

    A revert or an edit is never deferred. Neither is a version that arrives at a manual stage, so that the user promotes it.
    """
    full = before.is_promoted_by(requests.promote) and requests.promote != before.promotion
    urgent = full or found.declared != before.declared or (before.waiting_for == WaitingFor.PROMOTION and not before.superseded)
    return is_starving(before, requests) and not urgent and found.digest != before.revision and before.overdue <= found.outdated


def is_starving(progress: Progress, requests: Requests) -> bool:
    """Whether the sources change so often that some units would never be updated."""
    running = progress.phase is Phase.PROGRESSING and not requests.paused
    return running and progress.restarts >= MAX_RESTARTS and bool(progress.overdue)


def begin(before: Progress, fleet: Fleet, found: Revision, requests: Requests) -> Progress:
    """The rollout of this revision. The caller stores it before the first write."""
    progress = replace(
        within(before, fleet),
        revision=found.digest,
        declared=found.declared,
        changing=found.changing,
        settled=found.groups - found.changing,
        superseded=False,
        halt=before.halt and before.halt.within(found.rendered),
    )
    if found.digest == before.revision or (before.declared and found.groups == before.changing | before.settled):
        return progress
    edited, fixed = found.declared != before.declared, _is_fixed(progress, before, found)
    if fixed or not found.same_output:
        progress = replace(progress, rendered=found.digest, promoted_stages=frozenset(), unstarted=True)
    if fixed or (before.phase is not Phase.HALTED and not found.outdated <= progress.pending):
        progress = _restart(progress, fleet, found, fixed=fixed, edited=edited)
        return counted(next_wave(progress, fleet) if may_start(progress, fleet, requests) else progress, fleet)
    pending = found.outdated | progress.first
    return counted(replace(progress, pending=pending, overdue=progress.overdue & (pending | progress.due)), fleet)


def _is_fixed(progress: Progress, before: Progress, found: Revision) -> bool:
    failed = progress.failures - progress.accepted
    if before.phase is not Phase.HALTED:
        return False
    if before.halt is None:  # release 0.2.0 has stored it
        return not failed.isdisjoint(found.retried & found.unready)
    return before.halt.is_fixed(found.rendered, edited=found.declared != before.declared, failing=failed <= found.unready)


def _restart(progress: Progress, fleet: Fleet, found: Revision, *, fixed: bool, edited: bool) -> Progress:
    """Restart the rollout before its first wave.

    The health of units with the previous change still counts, unless it is fixed.
    """
    unfinished = progress.phase is not Phase.COMPLETE
    first = _first_units(progress, fleet, found, fixed=fixed, edited=edited) & fleet.units
    forgiven = first | (progress.failures & found.retried) if fixed or edited else progress.failures & found.retried
    failures = (progress.failures & fleet.units) - forgiven if unfinished else frozenset()
    earlier = frozenset() if fixed else (progress.earlier | progress.applied) - forgiven
    overdue = frozenset() if fixed else (progress.overdue or progress.pending | progress.due) & found.outdated
    # The wait was for a user, so the source did not cause it.
    waited = progress.waiting_for in (WaitingFor.PROMOTION, WaitingFor.RESUME)
    return replace(
        progress,
        phase=Phase.PROGRESSING,
        wave=0,
        stage="",
        waiting_for="",
        earlier=earlier,
        current=frozenset(),
        pending=found.outdated | first,
        failures=failures,
        accepted=progress.accepted & failures,
        forbidden=progress.forbidden & failures,
        recovering=found.recovering,
        unhealthy={unit: since for unit, since in progress.unhealthy.items() if unit in earlier},
        first=first,
        overdue=overdue,
        restarts=progress.restarts + (0 if waited else 1) if overdue and not edited else 0,
        halt=None,
        healthy_since=None,
        promoted_stages=progress.promoted_stages - {EVERY_STAGE},
    )


def _first_units(progress: Progress, fleet: Fleet, found: Revision, *, fixed: bool, edited: bool) -> Units:
    """The units that precede the others of their stage.

    An interrupted wave has not passed, so the next wave contains only units that already have the change. An edit may fix a unit
    that is not healthy yet, so that unit must not block the edit.
    """
    if fixed:
        return progress.current | (progress.failures - progress.accepted)
    changed = (progress.earlier | progress.applied) - progress.failures
    first = progress.first | (changed & found.unready & found.outdated if edited else frozenset())
    stage = fleet.stage_of(found.outdated)
    again = next(fleet.waves(changed & found.outdated & fleet.members[stage]), frozenset())
    if again:
        return first if fleet.batch_size(stage) >= len(fleet.members[stage]) else first | again
    return first | progress.applied if fleet.rank(progress.applied) <= fleet.rank(found.outdated) else first
