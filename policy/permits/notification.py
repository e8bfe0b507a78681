"""A notification about a permit, before it has the format of a receiver."""

from dataclasses import dataclass
from enum import StrEnum

from apis.meta import Manifest


class Event(StrEnum):
    """The type of a notification. That of a transition is the phase after it."""

    CREATED = "created"
    REQUESTED = "requested"
    APPROVED = "approved"
    DENIED = "denied"
    ACTIVE = "active"
    FAILED = "failed"
    RETRYING = "retrying"
    EXPIRED = "expired"


@dataclass(frozen=True, slots=True)
class Notification:
    """`id` is the same in every attempt. `data` is a summary, which lacks the newer fields if an earlier release stored it."""

    event: Event
    id: str
    timestamp: str
    data: Manifest

    @classmethod
    def of(cls, summary: Manifest) -> "Notification":
        """The notification about the transition of a summary."""
        transition = summary["transition"]
        return cls(Event(transition["type"].lower()), transition["hash"], transition["timestamp"], summary)
