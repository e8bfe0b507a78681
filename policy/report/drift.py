"""What a cordoned parent would change, from the decisions that it does not execute.

A parent with `spec.cordoned` writes no target, but still plans. Each difference between the plan and the cluster is *drift*,
which the condition `Drifted` and a metric report.
"""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.wording.lists import counted, some

_NAMED = 10


class Difference(StrEnum):
    """How a target differs from the spec. The values are those of a metric's label."""

    MISSING = "missing"
    DIFFERENT = "different"
    UNWANTED = "unwanted"
    UNMANAGED = "unmanaged"  # the parent would take the object over, or adopt it
    CONFLICT = "conflict"


_WORDS = {
    Difference.MISSING: "missing",
    Difference.DIFFERENT: "different",
    Difference.UNWANTED: "to prune",
    Difference.UNMANAGED: "to take over or adopt",
    Difference.CONFLICT: "in conflict",
}


def difference_of(decision: Decision) -> Difference | None:
    """How a rendered target differs from the spec. None if the parent would leave it as it is."""
    if decision.verb == Verb.CREATE:
        return Difference.MISSING
    if decision.reason == Reason.TAKE_OVER or (decision.verb == Verb.ADOPT and not decision.metadata_only):
        return Difference.UNMANAGED
    if decision.verb == Verb.CONFLICT and decision.reason != Reason.FIELD_TAKEN:
        return Difference.CONFLICT
    return Difference.DIFFERENT if decision.verb in (Verb.APPLY, Verb.CONFLICT) else None


@value_class
class Drift:
    """The result of one comparison. `unknown` says why it is incomplete, and `counts` then has no zero."""

    generation: int
    at: datetime
    counts: Mapping[Difference, int]
    listing: str  # the differences as a text, or ""
    unknown: str

    @classmethod
    def of(cls, generation: int, at: datetime, found: Mapping[Key, Difference], problems: Sequence[Problem]) -> Drift:
        """Sum up the differences. Only the first names are kept, because a parent may have 100,000 targets."""
        counts = {}
        parts = []
        for difference in Difference:
            keys = sorted(key for key, actual in found.items() if actual is difference)
            if keys:
                parts.append(f"{counted(len(keys), 'target')} {_WORDS[difference]} ({_names(keys)})")
            if keys or not problems:  # an incomplete comparison cannot prove a count of zero
                counts[difference] = len(keys)

        unknown = f"not all targets could be compared: {problems[0]}" if problems else ""
        return cls(generation, at, counts, ", ".join(parts), unknown)

    def is_due(self, generation: int, now: datetime, resync: float) -> bool:
        """Whether the next comparison is due: the spec has changed, or `resync` seconds have passed.

        A change of a source or a target does not make it due.
        """
        return generation != self.generation or 0 < resync <= (now - self.at).total_seconds()

    @property
    def condition(self) -> tuple[str, Reason, str]:
        """The status, the reason and the message of the condition `Drifted`."""
        if self.listing:
            return "True", Reason.DRIFTED, "; ".join(filter(None, (self.listing, self.unknown)))
        if self.unknown:
            return "Unknown", Reason.UNRESOLVED, self.unknown
        return "False", Reason.UNCHANGED, "no target differed at the last comparison"


def _names(keys: Iterable[Key]) -> str:
    return some([str(key) for key in keys], _NAMED)
