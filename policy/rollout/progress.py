"""`status.rollout`, and the annotations with which users steer a rollout.

A change reaches the units in *waves*, and the waves go through *stages*, such as the canaries and then the rest. Too many failed
units *halt* the rollout. A user *resumes* it to accept those failures, and *promotes* it to start a manual stage or skip a wait.
Each of these annotations takes a token from the status, and works only once. `digests.rendered` is the ID of the change.
"""

from collections.abc import Mapping
from dataclasses import field
from enum import StrEnum

from pydantic.alias_generators import to_camel

from copyhold.apis.copyhold.rollout import RolloutStatus
from copyhold.apis.meta import PAUSE_ROLLOUT, PROMOTE_ROLLOUT, RESUME_ROLLOUT, Manifest
from copyhold.apis.values import value_class
from copyhold.policy.rollout.halt import Halt
from copyhold.policy.rollout.sections import (
    Backlog,
    Digests,
    HandledRequests,
    HistoryEntry,
    Items,
    Position,
    Summary,
    UnitHealth,
    read_section,
    stored_section,
)
from copyhold.policy.rollout.waves import Units
from copyhold.policy.ssa.payload import digest_of

LONGEST_TOKEN = 64
"""The status stores a longer value of an annotation as a digest."""

EVERY_STAGE = "*"
"""In `promoted_stages`: all waiting units get the change at once."""

INTERNAL = "internal"
"""The field of `status.rollout` for everything that its model does not describe."""

_DOCUMENTED = frozenset(map(to_camel, RolloutStatus.model_fields))

_STORED_IF_ZERO = frozenset({"failed", "wave", "waves", "updated", "total"})


class Phase(StrEnum):
    """`status.rollout.phase`."""

    PROGRESSING = "Progressing"
    HALTED = "Halted"
    COMPLETE = "Complete"


class WaitingFor(StrEnum):
    """`status.rollout.waitingFor`."""

    HEALTH = "Health"  # the updated targets are not healthy yet
    INTERVAL = "Interval"  # the wave is healthy, and `spec.rollout.interval` has not passed yet
    STATUS = "Status"  # a target may still report a status that is newer than its apply
    PROMOTION = "Promotion"  # the next stage is manual, and a user must promote it
    RESUME = "Resume"  # a user has paused the rollout


@value_class
class Requests:
    """The annotations of a parent, as the status stores them."""

    resume: str = ""
    promote: str = ""
    paused: bool = False

    @classmethod
    def of(cls, annotations: Mapping[str, str]) -> Requests:
        """Read the annotations. Any value of the pause annotation pauses the rollout, except `false` and the empty string."""
        return cls(
            resume=_stored_token(annotations.get(RESUME_ROLLOUT, "")),
            promote=_stored_token(annotations.get(PROMOTE_ROLLOUT, "")),
            paused=annotations.get(PAUSE_ROLLOUT, "").lower() not in ("", "false"),
        )


def _stored_token(value: str) -> str:
    return value if len(value) <= LONGEST_TOKEN else digest_of(value)


