"""The values of a rotation: a user's request, the stamp on a generated Secret, and what a plan knows about that Secret."""

from collections.abc import Mapping
from dataclasses import field
from enum import StrEnum
from typing import NamedTuple

from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class

EVERYWHERE = "*"
"""The namespace of a request for the Secret of that name in all namespaces."""


class Action(StrEnum):
    """What a request asks for."""

    ROTATE = "rotate"
    UNDO = "undo"


@value_class
class Request:
    """One request to a parent. The numbers of a parent's requests increase."""

    parent: str  # the UID, so that a restored parent repeats no request
    number: int
    action: Action
    namespace: str
    name: str
    of_request: int = 0  # an undo concerns only the Secrets that this request has changed
    of_rollout: str = ""  # an undo concerns only the Secrets that this rollout has changed

    def covers(self, key: Key) -> bool:
        """Whether the request names this target."""
        return key[:2] == ("", "Secret") and key.name == self.name and self.namespace in (EVERYWHERE, key.namespace)

    @property
    def follows_waves(self) -> bool:
        """Whether a rollout distributes it."""
        return self.action is Action.ROTATE and self.namespace == EVERYWHERE


class Stamp(NamedTuple):
    """The annotation that is written together with the data of a Secret, so that a crash cannot separate the two."""

    request: int = 0  # the last request that the Secret has received
    slot: str = ""  # which of its two slots has its previous version, if any
    changed: bool = False  # the data has changed with that request or since

    def __str__(self) -> str:
        return f"{self.request} {self.slot or '-'} {'changed' if self.changed else 'unchanged'}"

    @classmethod
    def parse(cls, text: str) -> Stamp:
        """Read the annotation. Any other text counts as no stamp."""
        match text.split():
            case [number, "a" | "b" | "-" as slot, state] if number.isdecimal() and len(number) < 10:
                return cls(int(number), slot.strip("-"), state == "changed")
            case _:
                return NO_STAMP


NO_STAMP = Stamp()


@value_class
class Rotation:
    """What a plan knows about a generated Secret."""

    stamp: Stamp = NO_STAMP  # as it is live, until the step "write" sets the next one
    live_data: Mapping[str, str] = field(default_factory=dict, repr=False)  # the values that an apply can replace
    due: Request | None = None  # the request that the Secret has not received yet
    seen: int = 0  # the number of the latest running request that names it
    in_waves: int = 0  # the number of the running request that follows the waves, even if the Secret has received it
    hides_change: bool = False  # an undo has taken the place of a rendering whose condition is true
    problem: Problem | None = None  # why the previous version could not be read or saved, so that no write may follow

    @property
    def skips_waves(self) -> bool:
        """Whether the write is for a request that no rollout delays."""
        return self.due is not None and not self.due.follows_waves

    @property
    def undo(self) -> Request | None:
        """The due request, if it is an undo."""
        return self.due if self.due is not None and self.due.action is Action.UNDO else None
