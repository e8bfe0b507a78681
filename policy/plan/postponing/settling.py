"""Slows down a target that its parent also reads, and that renders differently after each write.

For example, a template reads a ConfigMap, and writes a counter plus one to it. Each write then triggers the next one.
"""

from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.reasons import Reason
from copyhold.policy.delays import exponential
from copyhold.policy.plan.decision import Decision, Verb

REWRITES = 10
"""So many writes in a row are not delayed."""

FIRST_DELAY = 10.0  # seconds
LONGEST_DELAY = 600.0

SETTLED = frozenset({Reason.UNCHANGED, Reason.CONDITION_NOT_MET})
"""The reasons of the decisions that end a row of writes."""


class Rewrites(NamedTuple):
    """The writes of a target since a plan last found it unchanged."""

    writes: int
    last: float  # monotonic seconds
    generation: int  # of the parent

    def wait(self, generation: int, now: float) -> float:
        """Seconds until the next write. Writes never stop, because a source that keeps changing looks the same."""
        if self.writes < REWRITES or generation != self.generation:
            return 0.0
        delay = exponential(self.writes - REWRITES, FIRST_DELAY, LONGEST_DELAY)
        return max(0.0, self.last + delay - now)


def is_rewrite(decision: Decision) -> bool:
    """Whether a decision writes a new rendering to a source of the same parent."""
    desired = decision.item.desired
    return desired is not None and desired.as_source is not None and decision.writes and decision.reason != Reason.DRIFTED


def postpone_rewrite(decision: Decision) -> Decision:
    """The decision that postpones a rewrite."""
    desired = decision.item.desired
    assert desired is not None and desired.as_source is not None  # noqa: S101, PT018 - see `is_rewrite`
    message = (
        f"the target does not settle, so Copyhold delays its writes: {desired.as_source.place} reads it, and it renders "
        f"differently after each write: make {desired.sources[0]} independent of the time and of the fields that it sets"
    )
    return replace(decision, verb=Verb.SKIP, reason=Reason.CONTESTED, message=message)