@value_class
class Progress:
    """`status.rollout`, which stores the fields of all sections (`sections.py`).

    A unit of `position.earlier`, `position.current` or `failures` is also `pending` if a newer change waits for it.
    """

    phase: Phase = Phase.COMPLETE
    waiting_for: str = ""
    halt: Halt | None = None
    position: Position = field(default_factory=Position)
    backlog: Backlog = field(default_factory=Backlog)
    health: UnitHealth = field(default_factory=UnitHealth)
    digests: Digests = field(default_factory=Digests)
    handled: HandledRequests = field(default_factory=HandledRequests)
    summary: Summary = field(default_factory=Summary)
    history: tuple[HistoryEntry, ...] = ()
    items: Items = field(default_factory=Items)

    @classmethod
    def of(cls, status: Manifest) -> Progress:
        """Read it from the status of a parent."""
        stored = status.get("rollout") or {}
        stored = stored | (stored.get(INTERNAL) or {})
        return cls(
            phase=Phase(stored.get("phase", Phase.COMPLETE)),
            waiting_for=stored.get("waitingFor") or "",
            halt=Halt.of(stored["halt"]) if "halt" in stored else None,
            position=read_section(Position, stored),
            backlog=read_section(Backlog, stored),
            health=read_section(UnitHealth, stored),
            digests=read_section(Digests, stored),
            items=read_section(Items, stored),
            handled=read_section(HandledRequests, stored),
            summary=read_section(Summary, stored),
            history=tuple(read_section(HistoryEntry, entry) for entry in stored.get("history") or ()),
        )

    def stored(self) -> Manifest:
        """The value for the status."""
        values: Manifest = {
            "phase": str(self.phase),
            "failed": len(self.failures),
            "summary": f"{self.updated}/{self.total}",
            "waitingFor": self.waiting_for,
            "halt": self.halt and self.halt.stored(),
            "promotion": self.promotion,
            "fullPromotion": self.full_promotion,
            "history": [_without_empty(stored_section(entry)) for entry in self.history],
        }
        for section in (self.position, self.backlog, self.health, self.digests, self.items, self.handled, self.summary):
            values |= stored_section(section)
        values = _without_empty(values)

        documented = {name: value for name, value in values.items() if name in _DOCUMENTED}
        internal = {name: value for name, value in values.items() if name not in _DOCUMENTED}
        return documented | _without_empty({INTERNAL: internal})

    @property
    def pending(self) -> Units:
        """The units that wait for their wave."""
        return self.backlog.pending

    @property
    def failures(self) -> Units:
        """The units in which the change has failed."""
        return self.health.failures

    @property
    def updated(self) -> int:
        """The number of units that have the change, or do not need it."""
        return self.summary.updated

    @property
    def total(self) -> int:
        """The number of all units."""
        return self.summary.total

    @property
    def unfinished_id(self) -> str:
        """An ID that stays the same until the rollout is complete, whatever changes arrive. Empty if it is complete."""
        return "" if self.phase is Phase.COMPLETE else self.digests.began or "upgraded"

    @property
    def is_fully_promoted(self) -> bool:
        """Whether all waiting units get the change at once."""
        return EVERY_STAGE in self.handled.promoted_stages

    @property
    def changed(self) -> Units:
        """The units that have received the change, and whose health therefore counts."""
        return self.position.earlier | self.position.current | self.failures

    @property
    def due(self) -> Units:
        """The units of the current wave, until it has been applied. Their health does not count yet."""
        return self.position.current if self.position.applied_at is None else frozenset()

    @property
    def applied(self) -> Units:
        """The units of the current wave, once it has been applied."""
        return self.position.current - self.due

    @property
    def is_lasting(self) -> bool:
        """Whether the rollout is halted, and stays halted even if the failed units recover or leave.

        That is the case if units were still waiting when the halt began, because they must not get the failed change. A status
        without the details of its halt shows only whether units wait now.
        """
        if self.phase is not Phase.HALTED:
            return False
        return self.halt.lasting if self.halt else bool(self.pending)

    @property
    def resume_token(self) -> str:
        """A value for the resume annotation that has not been used yet."""
        return digest_of([self.digests.rendered, self.position.wave, self.handled.resumed])[:8]

    @property
    def promotion(self) -> str:
        """The value of the promote annotation that ends this wait, if any.

        Each kind of wait has its own value, so a value that was meant to end an interval cannot start a manual stage.
        """
        steps: dict[str, object] = {WaitingFor.INTERVAL: self.position.wave, WaitingFor.PROMOTION: "stage"}
        return self._promotion_token(steps[self.waiting_for]) if self.waiting_for in steps else ""

    @property
    def full_promotion(self) -> str:
        """The value of the promote annotation that skips all waiting, if there is any."""
        return self._promotion_token("full") if self.phase is Phase.PROGRESSING and self.pending else ""

    def _promotion_token(self, step: object) -> str:
        return f"{digest_of([self.digests.rendered, self.handled.promoted])[:8]}-{step}"

    def is_resumed_by(self, request: str) -> bool:
        """Whether this value of the resume annotation ends a halt."""
        return self.phase is Phase.HALTED and request not in ("", self.handled.resumed)

    def is_promoted_by(self, request: str) -> bool:
        """Whether this value of the promote annotation matches the current change and the current wait."""
        return bool(request) and request in (self.promotion, self.full_promotion)


def _without_empty(values: Manifest) -> Manifest:
    return {key: value for key, value in values.items() if value or key in _STORED_IF_ZERO}


def is_rolling_out(status: Manifest) -> bool:
    """Whether a parent's status has a rollout that is not complete."""
    return bool((status.get("rollout") or {}).get("phase", Phase.COMPLETE) != Phase.COMPLETE)
