"""The findings of a rollout: a halt, a pause, a manual stage, or a running wave."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from functools import partial

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.findings.finding import GRACE, Action, Finding, Urgency, changed_at, of_condition
from copyhold.policy.findings.places import ListedTargets
from copyhold.policy.health.rules import is_awaited
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.report.failure_parts import failures_in
from copyhold.policy.rollout.advance import wave_deadline
from copyhold.policy.rollout.progress import Phase, Progress, Requests, WaitingFor
from copyhold.policy.rollout.steering import command, obstacle
from copyhold.policy.rollout.workloads import pod_hint
from copyhold.policy.rotation.commands import undo_commands


def rollout_findings(parent: Parent, targets: ListedTargets, now: datetime) -> Iterator[Finding]:
    """A parent that is blocked has none, because no action on its rollout would help."""
    if "rollout" not in parent.status or parent.deleting or obstacle(parent):
        return
    progress = Progress.of(parent.status)
    ready = ready_of(parent.status)
    finding = partial(Finding, subject=parent, detail=ready.get("message", ""), command=f"copyhold plan {parent.argument}")
    updated = f"{progress.updated} of {progress.total} updated"
    idle_since = progress.position.healthy_since or changed_at(ready)
    only = f" --change {progress.digests.rendered}" if progress.digests.rendered else ""

    if progress.phase is Phase.HALTED:
        places = targets.places(units=progress.health.unaccepted | progress.pending)
        next_step = next(iter(undo_commands(parent, ())), f"copyhold explain {parent.argument}")
        halt = of_condition(parent, ready, Urgency.FAILED, next_step, places)
        halt = replace(halt, failures=failures_in(parent.status))
        yield replace(halt, reason=Reason.ROLLOUT_HALTED, action=Action.RESUME, action_command=command("resume", parent) + only)
    elif Requests.of(parent.annotations).paused:
        yield finding(
            urgency=Urgency.WAITING if progress.pending else Urgency.NOTE,
            reason=Reason.ROLLOUT_PAUSED,
            summary=f"The rollout is paused, with {updated}.",
            remedy="Review the waiting changes, and then resume the rollout.",
            since=idle_since if progress.pending else None,
            places=targets.places(units=progress.pending),
            action=Action.RESUME,
            action_command=command("resume", parent) + only,
        )
    elif progress.waiting_for == WaitingFor.PROMOTION:
        yield finding(
            urgency=Urgency.WAITING,
            reason=Reason.PROMOTION_NEEDED,
            summary=f"The stage {progress.summary.next_stage} waits for its promotion, with {updated}.",
            remedy=f"Review the change {progress.digests.rendered}, and then promote it.",
            since=idle_since,
            places=targets.places(units=progress.pending),
            action=Action.PROMOTE,
            action_command=command("promote", parent) + only,
        )
    elif progress.phase is Phase.PROGRESSING:
        yield from _running(parent, progress, targets, now)


def _running(parent: Parent, progress: Progress, targets: ListedTargets, now: datetime) -> Iterator[Finding]:
    """The Ready message names the wave, and the targets that are not healthy."""
    ready = ready_of(parent.status)
    places = targets.places(units=progress.position.current | progress.pending)
    note = replace(
        of_condition(parent, ready, Urgency.NOTE, command("status", parent), places),
        reason="RolloutProgressing",
        since=progress.position.applied_at,
    )
    if _is_late(parent, progress, now):
        remedy = "The wave has exceeded spec.rollout.timeout: check that the controller runs."
        yield replace(note, urgency=Urgency.FAILED, reason="RolloutStalled", remedy=remedy)
    elif ready.get("status") != "False":  # a failure has its own finding, with the same message
        hint = pod_hint(record.key for record in targets.records if is_awaited(record))
        yield replace(note, remedy=hint and f"{hint[0].upper()}{hint[1:]}.")


def _is_late(parent: Parent, progress: Progress, now: datetime) -> bool:
    try:
        spec = parent.intent().rollout
    except Invalid:  # the controller has accepted the spec, so it has a newer version than this command
        return False
    deadline = wave_deadline(progress, spec) if spec else None
    return deadline is not None and now - deadline >= GRACE
