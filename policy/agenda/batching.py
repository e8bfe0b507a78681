"""Decides how many units of a large parent are planned at a time, and whether their plan is independent of the other units.

`manager/reconcile` asks here for the size of its batches. After each plan of only some units, it asks three questions, and plans
more units together if an answer shows that the others are affected:

- `concerns_others`, after the rendering: do these units render a target that is recorded for other units?
- `is_independent`, for one of several batches: could another batch render one of these targets differently?
- `concerns_budget`, after the delete budget: could these removals change which removals are blocked?
"""

import sys
from collections.abc import Iterable, Mapping, Set
from dataclasses import replace
from itertools import islice, pairwise

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.budget import LimitedPlan
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.rivals import shared_by
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.layout import Layout, ShardBy, shard_order

BATCH = 500
"""The number of targets that are planned at a time."""

LANES = 2
"""The number of concurrent batches. A parent that would not have more batches than this is reconciled as one batch."""

FEWEST = 5
"""The minimum number of targets that is assumed for a unit, because a template or a selector can produce many."""


def batch_size(intent: Intent, records: RecordIndex, layout: Layout) -> int:
    """The number of units that have about `BATCH` targets.

    Records are divided among TargetRecords by namespace or by name. If by name, each batch rewrites every TargetRecord, so
    the batches grow with the inventory to keep their number small.
    """
    targets = max(BATCH, len(records) // 4) if layout.by is ShardBy.NAME else BATCH
    declared = sum(len(group.targets) + len(group.copies) for group in intent.groups)
    recorded = len(records) // max(len(records.units), 1)
    targets_per_unit = max(FEWEST, declared, recorded)
    return max(targets // targets_per_unit, 1)


def forecast_size(intent: Intent, records: RecordIndex, layout: Layout) -> int:
    """`batch_size` for the plans that write nothing, such as the survey of a rollout.

    A reconcile starts again with all units if two batches affect each other, but these plans cannot start again.
    So if items of different units may render the same target, all units are one batch.
    """
    # `records.elsewhere` has the targets that are outside the namespace of their unit.
    may_have_rivals = bool(records.elsewhere) and any(group.for_each for group in intent.groups)
    return sys.maxsize if may_have_rivals else batch_size(intent, records, layout)


def next_batch(waiting: Iterable[str], size: int) -> frozenset[str]:
    """Take about `size` units from the start of `waiting`. The batch ends where a TargetRecord ends, if such an end is near.

    `waiting` is sorted by `shard_order`, which keeps the units of each TargetRecord together. A TargetRecord is then rewritten
    for one batch, and not for two or three.
    """
    fewest = size - size // 3
    most = size + size // 2
    units = list(islice(waiting, most + 1))
    if len(units) <= most:
        return frozenset(units)

    # `shard_order` is a string of bits, whose leading bits choose the TargetRecord. A gap is the position of the highest bit in
    # which two neighbours differ, so the largest gap is the most likely end of a TargetRecord.
    positions = [int(shard_order(unit), 2) for unit in units[fewest - 1 :]]
    gaps = [(before ^ after).bit_length() for before, after in pairwise(positions)]
    return frozenset(units[: fewest + gaps.index(max(gaps))])


def is_independent(plan: Plan, scope: ScopeKind) -> bool:
    """Whether no other unit can contradict a plan: each target is in its unit's namespace, or is rendered as it was applied.

    A unit of scope Tenant has no namespace of its own, even if one has its name.
    """
    for decision in plan.decisions:
        item = decision.item
        if item.desired is None:
            continue
        in_own_namespace = scope != ScopeKind.TENANT and item.key.namespace == item.desired.unit
        record = item.record
        unchanged = record is not None and record.payload == item.desired.digest and record.sharers == item.desired.sharers
        if not in_own_namespace and not unchanged:
            return False
    return True


def adds_target(decision: Decision) -> bool:
    """Whether a decision may raise the number of targets, on which the delete budget is based."""
    item = decision.item
    return decision.writes and item.desired is not None and (item.record is None or not item.record.uid)


def as_shared(
    desired: dict[Key, Desired], records: RecordIndex, frozen: frozenset[str], *, whole: bool, kept: Set[Key] = frozenset()
) -> dict[Key, Desired]:
    """Return the desired targets, with the unit `SHARED` for each one that also belongs to a unit that is not rendered now.

    A target is marked in these cases:

    - It is in `kept`, which means that a failed unit wants it too.
    - It is recorded for a `frozen` unit.
    - It is recorded as shared, and some units are not rendered: they are frozen, or the plan is not of the `whole` parent.
    """
    renders_all_units = whole and not frozen
    others = frozenset() if renders_all_units else frozen | {SHARED}
    if not others and not kept:
        return desired
    marked = dict(desired)
    for key, target in desired.items():
        if key in kept or (key in records and records[key].unit in others):
            # A shared target names a Tenant only if the rendering and the record agree on it.
            tenant = target.tenant if target.tenant == records[key].tenant else ""
            item = target.item if target.item == records[key].item else shared_by(target, (target.item, records[key].item))
            marked[key] = replace(target, unit=SHARED, tenant=tenant, item=item)
    return marked


def is_among(record: Record, units: frozenset[str]) -> bool:
    """Whether a target belongs to one of these units or parts."""
    return record.unit in units or record.part in units


def concerns_others(desired: Mapping[Key, Desired], records: RecordIndex, units: frozenset[str] | None) -> bool:
    """Whether these units render a target of another unit, or do not render each shared target as it was applied."""
    if units is None:
        return False
    shared = {key: (target.digest, target.policy.kept) for key, target in desired.items() if target.unit == SHARED}
    applied = {key: (records[key].payload, records[key].policy) for key in records.of((SHARED,))}
    if SHARED in units or shared != applied:
        return True
    recorded = (records[key] for key in desired if key in records and key not in shared)
    return not all(is_among(record, units) for record in recorded)


def concerns_budget(limited: LimitedPlan, records: RecordIndex, units: frozenset[str]) -> bool:
    """Whether the removals of these units may change the set of blocked removals. Only a full reconcile sees the whole set."""
    blocked = list(records.with_reason(Reason.PRUNE_BLOCKED))
    if limited.records or any(is_among(record, units) for record in blocked):
        return True
    return bool(blocked and limited.plan.removals)
