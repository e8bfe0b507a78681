"""Records which failures and removals belong to the same change, in `Record.change`.

Each plan has a higher number than all records. A target keeps the number of the plan that withdrew it (stopped rendering it), or
that first tried its manifest. A failure with a lower number than a removal existed before that removal.

For example, an edit renames the ConfigMap `a` to `b`. The record of `a` gets the number of that plan, and the replacement `b`.
If `b` fails, its record has the same number, so the gates keep `a`. A target that had failed earlier does not keep it.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from copyhold.apis.intent import Deletion, Pace
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.policy.health.rules import needs_check
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.decision import PRUNES, Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.payload import Desired

_HASHED = re.compile(r"(.+)-(?=[a-z]*\d)[a-z0-9]{8,}")
"""A name with a hash of the content, as kustomize generates it."""

_Place = tuple[str, ...]
"""What a target has in common with its replacement: the API group, the kind, the namespace, the unit and perhaps the item."""


def number_plan(plan: Plan, records: RecordIndex, follows: Callable[[Record], bool] = lambda _record: False) -> Plan:
    """The plan with its number. The record of each withdrawn target gets the number, its replacement and its cause.

    `follows` tells whether only a change of an object in its own namespace has withdrawn a target.
    """
    plan = replace(plan, number=records.latest + 1)
    unrendered = [
        (decision, record) for decision in plan.decisions if decision.item.desired is None and (record := decision.item.record)
    ]
    if not unrendered:
        return plan

    # 1. Number the withdrawals.
    wanted = {decision.key: decision for decision in plan.decisions if decision.item.desired is not None}
    changing = {decision.source.unit for decision in wanted.values() if decision.writes}
    withdrawn = {
        decision.key: _numbered_withdrawal(record, plan.number)
        for decision, record in unrendered
        if _withdraws(decision, record, changing)
    }

    # 2. Find their replacements, and put the result into their records.
    withdrawals = [(record, withdrawn[decision.key]) for decision, record in unrendered if decision.key in withdrawn]
    names = _replacements(withdrawals, wanted)
    group_ids = _edited_groups(wanted)
    changed = {}
    for decision, record in unrendered:
        if (change := withdrawn.get(decision.key)) is not None:
            # A removal that the delete budget has blocked, or that a user has confirmed, keeps its cause after a later edit.
            keeps_cause = change.follows and Reason.PRUNE_BLOCKED in (record.reason, change.confirmed)
            change = change._replace(replacement=names.get(decision.key, ""), follows=keeps_cause or follows(record))
            record = replace(record, change=change, group_id=group_ids.get(record.group_id, record.group_id))
            changed[decision.key] = with_record(decision, record)
    return plan.having(changed.get(decision.key, decision) for decision in plan.decisions)


def _numbered_withdrawal(record: Record, number: int) -> PendingChange:
    """The withdrawal of a target, with this number unless it has one. One that a blocked parent has recorded has none."""
    change = withdrawal(record) or PendingChange()
    return change if change.number else change._replace(number=number)


def _edited_groups(wanted: Mapping[Key, Decision]) -> dict[str, str]:
    """The present ID of each recorded group, if its remaining targets agree. An edit changes the ID of an unnamed group."""
    found: dict[str, set[str]] = {}
    for decision in wanted.values():
        if (record := decision.item.record) and record.group_id:
            found.setdefault(record.group_id, set()).add(decision.source.group_id)
    return {recorded: present.pop() for recorded, present in found.items() if len(present) == 1}


def _withdraws(decision: Decision, record: Record, changing_units: set[str]) -> bool:
    """Whether a target that is not rendered counts as withdrawn. `changing_units` are those with a write in this plan."""
    if decision.verb in PRUNES or decision.reason == Reason.NAMESPACE_CORDONED:
        return True
    # After a render error, it is not yet known whether this change has withdrawn the target.
    newly_unresolved = decision.reason == Reason.UNRESOLVED and record.change is None
    return newly_unresolved and record.unit in changing_units


def withdrawal(record: Record | None) -> PendingChange | None:
    """The change that withdrew a target, if any. A change with a `payload` is a new manifest instead."""
    if record is None or record.change is None:
        return None
    return None if record.change.payload else record.change


def is_replaced(record: Record | None) -> bool:
    """Whether a withdrawn target has a replacement under another name."""
    return bool(record and record.change and record.change.replacement)


def is_withdrawn_by_team(record: Record | None) -> bool:
    """Whether only a change of an object in its own unit has withdrawn a target."""
    change = withdrawal(record)
    return change is not None and change.follows


def is_harmless(record: Record | None) -> bool:
    """Whether the removal of a withdrawn target is no loss, so that the delete budget need not count it.

    The target has no data, and either it has a replacement, or only a change in its own namespace has withdrawn it.
    """
    change = withdrawal(record)
    return change is not None and bool(change.replacement or change.follows) and not has_data(record)


def with_change(decision: Decision, change: PendingChange) -> Decision:
    """The decision with this change in its record."""
    record = decision.item.record
    if record is None or record.change == change:
        return decision
    return with_record(decision, replace(record, change=change))


def with_record(decision: Decision, record: Record) -> Decision:
    """The decision with another record."""
    return replace(decision, item=replace(decision.item, record=record))


def _replacements(withdrawn: Sequence[tuple[Record, PendingChange]], wanted: Mapping[Key, Decision]) -> dict[Key, str]:
    """For each withdrawn target, the name of the new target that replaces it, if there is one.

    The two have the same kind, namespace and unit, and a new target is matched only once. The targets of the same item are
    matched first. Targets with a condition are excluded, because they may contain generated data.
    """
    taken = {record.key._replace(name=change.replacement) for record, change in withdrawn}
    # The latest withdrawals choose first. Within one change, the targets without waves do.
    ordered = sorted(withdrawn, key=lambda pair: (-pair[1].number, pair[0].policy.rollout is Pace.WAVES))
    has_items = any(record.item for record, _ in withdrawn)
    passes = (_place_of_item, _place) if has_items else (_place,)

    names: dict[Key, str] = {}
    for place_of in passes:
        matched = {key._replace(name=name) for key, name in names.items()}
        free = _free_targets(wanted, taken | matched, place_of)
        for record, change in ordered:
            if record.key in names:
                continue
            earlier = record.key._replace(name=change.replacement)
            if earlier in wanted or earlier in names:  # keep the recorded replacement, or take the one that replaces it in turn
                names[record.key] = names.get(earlier, earlier.name)
            elif record.reason != Reason.CONDITION_NOT_MET:
                pools = [free.get((*place_of(record), prefix), []) for prefix in _pool_prefixes(record)]
                if name := _take_name(record, pools):
                    names[record.key] = name
    return names


def _pool_prefixes(record: Record) -> tuple[str, ...]:
    """The pools of `_free_targets` that can replace a target: the new targets, and those that differ only in their hash."""
    hashed_name = _HASHED.fullmatch(record.key.name)
    return ("", hashed_name[1]) if hashed_name else ("",)


def _place(target: Desired | Record) -> _Place:
    return *target.key[:3], target.unit


def _place_of_item(target: Desired | Record) -> _Place:
    return *_place(target), target.item


def _take_name(record: Record, pools: list[list[Desired | Record]]) -> str:
    """Remove a replacement for a record from the pools, and return its name, or "".

    A replaced Immediate target waits for the wave of its replacement, so one of another group with waves does not count.
    """
    for pool in pools:
        for position in reversed(range(len(pool))):
            new = pool[position]
            is_slower = record.policy.rollout is Pace.IMMEDIATE and new.policy.rollout is Pace.WAVES
            if not is_slower or new.group_id == record.group_id:
                return pool.pop(position).key.name
    return ""


def _free_targets(
    wanted: Mapping[Key, Decision], taken: set[Key], place_of: Callable[[Desired | Record], _Place]
) -> dict[_Place, list[Desired | Record]]:
    """The targets that can replace another, by their place and the prefix of a hashed name."""
    free: dict[_Place, list[Desired | Record]] = {}
    for key, decision in wanted.items():
        if key in taken or decision.source.policy.condition:
            continue
        before = decision.item.record
        place = place_of(decision.source)
        if before is None or _counts_as_new(before):
            free.setdefault((*place, ""), []).append(decision.source)
        elif before.ok and (hashed_name := _HASHED.fullmatch(key.name)):
            # A tool such as kustomize creates the new source before the old one is deleted, so the new copy may be Ready.
            free.setdefault((*place, hashed_name[1]), []).append(decision.source)
    return free


def _counts_as_new(record: Record) -> bool:
    """Whether a rendered target had been withdrawn, or has never been tried."""
    if record.change is None:
        return not record.uid
    return withdrawal(record) is not None


def with_pending_change(decision: Decision, record: Record | None, plan: Plan) -> Record | None:
    """The record after an apply or a skip. It has a `change` until the new manifest is applied and Ready.

    A change of the policy to `deletion: Orphan` is recorded at once, even if the apply has failed.
    """
    desired = decision.item.desired
    before = decision.item.record
    if not plan.number or desired is None or record is None:
        return record

    is_unfinished = not record.ok or needs_check(desired, record)
    change = _change(decision, desired, plan) if is_unfinished else None
    is_other_object = before is not None and before.uid != record.uid
    if change is not None and is_other_object:
        change = change._replace(confirmed="")  # the confirmation was for the previous object
    if desired.policy.deletion is Deletion.ORPHAN:
        record = record.orphaning()
    return record if change == record.change else replace(record, change=change)


def _change(decision: Decision, desired: Desired, plan: Plan) -> PendingChange | None:
    """The pending change of a rendered target that is not Ready, or None if its failure is not due to a new manifest.

    The change keeps its number while the same manifest is retried. Another manifest gets the number of this plan. `since` is the
    number of the first change after the target was last Ready, or 0 if the target had failed without a change.
    """
    before = decision.item.record
    live = decision.item.live
    if before is None:
        return PendingChange(plan.number, plan.number, desired.digest)

    earlier = None if withdrawal(before) else before.change
    generated = desired.policy.condition and not (decision.writes and before.uid)  # each rendering may differ
    if earlier is not None and (earlier.payload == desired.digest or generated):
        return earlier
    if decision.reason == Reason.CONDITION_NOT_MET or before.payload == desired.digest:
        return None
    if earlier is not None:
        return earlier._replace(number=plan.number, payload=desired.digest)

    mine = live.held_by(plan.owner.manager) if live is not None else None
    has_drifted = mine is None or mine.fields != before.fields
    had_failed = bool(before.payload) and (not before.ok or has_drifted)
    return PendingChange(plan.number, since=0 if had_failed else plan.number, payload=desired.digest)
