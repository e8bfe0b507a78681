"""A notification about a permit, before it has the format of a receiver."""

from dataclasses import replace
from enum import StrEnum

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.permits.status.reasons import TransitionReason


class Event(StrEnum):
    """The type of a notification. For a transition, it is the new phase, `widened` or `superseded`."""

    CREATED = "created"
    REQUESTED = "requested"
    APPROVED = "approved"
    DENIED = "denied"
    ACTIVE = "active"
    FAILED = "failed"
    RETRYING = "retrying"
    EXPIRED = "expired"
    WIDENED = "widened"
    SUPERSEDED = "superseded"
    REMINDER = "reminder"
    EXPIRING = "expiring"
    BLOCKED = "blocked"


REMINDERS = frozenset({Event.REMINDER, Event.EXPIRING, Event.BLOCKED})
"""The types that no transition causes (`policy.permits.notifications.reminders`)."""

WHILE_ACTIVE = {TransitionReason.GRANTS_WIDENED: Event.WIDENED, TransitionReason.SUPERSEDED: Event.SUPERSEDED}
"""The types of the entries that report a finding about an Active permit, by their reason."""


@value_class
class Notification:
    """A notification, whose `id` is the same in every attempt.

    `data` is a summary. It lacks the newer fields if an earlier release stored it. `outdated` marks a request whose
    review was over before the message could be sent.
    """

    event: Event
    id: str
    timestamp: str
    data: Manifest
    outdated: bool = False

    @classmethod
    def of(cls, summary: Manifest) -> Notification:
        """The notification about the transition of a summary."""
        transition = summary["transition"]
        event = WHILE_ACTIVE.get(transition["reason"]) or Event(transition["type"].lower())
        return cls(event, transition["hash"], transition["timestamp"], summary)

    def in_cluster(self, name: str) -> Notification:
        """The same notification with the name of the cluster."""
        return replace(self, data={"cluster": name} | self.data)

    def with_link(self, url: str) -> Notification:
        """The same notification with the URL of the permit's page. It is None after the end, which may delete the permit."""
        return replace(self, data=self.data | {"url": None if self.event in (Event.DENIED, Event.EXPIRED) else url})
