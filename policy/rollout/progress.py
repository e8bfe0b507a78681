"""`status.rollout`, and the annotations with which users steer a rollout."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any

from pydantic.alias_generators import to_camel

from apis.meta import PAUSE_ROLLOUT, PROMOTE_ROLLOUT, RESUME_ROLLOUT, Manifest
from policy.kube.timestamps import parse_time
from policy.rollout.halt import Halt
from policy.rollout.waves import Units
from policy.ssa.payload import digest_of

LONGEST_TOKEN = 64
"""The status stores a longer value of an annotation as a digest."""

EVERY_STAGE = "*"
"""In `promoted_stages`: all waiting units get the change at once."""


class Phase(StrEnum):
    """`status.rollout.phase`."""

    PROGRESSING = "Progressing"
    HALTED = "Halted"
    COMPLETE = "Complete"


class WaitingFor(StrEnum):
    """`status.rollout.waitingFor`."""

    HEALTH = "Health"
    INTERVAL = "Interval"
    STATUS = "Status"
    PROMOTION = "Promotion"
    RESUME = "Resume"


@dataclass(frozen=True, slots=True)
class Requests:
    """The annotations of a parent, as the status stores them."""

    resume: str = ""
    promote: str = ""
    paused: bool = False

    @classmethod
    def of(cls, annotations: Mapping[str, str]) -> "Requests":
        """Read the annotations. Any value of the pause annotation pauses the rollout, except `false` and the empty string."""
        values = (annotations.get(key, "") for key in (RESUME_ROLLOUT, PROMOTE_ROLLOUT))
        resume, promote = (value if len(value) <= LONGEST_TOKEN else digest_of(value) for value in values)
        return cls(resume, promote, annotations.get(PAUSE_ROLLOUT, "").lower() not in ("", "false"))


UNIT_LISTS = ("earlier", "current", "pending", "failures", "accepted", "forbidden", "recovering", "first", "overdue")
_COUNTS = ("wave", "waves", "updated", "total")
_TEXTS = ("stage", "next_stage", "waiting_for", "revision", "rendered", "declared", "resumed", "promoted")
_OPTIONAL = (*_TEXTS, "restarts", "superseded", "unstarted")
_LISTS = (*UNIT_LISTS, "changing", "settled", "promoted_stages")
_TIMES = ("applied_at", "healthy_since")
_KEYS = {name: to_camel(name) for name in (*_COUNTS, *_OPTIONAL, *_LISTS, *_TIMES)}


@dataclass(frozen=True, slots=True)
class Progress:
    """`status.rollout`. `apis.copyhold.rollout.RolloutStatus` describes the fields.

    A unit of `earlier`, `current` or `failures` is also `pending` if a newer change waits for it.
    """

    phase: Phase = Phase.COMPLETE
    wave: int = 0
    waves: int = 0
    updated: int = 0
    total: int = 0
    stage: str = ""
    next_stage: str = ""
    waiting_for: str = ""
    earlier: Units = frozenset()
    current: Units = frozenset()
    pending: Units = frozenset()
    failures: Units = frozenset()
    accepted: Units = frozenset()
    forbidden: Units = frozenset()
    recovering: Units = frozenset()
    unhealthy: Mapping[str, datetime] = field(default_factory=dict)
    first: Units = frozenset()
    overdue: Units = frozenset()
    restarts: int = 0
    superseded: bool = False
    unstarted: bool = False
    halt: Halt | None = None
    applied_at: datetime | None = None
    healthy_since: datetime | None = None
    revision: str = ""
    rendered: str = ""
    declared: str = ""
    changing: frozenset[str] = frozenset()
    settled: frozenset[str] = frozenset()
    resumed: str = ""
    promoted: str = ""
    promoted_stages: frozenset[str] = frozenset()

    @classmethod
    def of(cls, status: Manifest) -> "Progress":
        """Read it from the status of a parent."""
        stored = status.get("rollout") or {}
        fields: dict[str, Any] = {name: stored[key] for name, key in _KEYS.items() if stored.get(key)}
        fields |= {name: frozenset(fields[name]) for name in _LISTS if name in fields}
        fields |= {name: parse_time(fields[name]) for name in _TIMES if name in fields}
        unhealthy = ((parse_time(each["since"]), each.get("units") or ()) for each in stored.get("unhealthy") or ())
        fields["unhealthy"] = {unit: since for since, units in unhealthy for unit in units}
        if "declared" not in fields and "applied_at" in fields and "healthy_since" not in fields:
            fields["unhealthy"] = dict.fromkeys(fields.get("current", ()), fields["applied_at"])  # as release 0.2.0 counted
        halt = Halt.of(stored["halt"]) if "halt" in stored else None
        return cls(Phase(stored.get("phase", Phase.COMPLETE)), halt=halt, **fields)

    def stored(self) -> Manifest:
        """The value for the status."""
        by_time: dict[datetime, list[str]] = {}
        for unit, since in sorted(self.unhealthy.items()):
            by_time.setdefault(since, []).append(unit)
        optional = {
            **{_KEYS[name]: getattr(self, name) for name in _OPTIONAL},
            **{_KEYS[name]: sorted(getattr(self, name)) for name in _LISTS},
            **{_KEYS[name]: _format_exact(at) for name in _TIMES if (at := getattr(self, name))},
            "unhealthy": [{"since": _format_exact(since), "units": units} for since, units in by_time.items()],
            "halt": self.halt and self.halt.stored(),
            "promotion": self.promotion,
            "fullPromotion": self.full_promotion,
        }
        always = {"phase": str(self.phase), "failed": len(self.failures), "summary": f"{self.updated}/{self.total}"}
        return always | {name: getattr(self, name) for name in _COUNTS} | {key: value for key, value in optional.items() if value}

    @property
    def changed(self) -> Units:
        """The units that have received the change, and whose health therefore counts."""
        return self.earlier | self.current | self.failures

    @property
    def due(self) -> Units:
        """The units that must be applied before their health counts."""
        return self.current if self.applied_at is None else frozenset()

    @property
    def applied(self) -> Units:
        """The units of the current wave, once it has been applied."""
        return self.current - self.due

    @property
    def is_lasting(self) -> bool:
        """Whether the rollout is halted, and stays halted even if the failed units recover or leave."""
        return self.phase is Phase.HALTED and (self.halt.lasting if self.halt else bool(self.pending))

    @property
    def token(self) -> str:
        """A value for the resume annotation that has not been used yet."""
        return digest_of([self.rendered, self.wave, self.resumed])[:8]

    @property
    def promotion(self) -> str:
        """The value of the promote annotation that ends this wait, if any. The one for an interval starts no manual stage."""
        steps: dict[str, object] = {WaitingFor.INTERVAL: self.wave, WaitingFor.PROMOTION: "stage"}
        return self._promotion_token(steps[self.waiting_for]) if self.waiting_for in steps else ""

    @property
    def full_promotion(self) -> str:
        """The value of the promote annotation that skips all waiting, if there is any."""
        return self._promotion_token("full") if self.phase is Phase.PROGRESSING and self.pending else ""

    def _promotion_token(self, step: object) -> str:
        return f"{digest_of([self.rendered, self.promoted])[:8]}-{step}"

    def is_resumed_by(self, request: str) -> bool:
        """Whether this value of the resume annotation ends a halt."""
        return self.phase is Phase.HALTED and request not in ("", self.resumed)

    def is_promoted_by(self, request: str) -> bool:
        """Whether this value of the promote annotation matches the current change and the current wait."""
        return bool(request) and request in (self.promotion, self.full_promotion)


def _format_exact(at: datetime) -> str:
    """A time with its fraction of a second, so that an interval never ends early."""
    return at.isoformat().replace("+00:00", "Z")
