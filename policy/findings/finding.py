"""A finding: what is wrong or waits, since when, for which namespaces, and the action that ends it."""

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import IntEnum, StrEnum

from apis.kind import Parent
from apis.meta import Manifest
from apis.values import value_class
from policy.kube.timestamps import parse_time

GRACE = timedelta(minutes=1)
"""How long the controller may take to react before that is a finding."""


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
    """`summary` and `remedy` are one short sentence each. `detail` is the controller's text, and can quote users."""

    subject: Parent  # also a permit or a template
    urgency: Urgency
    reason: str
    summary: str
    remedy: str
    command: str
    detail: str = ""
    since: datetime | None = None
    places: Places = field(default_factory=Places)
    action: Action | None = None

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


def unobserved(subject: Parent, since: datetime, now: datetime) -> list[Finding]:
    """The finding for a change to which the controller has not reacted in time."""
    if now - since < GRACE:
        return []
    finding = Finding(
        subject=subject,
        urgency=Urgency.FAILED,
        reason="Unobserved",
        summary="The controller has not processed the latest change.",
        remedy="Check that a controller runs for this kind.",
        command="kubectl get pods --all-namespaces -l app.kubernetes.io/name=copyhold",
        since=since,
        places=Places(complete=False),
    )
    return [finding]
