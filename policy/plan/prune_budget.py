"""The delete budget: how many of a parent's targets may be pruned within an hour without a user's confirmation."""

from collections.abc import Sequence
from dataclasses import dataclass

from policy.plan.decide import Decision
from policy.ssa.payload import digest_of

WINDOW = 3600.0  # seconds
SHARE = 0.5
FLOOR = 10


@dataclass(frozen=True, slots=True)
class Pruned:
    """How many targets were pruned, and when (seconds since the epoch)."""

    at: float
    count: int


@dataclass(frozen=True, slots=True)
class BudgetVerdict:
    """Whether the removals are allowed, and the digest that confirms them."""

    allowed: bool
    digest: str = ""
    message: str = ""


def budget(removals: Sequence[Decision], *, total: int, recent: Sequence[Pruned], confirmed: str, now: float) -> BudgetVerdict:
    """Check the removals of one reconcile. Pruning more than half *and* more than ten targets in an hour needs confirmation.

    `total` is the current number of targets, `recent` the earlier removals, and `confirmed` the value of the annotation
    `copyhold.dev/confirm-prune`, which confirms exactly these removals.
    """
    gone = sum(entry.count for entry in recent if now - entry.at < WINDOW)
    planned = len(removals)
    if planned == 0 or gone + planned <= FLOOR or gone + planned <= SHARE * (total + gone):
        return BudgetVerdict(True)
    digest = digest_of(sorted(_what(decision) for decision in removals))
    if confirmed == digest:
        return BudgetVerdict(True, digest)
    message = (
        f"{planned} of {total} targets would be removed ({gone} were within the last hour), more than the budget of "
        f"{FLOOR} and {SHARE:.0%}: to let exactly these go, annotate the parent with copyhold.dev/confirm-prune={digest}"
    )
    return BudgetVerdict(False, digest, message)


def _what(removal: Decision) -> tuple[str, ...]:
    """Include the UID, so that an object that is recreated with the same name needs a new confirmation."""
    return (*removal.key, removal.item.live.uid if removal.item.live else "")
