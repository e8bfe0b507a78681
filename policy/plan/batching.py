"""Decides how many units of a large parent are planned at a time, and whether their plan is independent of the other units."""

from apis.intent import Intent, ScopeKind
from policy.inventory import Layout, ShardBy
from policy.plan.decide import Decision
from policy.plan.order import Plan
from policy.record_index import RecordIndex

BATCH = 500
"""Targets that are planned at a time."""

FEWEST = 5
"""Targets that a unit is assumed to have at least, because a template or a selector can give many."""


def batch_size(intent: Intent, records: RecordIndex, layout: Layout) -> int:
    """The number of units that have about `BATCH` targets.

    If the records are spread by name, each batch rewrites every TargetRecord. The batches then grow with the inventory.
    """
    targets = max(BATCH, len(records) // 4) if layout.by is ShardBy.NAME else BATCH
    declared = sum(len(group.targets) + len(group.copies) for group in intent.groups)
    return max(targets // max(FEWEST, declared, len(records) // max(len(records.units), 1)), 1)


def is_independent(plan: Plan, scope: ScopeKind) -> bool:
    """Whether no other unit can contradict a plan: each target is in its unit's namespace, or is rendered as it was applied.

    A unit of scope Tenant has no namespace of its own, even if one has its name.
    """
    return all(
        (scope != ScopeKind.TENANT and item.key.namespace == item.desired.unit)
        or (item.record is not None and item.record.payload == item.desired.digest)
        for item in (decision.item for decision in plan.decisions)
        if item.desired is not None
    )


def adds_target(decision: Decision) -> bool:
    """Whether a decision may raise the number of targets, on which the delete budget is based."""
    item = decision.item
    return decision.writes and item.desired is not None and (item.record is None or not item.record.uid)
