"""Decides what a new revision means for a rollout: it continues, starts again with the canaries, or stays halted.

A *revision* is one version of the spec and of the sources that the units share. It reaches the `pending` units in waves.
A *halted* rollout has stopped because too many units have failed, and only a revision that fixes the failure restarts it.
If a source changes faster than the waves pass, each restart begins with the canaries, and the last units *starve*. The units that
still waited at a restart are therefore *overdue*. After `MAX_RESTARTS`, a newer revision is *deferred* for their wave.
"""

from dataclasses import replace

from copyhold.apis.values import value_class
from copyhold.policy.rollout.advance import may_start, next_wave, with_summary, without_departed_units
from copyhold.policy.rollout.halt import Rendered
from copyhold.policy.rollout.progress import EVERY_STAGE, Phase, Progress, Requests, WaitingFor
from copyhold.policy.rollout.sections import Position
from copyhold.policy.rollout.waves import Fleet, Units

MAX_RESTARTS = 2
"""The number of consecutive restarts that sources may cause. A later version then waits until an overdue wave is applied."""


@value_class
class Revision:
    """The result of planning all units. Each group is represented by a digest of its spec and its shared sources."""

    digest: str  # a digest of the generation and the shared sources
    declared: str  # a digest of the part of the spec that is rolled out
    groups: frozenset[str]  # the groups that follow the waves
    changing: frozenset[str]  # the groups that some unit has not received yet
    outdated: Units  # the units that need a change
    rendered: Rendered  # the digests of all targets, which a halt is compared with
    unready: Units = frozenset()  # the units with a failing target
    retried: Units = frozenset()  # the units in which the change may fix or cause a failure
    recovering: Units = frozenset()  # the units with an Unhealthy target that does not change
    same_output: bool = False  # the same units wait for the same targets as in the previous revision
    returning: Units = frozenset()  # with `revert: Immediate`: the units in which nothing waits but a revert
    replaced: Units = frozenset()  # the units in which an applied target is not healthy, and gets another payload


def is_deferred(before: Progress, revision: Revision, requests: Requests) -> bool:
    """Whether the rollout continues with the previous version of its sources.

    A revert or an edit is never deferred. Neither is a version that arrives at a manual stage, so that the user promotes it.
    """
    if not is_starving(before, requests) or revision.digest == before.digests.revision:
        return False

    fully_promoted = before.is_promoted_by(requests.promote) and requests.promote != before.promotion
    edited = revision.declared != before.digests.declared
    at_manual_stage = before.waiting_for == WaitingFor.PROMOTION and not before.backlog.superseded
    reverted = not revision.returning.isdisjoint(revision.outdated)
    urgent = fully_promoted or edited or reverted or at_manual_stage
    return not urgent and before.backlog.overdue <= revision.outdated


def is_starving(progress: Progress, requests: Requests) -> bool:
    """Whether the sources change so often that some units would never be updated."""
    running = progress.phase is Phase.PROGRESSING and not requests.paused
    return running and progress.backlog.restarts >= MAX_RESTARTS and bool(progress.backlog.overdue)


def begin(before: Progress, fleet: Fleet, revision: Revision, requests: Requests, *, superseded: bool = False) -> Progress:
    """The rollout of this revision. The caller stores it before the first write. It is `superseded` if a newer one waits."""
    # 1. If no group has changed, the rollout continues as it is.
    progress = _with_revision(without_departed_units(before, fleet), revision, superseded=superseded)
    same_groups = bool(before.digests.declared) and revision.groups == before.digests.groups
    if revision.digest == before.digests.revision or same_groups:
        return _with_reverts(progress, revision)

    # 2. A fix, or any other output, is a new change.
    fixed = _fixes_halt(progress, before, revision)
    if fixed or not revision.same_output:
        progress = _as_new_change(progress)

    # 3. Start again after a fix, or if a unit that no longer waits needs this revision.
    reaches_more_units = before.phase is not Phase.HALTED and not revision.outdated <= progress.pending
    if fixed or reaches_more_units:
        edited = revision.declared != before.digests.declared
        progress = _with_reverts(_restart(progress, fleet, revision, fixed=fixed, edited=edited), revision)
        if may_start(progress, fleet, requests):
            progress = next_wave(progress, fleet)
        return with_summary(progress, fleet)

    # 4. Otherwise the rollout keeps its position or its halt, and only the set of waiting units changes.
    pending = revision.outdated | progress.backlog.first
    overdue = progress.backlog.overdue & (pending | progress.due)
    backlog = replace(progress.backlog.having(pending), overdue=overdue)
    return with_summary(_with_reverts(replace(progress, backlog=backlog), revision), fleet)


def _with_reverts(progress: Progress, revision: Revision) -> Progress:
    """Select the units that skip the waves, because they only return to their state before the rollout.

    Those that joined during a halt have no such state. They skip the waves if all other waiting units do.
    """
    backlog = progress.backlog
    reverting = revision.returning & backlog.pending & (revision.outdated | backlog.first)
    if reverting and backlog.pending <= reverting | backlog.joined:
        reverting = backlog.pending
    return replace(progress, backlog=replace(backlog, reverting=reverting))


