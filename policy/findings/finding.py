"""A finding: what is wrong or waits, since when, for which namespaces, and the action that ends it."""

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import IntEnum, StrEnum

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.report.failure_parts import Failure

GRACE = timedelta(minutes=1)
"""How long the controller may take to react before that is a finding."""

UNREADABLE = (KeyError, TypeError, ValueError, AttributeError)
"""The errors of parsing a status that another version has written."""


class Urgency(IntEnum):
    """The most urgent comes first."""

    ACCESS = 0  # access exceeds its approval or its end
    FAILED = 1
    WAITING = 2  # for a user's decision
    NOTE = 3  # it is intended, or ends by itself


class Action(StrEnum):
    """The actions that Copyhold can perform for a user. Other findings need an edit."""

    CONFIRM = "confirm"
    PROMOTE = "promote"
    RESUME = "resume"
    REVIEW = "review"


@value_class
class Places:
    """The affected namespaces. If they are not `complete`, any other namespace may be affected too."""

    names: tuple[str, ...] = ()
    complete: bool = True
    is_whole_parent: bool = False  # a namespace that the parent has yet to serve is affected too


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """`detail` is the controller's message, and can quote users. If it states the cause, it is also the headline, `summary`.

    `remedy` adds only what the message lacks. `command` only reads, or asks before it writes.
    `action_command` promotes, resumes or ends without a question, and is only for scripts.
    """

    subject: Parent  # also a permit or a template
    urgency: Urgency
    reason: str
    summary: str
    command: str
    remedy: str = ""
    detail: str = ""
    since: datetime | None = None
    places: Places = field(default_factory=Places)
    action: Action | None = None
    action_command: str = ""
    failures: tuple[Failure, ...] = ()  # the controller's message in parts, which are shown in place of the headline

    @property
    def is_quoted(self) -> bool:
        """Whether the headline is the controller's message."""
        return self.summary == self.detail

    def concerns(self, namespace: str) -> bool:
        """Whether the finding may affect this namespace. "" stands for all."""
        if namespace in ("", self.subject.namespace, *self.places.names):
            return True
        return not self.places.complete and not self.subject.namespace


def changed_at(condition: Manifest) -> datetime | None:
    """When a condition got its status."""
    return parse_time(condition["lastTransitionTime"]) if condition.get("lastTransitionTime") else None


def kubectl(verb: str, subject: Parent) -> str:
    """A kubectl command for the object."""
    word = next(iter(subject.kind.short_names), subject.kind.crd_name)
    return f"kubectl {verb} {word}/{subject.name}" + (f" -n {subject.namespace}" if subject.namespace else "")


def of_condition(subject: Parent, condition: Manifest, urgency: Urgency, command: str, places: Places) -> Finding:
    """The finding whose headline is the message of a condition."""
    reason = condition.get("reason", "")
    message = condition.get("message") or reason
    return Finding(
        subject=subject,
        urgency=urgency,
        reason=reason,
        summary=message,
        detail=message,
        command=command,
        since=changed_at(condition),
        places=places,
    )


def unobserved(subject: Parent, since: datetime, now: datetime) -> Finding:
    """The finding for a change to which the controller has not reacted. At first it is a note, because the result is unknown."""
    is_late = now - since >= GRACE
    return Finding(
        subject=subject,
        urgency=Urgency.FAILED if is_late else Urgency.NOTE,
        reason="Unobserved",
        summary="The controller has not processed the latest change.",
        remedy="Check that a controller runs for this kind." if is_late else "Check again in a minute.",
        command="kubectl get pods --all-namespaces -l app.kubernetes.io/name=copyhold" if is_late else kubectl("get", subject),
        since=since,
        places=Places(complete=False),
    )
