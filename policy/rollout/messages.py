"""The messages about a rollout, for the status and for Events.

A *wave* is a set of units that get a change together, and a *stage* is a group of waves, such as the canaries. A user *promotes*
a rollout to start a manual stage or to skip a wait, and *resumes* it after a pause, or after failures have *halted* it.
"""

from collections.abc import Iterator, Sequence

from copyhold.apis.kind import Parent
from copyhold.apis.meta import PAUSE_ROLLOUT, PROMOTE_ROLLOUT, RESUME_ROLLOUT
from copyhold.apis.reasons import Reason
from copyhold.apis.seen import MissingTarget
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.advance import SETTLE
from copyhold.policy.rollout.progress import Phase, Progress, Requests, WaitingFor
from copyhold.policy.rollout.steering import command
from copyhold.policy.wording.lists import counted, some

MAX_NAMES = 10
"""The maximum number of targets that a message names."""

Event = tuple[str, Reason, str]
"""The type, the reason and the note of an Event."""

_MISSING = (Reason.ROLLOUT_PENDING, MissingTarget())
"""The `reason` and the `seen` of a record whose target was deleted while it waited for its wave."""


def position(progress: Progress, parent: Parent) -> str:
    """The current wave, with its stage."""
    name = stage_name(progress, parent)
    if not progress.position.wave:
        return f"before wave 1 of {progress.summary.waves}"
    stage = f" (stage {name})" if name else ""
    return f"wave {progress.position.wave} of {progress.summary.waves}{stage}"


def stage_name(progress: Progress, parent: Parent) -> str:
    """The current stage, if the parent has `spec.rollout.stages`."""
    spec = parent.object.get("spec") or {}
    rollout = spec.get("rollout") or {}
    return progress.position.stage if rollout.get("stages") else ""


def next_step(progress: Progress, parent: Parent) -> list[str]:
    """Messages about what a progressing rollout waits for, apart from the health of targets."""
    waits: dict[str, str] = {
        WaitingFor.INTERVAL: "waiting for spec.rollout.interval",
        WaitingFor.STATUS: f"waiting up to {SETTLE:.0f} s for a restart, or for a status that is newer than the apply",
    }
    newer_source = (
        "a source has changed again, and Copyhold first updates a wave of the namespaces that were already waiting: "
        f"to start with the newest version now, run `{command('pause', parent)}` and then `{command('resume', parent)}`"
    )
    messages = []
    if progress.waiting_for in waits:
        messages.append(waits[progress.waiting_for])
    if progress.backlog.superseded:
        messages.append(newer_source)
    return messages + user_step(progress, parent)


def user_step(progress: Progress, parent: Parent) -> list[str]:
    """The message about the action that a user must take before the next wave, if any."""
    if progress.waiting_for == WaitingFor.RESUME:
        return [f"the rollout is paused: run `{command('resume', parent)}`, or remove the annotation {PAUSE_ROLLOUT}"]
    if progress.waiting_for == WaitingFor.PROMOTION:
        remedy = f"run `{command('promote', parent)}`, or set the annotation {PROMOTE_ROLLOUT}={progress.promotion}"
        return [f"the stage {progress.summary.next_stage} waits for its promotion: {remedy}"]
    return []


def halt_remedy(progress: Progress, undo: Sequence[str] = ()) -> str:
    """The other changes that wait, and how to end the halt."""
    notes, remedy = halt_parts(progress, f"continue with the annotation {RESUME_ROLLOUT}={progress.resume_token}", undo)
    return "; ".join([*notes, remedy])


def halt_parts(progress: Progress, how_to_resume: str, undo: Sequence[str] = ()) -> tuple[list[str], str]:
    """The notes and the remedy of `halt_remedy`. Each client has its own words for `how_to_resume`.

    `undo` has the commands that restore the generated Secrets of the failed change, which no revert brings back.
    """
    notes = []
    if joined := sorted(progress.backlog.joined):
        notes.append(f"{some(joined)} joined during the halt and did not get the failed targets")
    if others := sorted(progress.halt.others if progress.halt else ()):
        notes.append(f"other changes wait too ({some(others, MAX_NAMES)}), unless their group has policy.rollout: Immediate")
    if progress.health.unaccepted <= progress.health.forbidden:
        return notes, "the rollout continues when this cause is removed"  # a missing permission, or a full quota
    if undo:
        commands = " and ".join(f"`{each}`" for each in undo)
        return notes, f"restore the previous values with {commands} and revert any edit that has caused them, or {how_to_resume}"
    return notes, f"correct or revert the change, or {how_to_resume}"


def missing_targets(records: RecordIndex) -> str:
    """The message about the deleted targets that cannot be repaired before their wave, or "" if there are none."""
    names = sorted(str(key) for key, record in records.failed.items() if (record.reason, record.seen) == _MISSING)
    if not names:
        return ""
    remedy = "to create them sooner, revert the change, or resume or promote the rollout"
    return f"{counted(len(names), 'target')} deleted while waiting for a wave ({some(names, MAX_NAMES)}): {remedy}"


def wave_event(progress: Progress, parent: Parent) -> Event:
    """The Event about a wave that has just started."""
    return "Normal", Reason.WAVE_STARTED, f"{position(progress, parent)}: {some(sorted(progress.position.current))}"


def _promotion_events(before: Progress, after: Progress, requests: Requests) -> Iterator[Event]:
    if before.is_promoted_by(requests.promote):
        if after.is_fully_promoted:
            note = "all waiting ends"
        elif before.waiting_for == WaitingFor.PROMOTION:
            note = f"the stage {before.summary.next_stage} may start"
        else:
            note = "the interval ends"
        yield "Normal", Reason.ROLLOUT_PROMOTED, note
    elif after.handled.promoted != before.handled.promoted:
        note = f"{PROMOTE_ROLLOUT} is not for the present change and step: check the rollout, and promote it again"
        yield "Warning", Reason.PROMOTION_IGNORED, note


def events(before: Progress, after: Progress, requests: Requests, parent: Parent) -> Iterator[Event]:
    """The Events for one call of `advance`. The Event for a halt comes from the Ready condition instead."""
    unpaused = before.waiting_for == WaitingFor.RESUME and not requests.paused
    if unpaused or (before.phase is Phase.HALTED and after.phase is Phase.PROGRESSING):
        yield "Normal", Reason.ROLLOUT_RESUMED, f"resumed in wave {before.position.wave}"

    yield from _promotion_events(before, after, requests)
    has_new_wait = (after.waiting_for, after.promotion) != (before.waiting_for, before.promotion)
    if has_new_wait:
        reason = Reason.ROLLOUT_PAUSED if after.waiting_for == WaitingFor.RESUME else Reason.PROMOTION_NEEDED
        for note in user_step(after, parent):
            yield "Normal", reason, note

    if after.due:  # a wave has started, and is not applied yet
        yield wave_event(after, parent)
    elif before.phase is not Phase.COMPLETE and after.phase is Phase.COMPLETE:
        yield "Normal", Reason.ROLLOUT_COMPLETED, f"{after.updated} of {after.total} updated, {len(after.failures)} failed"
