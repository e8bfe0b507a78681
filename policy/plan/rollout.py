"""The state machine of `spec.rollout`: which units get a change next, and when the rollout halts.

`begin` handles a new revision, and `advance` handles health and time. The caller stores the result before it writes to a unit
that has left `pending`.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from enum import IntEnum, StrEnum
from math import ceil

from apis.intent import Rollout
from apis.meta import RESUME_ROLLOUT, Manifest
from apis.record import SHARED
from policy.kube.timestamps import parse_time
from policy.ssa.payload import digest_of

Units = frozenset[str]

LONGEST_TOKEN = 64
"""The status stores a longer value of the resume annotation as a digest."""


class Phase(StrEnum):
    """`status.rollout.phase`."""

    PROGRESSING = "Progressing"
    HALTED = "Halted"
    COMPLETE = "Complete"


class Unready(IntEnum):
    """Why a unit is not Ready. Its worst target decides."""

    NOT_YET = 1  # a failure at the timeout
    FORBIDDEN = 2  # a failure until the permission is granted, because GitOps tools apply roles and parents in any order
    FAILED = 3


_PLAIN = ("revision", "rendered", "resumed", "wave", "waves", "updated", "total")
_LISTS = ("earlier", "current", "pending", "failures", "accepted", "forbidden", "recovering")
_TIMES = {"applied_at": "appliedAt", "healthy_since": "healthySince"}


@dataclass(frozen=True, slots=True)
class Progress:
    """`status.rollout`. `apis.copyhold.rollout.RolloutStatus` describes the fields."""

    phase: Phase = Phase.COMPLETE
    revision: str = ""
    rendered: str = ""
    resumed: str = ""
    wave: int = 0
    waves: int = 0
    updated: int = 0
    total: int = 0
    earlier: Units = frozenset()
    current: Units = frozenset()
    pending: Units = frozenset()
    failures: Units = frozenset()
    accepted: Units = frozenset()
    forbidden: Units = frozenset()
    recovering: Units = frozenset()
    applied_at: datetime | None = None
    healthy_since: datetime | None = None

    @classmethod
    def of(cls, status: Manifest) -> "Progress":
        """Read it from the status of a parent."""
        stored = status.get("rollout") or {}
        fields = {name: stored[name] for name in _PLAIN if name in stored}
        fields |= {name: frozenset(stored.get(name) or ()) for name in _LISTS}
        fields |= {name: parse_time(stored[key]) for name, key in _TIMES.items() if key in stored}
        return cls(Phase(stored.get("phase", Phase.COMPLETE)), **fields)

    def stored(self) -> Manifest:
        """The value for the status. Times keep their fraction of a second, so that an interval never ends early."""
        fields = {name: getattr(self, name) for name in _PLAIN if getattr(self, name) != ""}
        fields |= {name: sorted(units) for name in _LISTS if (units := getattr(self, name))}
        fields |= {key: at.isoformat().replace("+00:00", "Z") for name, key in _TIMES.items() if (at := getattr(self, name))}
        return {"phase": str(self.phase), "failed": len(self.failures), "summary": f"{self.updated}/{self.total}", **fields}

    @property
    def unproven(self) -> Units:
        """The units that have been given the change, and have not passed their wave."""
        return self.current | self.failures

    @property
    def due(self) -> Units:
        """The units that must be applied before `advance` can judge them."""
        return self.current if self.applied_at is None else frozenset()

    @property
    def token(self) -> str:
        """A value for the resume annotation that has not been used yet."""
        return digest_of([self.rendered, self.wave, self.resumed])[:8]

    def is_resumed_by(self, request: str) -> bool:
        """Whether this value of the resume annotation ends a halt."""
        return self.phase is Phase.HALTED and request not in ("", self.resumed)


@dataclass(frozen=True, slots=True)
class Fleet:
    """The units that a group is rendered for, and how to divide them into waves."""

    spec: Rollout
    units: Units
    canaries: Units = frozenset()

    def updated(self, planned: Collection[str], served: Mapping[str, Mapping[str, str]]) -> "Fleet":
        """The fleet after a plan of some units. `served` has the labels of those that a group is rendered for."""
        canaries = [unit for unit, labels in served.items() if self.spec.canary and self.spec.canary.matches(labels)]
        return Fleet(self.spec, _replaced(self.units, planned, served), _replaced(self.canaries, planned, canaries))

    @property
    def hints(self) -> tuple[str, ...]:
        """A warning if the canary selector has no effect."""
        return ("spec.rollout.canary selects nothing",) if self.spec.canary and self.units and not self.canaries else ()

    @property
    def batch_size(self) -> int:
        """The number of units in a wave after the canaries."""
        size = self.spec.batch_size
        return size if isinstance(size, int) else max(ceil(len(self.units) * int(size.removesuffix("%")) / 100), 1)

    def waves(self, pending: Units) -> list[Units]:
        """The canaries, and then the other units in batches by name."""
        rest, size = sorted(pending - self.canaries), self.batch_size
        batches = (frozenset(rest[at : at + size]) for at in range(0, len(rest), size))
        return list(filter(None, (pending & self.canaries, *batches)))

    def wave_count(self, pending: Units) -> int:
        """The number of `waves`, without sorting the units."""
        canaries = len(pending & self.canaries)
        return bool(canaries) + ceil((len(pending) - canaries) / self.batch_size)


def _replaced(units: Units, old: Collection[str], new: Collection[str]) -> Units:
    """Copies the set only if a unit joins or leaves it."""
    return units if units.intersection(old) == set(new) else units.difference(old).union(new)


def resume_request(annotations: Mapping[str, str]) -> str:
    """The value of the resume annotation, as the status stores it."""
    value = annotations.get(RESUME_ROLLOUT, "")
    return value if len(value) <= LONGEST_TOKEN else digest_of(value)


def begin(
    before: Progress,
    fleet: Fleet,
    revision: str,
    outdated: Units,
    rendered: Callable[[Iterable[str]], str],
    unhealthy: Units = frozenset(),
) -> Progress:
    """Start a rollout for the `outdated` units if the revision is new. `rendered` gives a digest of the targets of some units.

    The first wave has the units that failed before. It also has those of the interrupted wave that need no further change,
    because they have not passed it yet. The `unhealthy` units get time to recover, because the change may be their fix.
    """
    same = rendered(before.unproven) == before.rendered and outdated <= before.unproven | before.pending
    progress = _within(before, fleet)
    if revision != before.revision and not same:
        first = progress.failures | (progress.current - outdated)
        progress = _next_wave(Progress(resumed=before.resumed, pending=outdated, recovering=unhealthy), fleet, first)
        progress = _counted(progress, fleet, progress.current)
    return replace(progress, revision=revision, rendered=rendered(progress.unproven))


def advance(before: Progress, fleet: Fleet, unready: Mapping[str, Unready], resume: str, now: datetime) -> Progress:
    """Judge the applied waves, and then halt, wait, or start the next wave. `resume` is the value of the annotation."""
    progress, spec = _within(before, fleet), fleet.spec
    if shared := unready.get(SHARED):
        unready = {**unready, **{unit: max(shared, unready.get(unit, shared)) for unit in progress.current}}
    progress = _with_failures(progress, spec, unready, now)
    if progress.is_resumed_by(resume):
        progress = replace(progress, accepted=progress.failures, applied_at=now)
    elif progress.phase is Phase.HALTED and progress.pending:
        # A unit that fails and recovers in turns must not let the change through.
        lasting = (before.failures - before.forbidden - before.accepted) & fleet.units
        progress = replace(progress, failures=progress.failures | lasting, forbidden=progress.forbidden - lasting)
    awaited = progress.current.intersection(unready) - progress.failures
    healthy_since = progress.healthy_since or now
    progress = replace(progress, resumed=resume, healthy_since=None)
    if len(progress.failures - progress.accepted) > spec.max_failures:
        progress = replace(progress, phase=Phase.HALTED)
    elif awaited:
        progress = replace(progress, phase=Phase.PROGRESSING)
    elif progress.pending and (now - healthy_since).total_seconds() < spec.interval:
        progress = replace(progress, phase=Phase.PROGRESSING, healthy_since=healthy_since)
    else:
        progress = _next_wave(progress, fleet)
    return _counted(progress, fleet, awaited | progress.due)


def _with_failures(progress: Progress, spec: Rollout, unready: Mapping[str, Unready], now: datetime) -> Progress:
    """A unit that has failed stays failed until it is healthy. One that has got its permission has the whole timeout again."""
    judged = {unit: unready[unit] for unit in (progress.earlier | progress.unproven).intersection(unready)}
    forbidden = frozenset(unit for unit, why in judged.items() if why is Unready.FORBIDDEN)
    applied_at = now if progress.current & (progress.forbidden - forbidden) else progress.applied_at or now
    late = progress.current if (now - applied_at).total_seconds() >= spec.timeout else frozenset()
    overdue = late | (progress.failures - progress.forbidden)
    failures = frozenset(unit for unit, why in judged.items() if why is not Unready.NOT_YET or unit in overdue)
    return replace(progress, failures=failures, accepted=progress.accepted & failures, forbidden=forbidden, applied_at=applied_at)


def next_check(progress: Progress, spec: Rollout, now: datetime) -> float | None:
    """Seconds until time alone changes the result of `advance`."""
    if progress.phase is not Phase.PROGRESSING:
        return None
    since, length = (progress.healthy_since, spec.interval) if progress.healthy_since else (progress.applied_at, spec.timeout)
    return max(length - (now - since).total_seconds(), 0.0) if since else 0.0


def _within(progress: Progress, fleet: Fleet) -> Progress:
    """Without the units that have left the scope."""
    return replace(progress, **{name: getattr(progress, name) & fleet.units for name in _LISTS})


def _next_wave(progress: Progress, fleet: Fleet, chosen: Units = frozenset()) -> Progress:
    units = chosen or next(iter(fleet.waves(progress.pending)), chosen)
    return replace(
        progress,
        phase=Phase.PROGRESSING if units else Phase.COMPLETE,
        wave=progress.wave + bool(units),
        earlier=progress.earlier | progress.current if units else frozenset(),
        current=units,
        pending=progress.pending - units,
        recovering=progress.recovering & (progress.pending | units),
        applied_at=None,
    )


def _counted(progress: Progress, fleet: Fleet, awaited: Units) -> Progress:
    total, behind = len(fleet.units), len(progress.pending | progress.failures | awaited)
    return replace(progress, total=total, updated=total - behind, waves=progress.wave + fleet.wave_count(progress.pending))
