"""Decides what `copyhold rollout promote`, `pause` and `resume` do with a parent. Each raises Blocked if it cannot act.

The commands only set annotations, which the controller then handles. A rollout updates its `pending` units in waves.
`promote` starts a manual stage or skips a wait. `resume` ends a pause, or a *halt*: the stop after too many failed units.
`digests.rendered` is the ID of the change that is rolled out.
"""

from collections.abc import Mapping
from dataclasses import field

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import PAUSE_ROLLOUT, PROMOTE_ROLLOUT, RESUME_ROLLOUT
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.rollout.progress import Phase, Progress, Requests, WaitingFor
from copyhold.policy.wording.lists import counted, some

_NOT_BLOCKING = (Reason.FAILED, Reason.UNHEALTHY, Reason.PRUNE_BLOCKED, Reason.ROLLOUT_HALTED)
"""The reasons of Ready=False with which the controller still handles the annotations."""

_UNOBSERVED = "the controller has not observed the latest change: check that it runs, and run this command again"
_RETRY_AFTER_EDIT = "if you have just edited a source, run this command again"


@value_class
class Action:
    """The message for the user, and the annotations to patch. None removes an annotation."""

    message: str
    annotations: Mapping[str, str | None] = field(default_factory=dict)


def command(verb: str, parent: Parent) -> str:
    """The command line of a `copyhold rollout` command for this parent."""
    return f"copyhold rollout {verb} {parent.name}" + (f" -n {parent.namespace}" if parent.namespace else "")


def is_current(parent: Parent) -> bool:
    """Whether the controller has observed the spec and handled the annotations, so that a command can trust the status.

    A blocked or cordoned parent handles no annotation, so only its spec counts.
    """
    progress = Progress.of(parent.status)
    requests = Requests.of(parent.annotations)
    pausable = progress.phase is Phase.PROGRESSING and bool(progress.pending)
    pause_is_unhandled = pausable and requests.paused != (progress.waiting_for == WaitingFor.RESUME)
    change_is_unchecked = pausable and not progress.position.wave and not progress.waiting_for
    request_is_unhandled = progress.is_resumed_by(requests.resume) or progress.is_promoted_by(requests.promote)
    unanswered = request_is_unhandled or pause_is_unhandled or change_is_unchecked
    return _is_observed(parent) and (not unanswered or bool(obstacle(parent)))


def promote(parent: Parent, *, full: bool = False, change: str | None = None) -> Action:
    """Start the waiting stage, or end the interval. `full` skips all waiting. `change` is the only change to promote."""
    progress = _active_progress(parent)
    requests = Requests.of(parent.annotations)
    _check_change(parent, change, "promoted")
    _check_not_halted(parent)

    if not progress.full_promotion:  # no unit waits
        state = "the rollout is complete" if progress.phase is Phase.COMPLETE else "the last wave has started"
        message = f"{state}, so there is nothing to promote: {_RETRY_AFTER_EDIT}"
        if full:
            return Action(message)
        raise _refusal(parent, message)
    if full or requests.promote == progress.full_promotion:  # a plain promotion must not replace a pending full one
        return Action(f"fully promoted the change {progress.digests.rendered}", {PROMOTE_ROLLOUT: progress.full_promotion})

    # A plain promotion needs a rollout that waits for its interval or for a manual stage.
    skip = f"add --full to update {_units(parent, len(progress.pending))} at once"
    if requests.paused:
        raise _refusal(parent, f"the rollout is paused: run `{command('resume', parent)}` first, or {skip}")
    if progress.waiting_for == WaitingFor.RESUME:
        raise _refusal(parent, _UNOBSERVED)
    if not progress.promotion:
        wait = f"follow them with `{command('status', parent)}` and promote later"
        raise _refusal(parent, f"the updated targets are not healthy yet: {wait}, or {skip}")

    outcome = "ended the interval for" if progress.waiting_for == WaitingFor.INTERVAL else "promoted"
    return Action(f"{outcome} the change {progress.digests.rendered}", {PROMOTE_ROLLOUT: progress.promotion})


def promotion_result(before: Parent, after: Parent, value: str) -> str:
    """Describe the effect of a promotion. `after` is the first version that has handled `value`, and `before` precedes it."""
    old = Progress.of(before.status)
    new = Progress.of(after.status)
    if old.digests.rendered != new.digests.rendered or not old.is_promoted_by(value):
        cause = "the rollout has reached another change or step"
        if old.digests.rendered != new.digests.rendered:
            cause = f"the change ID has changed from {old.digests.rendered} to {new.digests.rendered}"
        remedy = f"check `{command('status', after)}`, and run this command again"
        raise _refusal(after, f"nothing was promoted, because {cause}: {remedy}")
    _check_not_halted(after)

    if value == old.full_promotion:
        paused = "; the pause remains for the next change" if Requests.of(after.annotations).paused else ""
        return f"Copyhold updates {_units(after, len(old.pending))} at once{paused}"
    if new.position.wave == old.position.wave:
        return _promotion_hint(after) or "the next wave starts when the earlier ones are healthy"
    stage = f" of the stage {new.position.stage}" if new.position.stage else ""
    rest = f", and {len(new.pending)} more will follow" if new.pending else ""
    return f"wave {new.position.wave} starts with {_units(after, len(new.position.current))}{stage}{rest}"


