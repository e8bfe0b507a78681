"""The delete budget: how many of a parent's targets may be pruned within an hour without a user's confirmation."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from apis.kind import Parent
from apis.meta import CONFIRM_PRUNE, Key
from apis.reasons import Reason
from apis.record import Record
from apis.seen import RemovalDigest
from policy.plan.changes import is_replaced
from policy.plan.decide import Decision
from policy.plan.order import Plan, held_back, in_apply_order
from policy.plan.records import settle
from policy.record_index import RecordIndex, indexed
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


@dataclass(frozen=True, slots=True)
class LimitedPlan:
    """A plan within the budget. `records` are those of its blocked and confirmed removals, to store before any write."""

    plan: Plan
    message: str = ""  # why removals are blocked
    records: Mapping[Key, Record] = field(default_factory=dict)


def limit(
    plan: Plan, records: Mapping[Key, Record], *, recent: Sequence[Pruned], confirmed: str, expired: str, now: float
) -> LimitedPlan:
    """Block the removals of a plan if they exceed the budget. The arguments are those of `budget`.

    The record of a blocked or confirmed removal stores the digest. A confirmation therefore lasts until its last removal is done,
    even if that takes several reconciles. A replaced target does not count: the removal rule keeps it until its
    replacement is applied.
    """
    valid = confirmed != expired and bool(confirmed)
    recorded = {decision.key: decision.item.record for decision in plan.removals if decision.item.record is not None}
    earlier = {key for key, record in recorded.items() if valid and record.seen == RemovalDigest(confirmed)}
    replaced = {key for key, record in recorded.items() if is_replaced(record) and not is_blocked(record)}
    removals = [decision for decision in plan.removals if decision.key not in earlier and decision.key not in replaced]

    # A target that was removed already must not count twice: as a recent removal, and in the total.
    total = sum(count for tally, count in indexed(records).counts.items() if tally.exists) - len(earlier)
    recent = (*recent, Pruned(now, len(earlier)))
    verdict = budget(removals, total=total, recent=recent, confirmed=confirmed, now=now, expired=expired)
    if not verdict.digest:
        return LimitedPlan(plan)
    return _with_verdict(plan, removals, recorded, verdict)


def _with_verdict(
    plan: Plan, removals: Sequence[Decision], recorded: Mapping[Key, Record], verdict: BudgetVerdict
) -> LimitedPlan:
    """Store the digest in the records of these removals, and block them unless they are confirmed."""
    marked = {decision.key: replace(recorded[decision.key], seen=RemovalDigest(verdict.digest)) for decision in removals}
    changed = [replace(decision, item=replace(decision.item, record=marked[decision.key])) for decision in removals]
    if not verdict.allowed:
        changed = list(held_back(changed, verdict.message))
        marked = {decision.key: settle(decision, plan.owner) or marked[decision.key] for decision in changed}
    others = (decision for decision in plan.decisions if decision.key not in marked)
    return LimitedPlan(replace(plan, decisions=in_apply_order((*others, *changed))), verdict.message, marked)


def budget(
    removals: Sequence[Decision], *, total: int, recent: Sequence[Pruned], confirmed: str, now: float, expired: str = ""
) -> BudgetVerdict:
    """Check the removals of one reconcile. Pruning more than half *and* more than ten targets in an hour needs confirmation.

    Once a removal is blocked, it needs confirmation whatever the numbers are later, and so do the removals planned with it.

    `total` is the current number of targets, `recent` the earlier removals, and `confirmed` the value of the annotation
    `copyhold.dev/confirm-prune`, which confirms exactly these removals. `expired` is its value at the last time when nothing was
    left to remove. The digest depends on it, because released objects keep their UIDs and may be adopted and released again.
    """
    gone = sum(entry.count for entry in recent if now - entry.at < WINDOW)
    planned = len(removals)
    blocked = sum(is_blocked(removal.item.record) for removal in removals)
    exceeded = planned > 0 and gone + planned > max(FLOOR, SHARE * (total + gone))
    if not exceeded and not blocked:
        return BudgetVerdict(True)

    digest = digest_of([*sorted(_identity(decision) for decision in removals), *([expired] if expired else [])])
    if confirmed == digest:
        return BudgetVerdict(True, digest)

    why = f" ({gone} were within the last hour), more than the budget of {FLOOR} and {SHARE:.0%}"
    if not exceeded:
        why = ", including removals that the delete budget blocked earlier"
    remedy = f"to confirm exactly these removals, annotate the parent with {CONFIRM_PRUNE}={digest}"
    return BudgetVerdict(False, digest, f"{planned} of {total} targets would be removed{why}: {remedy}")


def interrupted_removals(parent: Parent, records: RecordIndex) -> dict[Key, Record]:
    """The records of the confirmed removals that remain after an interruption. They must not ask for the confirmation again."""
    digest = parent.annotations.get(CONFIRM_PRUNE)
    message = "the removal is confirmed, but a change of the parent has interrupted it"
    confirmed = (record for record in records.with_reason(Reason.PRUNE_BLOCKED) if record.seen == digest)
    return {record.key: replace(record, message=message) for record in confirmed}


def is_blocked(record: Record | None) -> bool:
    """Whether the delete budget has blocked the removal of this target."""
    return record is not None and record.reason == Reason.PRUNE_BLOCKED


def _identity(removal: Decision) -> tuple[str, ...]:
    """The identity of a removal. It includes the UID, so that a recreated object needs a new confirmation."""
    return (*removal.key, removal.item.live.uid if removal.item.live else "")


def within_budget(
    plan: Plan, parent: Parent, records: Mapping[Key, Record], recent: Sequence[Pruned], now: datetime
) -> LimitedPlan:
    """`limit` with the confirmation of this parent, if its kind has a budget."""
    if not parent.kind.prune_budget:
        return LimitedPlan(plan)
    confirmed = parent.annotations.get(CONFIRM_PRUNE, "")
    expired = parent.status.get("expiredConfirmation", "")
    return limit(plan, records, recent=recent, confirmed=confirmed, expired=expired, now=now.timestamp())
