"""The delete budget: how many of a parent's targets may be pruned within an hour without a user's confirmation.

A mistake in a selector can withdraw all targets at once. The budget then blocks the removals, and the status shows a digest of
them. A user confirms exactly these removals by setting the annotation `copyhold.dev/confirm-prune` to that digest.
`within_budget` is the entry point. It calls `limit`, which selects the removals that count, and `budget` does the arithmetic.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import field, replace
from datetime import datetime
from functools import partial

from copyhold.apis.advice import advised
from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE, Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.seen import RemovalDigest
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import has_data, is_stateless
from copyhold.policy.plan.changes import is_harmless, is_withdrawn_by_team, with_record
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan, block_prunes, in_apply_order
from copyhold.policy.plan.subjects import revokes_people
from copyhold.policy.prune.confirmations import confirm, confirm_command, how_to_confirm, is_confirmed
from copyhold.policy.prune.spec_groups import SpecGroups
from copyhold.policy.record_index import RecordIndex, indexed
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.state.records import settle
from copyhold.policy.wording.lists import some

_MINUTE = 60.0
WINDOW = 3600.0  # seconds
SHARE = 0.5
FLOOR = 10
"""Within `WINDOW`, a parent may prune this share of its targets, or this number if that is larger."""


@value_class
class Pruned:
    """How many targets were pruned, and when (seconds since the epoch)."""

    at: float
    count: int  # the removals, without those of targets that a change in their own namespace has withdrawn
    data: int = 0  # all deletions of data


def with_removals(recent: Sequence[Pruned], count: int, now: float, data: int = 0) -> tuple[Pruned, ...]:
    """Add removals to the recent ones, and drop those that no longer count. `data` is the number of deletions of data."""
    entries = tuple(entry for entry in recent if now - entry.at < WINDOW)
    if not count and not data:
        return entries
    if entries and now - entries[-1].at < _MINUTE:  # at most one entry a minute keeps the status small
        last = entries[-1]
        return (*entries[:-1], Pruned(last.at, last.count + count, last.data + data))
    return (*entries, Pruned(now, count, data))


@value_class
class BudgetVerdict:
    """Whether the removals are allowed, and the digest that confirms them. The digest is "" if they need no confirmation."""

    allowed: bool
    digest: str = ""
    message: str = ""


@value_class
class LimitedPlan:
    """A plan within the budget. `records` are those of its blocked and confirmed removals, to store before any write."""

    plan: Plan
    message: str = ""  # why removals are blocked
    records: Mapping[Key, Record] = field(default_factory=dict)


def limit(
    plan: Plan,
    records: Mapping[Key, Record],
    *,
    recent: Sequence[Pruned],
    confirmed: str,
    expired: str,
    now: float,
    command: str = "",
    is_deselected: Callable[[Record], bool] = lambda _record: False,
) -> LimitedPlan:
    """Block the removals of a plan if they exceed the budget. The other arguments are those of `budget`.

    The bindings of people count only if their namespace `is_deselected`.
    A confirmation is stored in its records. It therefore lasts until its last removal is done, even if that takes several
    reconciles, and if the user confirms further removals meanwhile. Removing the annotation withdraws it.
    """
    # 1. Set aside the removals that are confirmed already, and those that do not count.
    has_confirmation = confirmed != expired and bool(confirmed)
    recorded = {decision.key: decision.item.record for decision in plan.removals if decision.item.record is not None}
    confirmed_keys = {key for key, record in recorded.items() if has_confirmation and _is_confirmed_by(record, confirmed)}
    exempt_keys = {record.key for record in recorded.values() if _is_exempt(record, is_deselected)}
    removals = [decision for decision in plan.removals if decision.key not in confirmed_keys and decision.key not in exempt_keys]
    plan = plan.having(_confirm(decision) if decision.key in confirmed_keys else decision for decision in plan.decisions)

    # 2. Count the parent's targets, and those that may contain data.
    existing = {tally: count for tally, count in indexed(records).counts.items() if tally.exists}
    total = sum(existing.values())
    data = sum(count for tally, count in existing.items() if tally.generated or not is_stateless(tally.key))

    def judge(planned: Sequence[Decision], allowed: Sequence[Decision]) -> BudgetVerdict:
        """Check the `planned` removals. The `allowed` ones count as done: as recent removals, and no longer in the total."""
        count = sum(not is_withdrawn_by_team(removal.item.record) for removal in allowed)
        done = Pruned(now, count, sum(map(deletes_data, allowed)))
        check = partial(budget, confirmed=confirmed, now=now, expired=expired, command=command)
        return check(planned, total=total - done.count, data=data - done.data, recent=(*recent, done))

    # 3. Judge. The removals that teams have caused by changes in their own namespaces must not block the others.
    allowed = [decision for decision in plan.removals if decision.key in confirmed_keys]
    of_teams = [decision for decision in removals if is_withdrawn_by_team(decision.item.record)]
    others = [decision for decision in removals if not is_withdrawn_by_team(decision.item.record)]
    if of_teams and not judge(others, allowed).digest:  # the others alone need no confirmation
        allowed += others
        removals = of_teams
    verdict = judge(removals, allowed)
    if not verdict.digest:
        return LimitedPlan(plan)
    return _with_verdict(plan, removals, recorded, verdict)


def _is_exempt(record: Record, is_deselected: Callable[[Record], bool]) -> bool:
    """Whether a removal does not count: it loses nothing, or it ends the access of people. Once blocked, it always counts."""
    is_free = is_harmless(record) or (revokes_people(record) and not is_deselected(record))
    return is_free and not is_blocked(record)


def _is_confirmed_by(record: Record, confirmed: str) -> bool:
    return record.removal_digest == confirmed or is_confirmed(record, Reason.PRUNE_BLOCKED)


def _confirm(decision: Decision) -> Decision:
    record = decision.item.record
    return decision if record is None else with_record(decision, confirm(record, Reason.PRUNE_BLOCKED))


def _with_verdict(
    plan: Plan, removals: Sequence[Decision], recorded: Mapping[Key, Record], verdict: BudgetVerdict
) -> LimitedPlan:
    """Store the digest in the records of these removals, and block them unless they are confirmed."""
    marked = {decision.key: _with_digest(recorded[decision.key], verdict) for decision in removals}
    changed = [with_record(decision, marked[decision.key]) for decision in removals]
    if not verdict.allowed:
        changed = list(block_prunes(changed, verdict.message))
        marked = {decision.key: settle(decision, plan.owner) or marked[decision.key] for decision in changed}
    others = (decision for decision in plan.decisions if decision.key not in marked)
    return LimitedPlan(replace(plan, decisions=in_apply_order((*others, *changed))), verdict.message, marked)


def _with_digest(record: Record, verdict: BudgetVerdict) -> Record:
    """The record with the digest of the verdict. It drops an earlier confirmation, and is confirmed if the verdict allows."""
    change = record.change and record.change._replace(confirmed="")
    record = replace(record, seen=RemovalDigest(verdict.digest), change=change)
    return confirm(record, Reason.PRUNE_BLOCKED) if verdict.allowed else record


def budget(
    removals: Sequence[Decision],
    *,
    total: int,
    recent: Sequence[Pruned],
    confirmed: str,
    now: float,
    expired: str = "",
    data: int = 0,
    command: str = "",
) -> BudgetVerdict:
    """Check the removals of one reconcile. Pruning more than half *and* more than ten targets in an hour needs confirmation.

    The same limit applies to the deletions of data, of which the parent has `data` targets.
    Once a removal is blocked, it needs confirmation whatever the numbers are later, and so do the removals planned with it.

    `total` is the current number of targets, `recent` the earlier removals, and `confirmed` the value of the annotation
    `copyhold.dev/confirm-prune`, which confirms exactly these removals. `expired` is its value at the last time when nothing was
    left to remove. The digest depends on it, because released objects keep their UIDs and may be adopted and released again.
    """
    recent = [entry for entry in recent if now - entry.at < WINDOW]
    all_excess = _excess(len(removals), total, sum(entry.count for entry in recent), "targets would be removed")
    deletions = sum(map(deletes_data, removals))
    data_excess = _excess(deletions, data, sum(entry.data for entry in recent), "targets that may contain data would be deleted")
    if not (all_excess or data_excess) and not any(is_blocked(removal.item.record) for removal in removals):
        return BudgetVerdict(True)

    identities = sorted(_identity(decision) for decision in removals)
    digest = digest_of([*identities, expired] if expired else identities)
    if confirmed == digest:
        return BudgetVerdict(True, digest)

    why = all_excess or data_excess
    if not why:
        why = f"{len(removals)} of {total} targets would be removed, including removals that the delete budget blocked earlier"
    if deletions:
        why += f"; the data is in {some(sorted(str(removal.key) for removal in filter(deletes_data, removals)))}"
    remedy = f"to confirm exactly these removals, {how_to_confirm(command)}{digest}"
    return BudgetVerdict(False, digest, advised(why, remedy))


def _excess(planned: int, total: int, removed: int, what: str) -> str:
    """The description of an exceeded budget, or ""."""
    if not planned or removed + planned <= max(FLOOR, SHARE * (total + removed)):
        return ""
    return f"{planned} of {total} {what} ({removed} were within the last hour), more than the budget of {FLOOR} and {SHARE:.0%}"


def uses_budget(record: Record | None) -> bool:
    """Whether a completed removal leaves less of the budget for later ones. `_is_exempt` is the test before a removal."""
    return not is_harmless(record) and not (record is not None and revokes_people(record))


def deletes_data(decision: Decision) -> bool:
    """Whether a decision deletes a target that may contain data."""
    return decision.verb == Verb.REMOVE and has_data(decision.item.record)


def interrupted_removals(parent: Parent, records: RecordIndex) -> dict[Key, Record]:
    """The records of the confirmed removals that remain after an interruption. They must not ask for the confirmation again."""
    digest = parent.annotations.get(CONFIRM_PRUNE)
    if not digest:
        return {}
    message = "the removal is confirmed, but a change of the parent has interrupted it"
    confirmed = (record for record in records.with_reason(Reason.PRUNE_BLOCKED) if record.removal_digest == digest)
    return {record.key: replace(record, message=message) for record in confirmed}


def is_blocked(record: Record | None) -> bool:
    """Whether the delete budget has blocked the removal of this target."""
    return record is not None and record.reason == Reason.PRUNE_BLOCKED


def _identity(removal: Decision) -> tuple[str, ...]:
    """The identity of a removal. It includes the UID, so that a recreated object needs a new confirmation."""
    return (*removal.key, removal.item.live.uid if removal.item.live else "")


def within_budget(
    plan: Plan,
    parent: Parent,
    records: Mapping[Key, Record],
    recent: Sequence[Pruned],
    now: datetime,
    has_left: Callable[[Record], bool],
) -> LimitedPlan:
    """`limit` with the confirmation of this parent, if its kind has a budget."""
    if not parent.kind.prune_budget or not plan.removals:
        return LimitedPlan(plan)
    confirmed = parent.annotations.get(CONFIRM_PRUNE, "")
    expired = parent.status.get("expiredConfirmation", "")
    check = partial(limit, recent=recent, confirmed=confirmed, expired=expired, command=confirm_command(parent))
    is_deselected = partial(SpecGroups(parent).is_deselected, has_left=has_left)
    return check(plan, records, now=now.timestamp(), is_deselected=is_deselected)