def pause(parent: Parent) -> Action:
    """Pause the rollout. This also works for a cordoned or blocked parent, so that its rollout does not continue later."""
    progress = stored_progress(parent)
    remedy = f"run `{command('resume', parent)}` to end the pause"
    if Requests.of(parent.annotations).paused:
        return Action(f"already paused: {remedy}")

    waiting = f"{_units(parent, len(progress.pending))} will wait{_next_stage(progress)}"
    effect = waiting if progress.pending else "the next change starts no wave"
    halted = "the rollout is also halted" if progress.phase is Phase.HALTED else ""
    texts = (f"paused: {effect}", remedy, obstacle(parent) or halted)
    return Action("; ".join(filter(None, texts)), {PAUSE_ROLLOUT: "true"})


def resume(parent: Parent, *, change: str | None = None) -> Action:
    """End the pause, or else the halt. One command never ends both, because the user may not know of the halt.

    `change` is the only change to resume.
    """
    progress = stored_progress(parent)
    _check_change(parent, change, "resumed")
    left = f"{_units(parent, len(progress.pending))} left to update{_next_stage(progress)}"
    waiting = left if progress.pending else "no wave is waiting"

    if Requests.of(parent.annotations).paused:
        halt = f"the halt remains: a second `{command('resume', parent)}` continues in spite of {_failed_units(parent)}"
        rest = obstacle(parent) or (halt if progress.phase is Phase.HALTED else "")
        return Action(f"ended the pause, but {rest}" if rest else f"ended the pause: {waiting}", {PAUSE_ROLLOUT: None})
    if _active_progress(parent).phase is Phase.HALTED:
        return Action(f"resumed in spite of {_failed_units(parent)}: {waiting}", {RESUME_ROLLOUT: progress.resume_token})
    return Action("; ".join(filter(None, ("the rollout is neither paused nor halted", _promotion_hint(parent)))))


def stored_progress(parent: Parent) -> Progress:
    """The rollout in the status, if the parent can have one."""
    if parent.deleting:
        raise Blocked(Reason.DELETING, f"{parent} is being deleted, and a deletion has no waves")
    if "rollout" not in (parent.object.get("spec") or {}):
        raise Blocked(Reason.INVALID, f"{parent} has no spec.rollout, so every change is applied at once: set it to get waves")
    return Progress.of(parent.status)


def _active_progress(parent: Parent) -> Progress:
    """The rollout, if the controller works on it and has observed the spec."""
    progress = stored_progress(parent)
    if cause := obstacle(parent):
        raise _refusal(parent, cause)
    if not _is_observed(parent):
        raise _refusal(parent, _UNOBSERVED)
    return progress


def _is_observed(parent: Parent) -> bool:
    return bool(ready_of(parent.status)) and parent.status.get("observedGeneration") == parent.generation


def obstacle(parent: Parent) -> str:
    """The reason why the controller ignores the annotations, with the remedy. Empty if it handles them."""
    ready = ready_of(parent.status)
    if parent.cordoned:
        return "the parent is cordoned: set spec.cordoned to false to continue"
    if _is_observed(parent) and ready["status"] == "False" and ready["reason"] not in _NOT_BLOCKING:
        return f"the parent is blocked ({ready['reason']}): {ready['message']}"
    return ""


def _check_change(parent: Parent, change: str | None, participle: str) -> None:
    """Refuse if the user has named another change than the present one. `participle` is "promoted" or "resumed"."""
    if change is not None and change != (present := _active_progress(parent).digests.rendered):
        review = f"review it with `{command('status', parent)}`, and pass its ID"
        raise _refusal(parent, f"nothing was {participle}: the present change is {present}, not {change!r}: {review}")


def _check_not_halted(parent: Parent) -> None:
    if Progress.of(parent.status).phase is Phase.HALTED:
        twice = " twice (the first ends the pause)" if Requests.of(parent.annotations).paused else ""
        remedy = f"correct or revert the change and run this command again, or run `{command('resume', parent)}`{twice}"
        raise _refusal(parent, f"the rollout is halted by {_failed_units(parent)}, and a promotion ends no halt: {remedy}")


def _promotion_hint(parent: Parent) -> str:
    progress = Progress.of(parent.status)
    hint = f"the stage {progress.summary.next_stage} waits for its promotion: run `{command('promote', parent)}`"
    return hint if progress.waiting_for == WaitingFor.PROMOTION else ""


def _next_stage(progress: Progress) -> str:
    return f", starting with the stage {progress.summary.next_stage}" if progress.summary.next_stage else ""


def _failed_units(parent: Parent) -> str:
    progress = Progress.of(parent.status)
    names = sorted(progress.health.unaccepted)
    return f"{_units(parent, len(names), 'failed ')} ({some(names)})"


def _units(parent: Parent, count: int, adjective: str = "") -> str:
    """A count with the noun for the parent's units, such as "3 failed namespaces"."""
    noun = "tenant" if parent.object["spec"].get("scope") == ScopeKind.TENANT else "namespace"
    return counted(count, adjective + noun)


def _refusal(parent: Parent, text: str) -> Blocked:
    return Blocked(Reason.WAITING, f"{parent}: {text}")