def _with_revision(progress: Progress, revision: Revision, *, superseded: bool) -> Progress:
    digests = replace(
        progress.digests,
        revision=revision.digest,
        declared=revision.declared,
        changing=revision.changing,
        unchanged=revision.groups - revision.changing,
    )
    backlog = replace(progress.backlog, superseded=superseded)
    halt = progress.halt and progress.halt.within(revision.rendered)
    return replace(progress, digests=digests, backlog=backlog, halt=halt)


def _as_new_change(progress: Progress) -> Progress:
    """Give the change a new ID. Earlier promotions are not valid for it."""
    return replace(
        progress,
        digests=replace(progress.digests, rendered=progress.digests.revision),
        handled=replace(progress.handled, promoted_stages=frozenset()),
        backlog=replace(progress.backlog, unstarted=True),
    )


def _fixes_halt(progress: Progress, before: Progress, revision: Revision) -> bool:
    """Whether the rollout is halted, and this revision fixes the cause."""
    if before.phase is not Phase.HALTED:
        return False

    failed = progress.health.unaccepted
    if before.halt is None:
        retried = revision.retried & revision.unready
        return _is_fixed_without_halt(
            failed, progress.pending, outdated=revision.outdated, retried=retried, replaced=revision.replaced
        )
    edited = revision.declared != before.digests.declared
    return before.halt.is_fixed(revision.rendered, edited=edited, failing=failed <= revision.unready)


def _restart(progress: Progress, fleet: Fleet, revision: Revision, *, fixed: bool, edited: bool) -> Progress:
    """Restart the rollout before its first wave.

    The health of the units with the previous change still counts, unless the new revision has `fixed` a halt.
    """
    # The units that get another attempt lose their failures and their timers.
    first = _first_units(progress, fleet, revision, fixed=fixed, edited=edited) & fleet.units
    retrying = progress.failures & revision.retried
    if fixed or edited:
        retrying |= first

    failures = frozenset() if progress.phase is Phase.COMPLETE else (progress.failures & fleet.units) - retrying
    earlier = frozenset() if fixed else (progress.position.earlier | progress.applied) - retrying
    health = replace(
        progress.health.with_timers_of(earlier),
        failures=failures,
        accepted=progress.health.accepted & failures,
        forbidden=progress.health.forbidden & failures,
        recovering=revision.recovering,
    )

    # The units that were left waiting become overdue. Only a restart by a source counts against `MAX_RESTARTS`.
    still_waiting = progress.backlog.overdue or (progress.pending | progress.due)
    overdue = frozenset() if fixed else still_waiting & revision.outdated
    restarts = _count_restart(progress) if overdue and not edited else 0
    backlog = replace(progress.backlog.having(revision.outdated | first), first=first, overdue=overdue, restarts=restarts)

    return replace(
        progress,
        phase=Phase.PROGRESSING,
        waiting_for="",
        halt=None,
        position=Position(earlier=earlier, applied_at=progress.position.applied_at),
        backlog=backlog,
        health=health,
        handled=replace(progress.handled, promoted_stages=progress.handled.promoted_stages - {EVERY_STAGE}),
    )


def _count_restart(progress: Progress) -> int:
    """The new number of restarts. If the rollout has waited for a user, the source has not caused the delay."""
    if progress.waiting_for in (WaitingFor.PROMOTION, WaitingFor.RESUME):
        return progress.backlog.restarts
    return progress.backlog.restarts + 1


def _first_units(progress: Progress, fleet: Fleet, revision: Revision, *, fixed: bool, edited: bool) -> Units:
    """The units that precede the others of their stage when the rollout restarts.

    After a fix, these are the last wave and the failed units. Otherwise the interrupted wave has not passed its checks, so the
    next wave repeats units that already have the previous change. After an edit, the updated units that are not healthy come
    first too: the edit may fix them, so they must not block it.
    """
    if fixed:
        return progress.position.current | progress.health.unaccepted

    changed = (progress.position.earlier | progress.applied) - progress.failures
    first = progress.backlog.first
    if edited:
        first |= changed & revision.unready & revision.outdated

    # In the first stage that needs this revision, repeat one wave of the units that have the previous change.
    stage = fleet.stage_of(revision.outdated)
    repeated_wave = next(fleet.waves(changed & revision.outdated & fleet.members[stage]), frozenset())
    if repeated_wave:
        stage_is_one_wave = fleet.batch_size(stage) >= len(fleet.members[stage])
        return first if stage_is_one_wave else first | repeated_wave

    # Otherwise repeat the interrupted wave, unless it is of a later stage.
    is_of_later_stage = fleet.rank(progress.applied) > fleet.rank(revision.outdated)
    return first if is_of_later_stage else first | progress.applied


def _is_fixed_without_halt(failed: Units, pending: Units, *, outdated: Units, retried: Units, replaced: Units) -> bool:
    """Whether a revision is a fix, if the status has no `Halt` with the digests of what has failed.

    If no unit waits, it is enough that the revision retries a failed unit. Otherwise the waiting units must no longer need a
    change, or an unhealthy target of a failed unit must be `replaced`. A target whose apply was refused proves no fix, because it
    looks changed after any edit.
    """
    if not pending:  # the failed change cannot spread
        return not failed.isdisjoint(retried)
    is_reverted = pending.isdisjoint(outdated)
    return is_reverted or not failed.isdisjoint(replaced)
