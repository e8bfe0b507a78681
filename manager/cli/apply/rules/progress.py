"""Reads from a parent's status whether a command has to wait any longer."""

from enum import StrEnum
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.policy.agenda.requests import HANDLED, gets_answers, handled_token, requested_token
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.rollout.messages import user_step
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.steering import is_current


class State(StrEnum):
    """The state of an applied or deleted parent, in words that follow its name."""

    UNOBSERVED = "waits for the controller"
    WORKING = "is in progress"
    DEPENDENT = "waits for another parent"
    NEEDS_USER = "waits for you"
    FAILED = "has failed"
    READY = "is Ready"
    DELETED = "is deleted"


class Outcome(NamedTuple):
    """A state, and the controller's message about it."""

    state: State
    message: str = ""
    needs_confirmation: bool = False
    needs_tenant: bool = False


CORDONED = Outcome(State.NEEDS_USER, "it is cordoned, so nothing is applied or pruned: set spec.cordoned: false")


def argument(parent: Parent) -> str:
    """The parent as an argument of kubectl and of `copyhold delete`."""
    word = next(iter(parent.kind.short_names), "") if parent.traits.has_groups else ""
    return f"{word or parent.kind.crd_name}/{parent.name}" + (f" -n {parent.namespace}" if parent.namespace else "")


def outcome_of(parent: Parent) -> Outcome:
    """The outcome that the status reports for the current generation."""
    ready = ready_of(parent.status)
    observed = ready.get("observedGeneration") or parent.status.get("observedGeneration")
    has_rollout = "rollout" in parent.status and not (parent.deleting or parent.cordoned)
    if not ready or observed != parent.generation or (has_rollout and not is_current(parent)):
        return Outcome(State.UNOBSERVED)

    reason, message = ready.get("reason"), ready.get("message", "")
    true_conditions = (condition for condition in parent.status["conditions"] if condition["status"] == "True")
    messages = {condition["type"]: condition.get("message", "") for condition in true_conditions}
    progress = Progress.of(parent.status)
    # A rollout that still progresses has tolerated its failures so far.
    is_tolerated = has_rollout and progress.phase is Phase.PROGRESSING and reason in (Reason.FAILED, Reason.UNHEALTHY)
    if blocked := messages.get(Reason.PRUNE_BLOCKED):
        state = State.FAILED if reason == Reason.FAILED and not is_tolerated else State.NEEDS_USER
        return Outcome(state, message if blocked in message else f"{message}; {blocked}", needs_confirmation=True)

    if ready["status"] == "True":
        has_newer_sources = has_rollout and progress.backlog.superseded
        if parent.deleting or has_newer_sources:
            return Outcome(State.WORKING)
        return CORDONED if parent.cordoned else Outcome(State.READY, message)

    if reason == Reason.CORDONED or (has_rollout and user_step(progress, parent)):
        return Outcome(State.NEEDS_USER, message)
    if reason == Reason.DEPENDENCY_NOT_READY:
        return Outcome(State.DEPENDENT, message)
    if ready["status"] == "Unknown" or is_tolerated or reason in (Reason.UNAVAILABLE, Reason.DELETING, Reason.PROGRESSING):
        return Outcome(State.WORKING, message)
    return Outcome(State.FAILED, message, needs_tenant=reason == Reason.NO_TENANT)


def cordoned_outcome(parent: Parent) -> Outcome:
    """The outcome of a cordoned parent, after the result of its comparison."""
    conditions = parent.status.get("conditions") or ()
    drift = [condition["message"] for condition in conditions if condition["type"] == Reason.DRIFTED]
    return Outcome(CORDONED.state, "; ".join([*drift, CORDONED.message]))


class Request(NamedTuple):
    """A request to reconcile. `earlier` is the token that the status had when it was sent."""

    token: str = ""
    earlier: str = ""

    def is_answered(self, live: Parent) -> bool:
        """Whether the status repeats this token, or a later one with which another client has replaced it."""
        handled = handled_token(live)
        return bool(self.token) and handled != self.earlier and handled in (self.token, requested_token(live))

    def is_due(self, live: Parent) -> bool:
        """Whether the annotation must be written: for the first time, or because another client has undone it."""
        is_missing = not self.token or requested_token(live) in ("", self.earlier)
        return gets_answers(live) and is_missing and not self.is_answered(live)

    def outcome(self, live: Parent) -> Outcome:
        """The outcome of the parent. Before the answer, the status can only report progress."""
        outcome = outcome_of(live)
        return outcome if self.is_answered(live) or outcome.state is State.WORKING else Outcome(State.UNOBSERVED)


def may_affect_others(before: Parent, after: Parent) -> bool:
    """Whether a parent may have changed a target that another one reads, or the readiness on which another one depends."""
    return before.status | {HANDLED: ""} != after.status | {HANDLED: ""}
