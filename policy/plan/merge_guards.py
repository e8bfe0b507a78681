"""Refuses a merge that would overwrite or lock a source. The target is not pruned, because a release could remove its data."""

from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.intent import Creation, Intent
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.remedies import foreign
from copyhold.policy.ssa.lineage import as_merged, object_id
from copyhold.policy.ssa.payload import Desired


def guarded(item: Item, intent: Intent, manager: str) -> Item:
    """The item, with a problem if it must not be written, and without `force` if that could undo an edit."""
    desired = item.desired
    if desired is None or item.condition is not True or not (desired.lineage.direct or desired.as_source):
        return item
    if problem := _cycle(desired) or _item_lock(desired) or _lock(item, desired, intent):
        return replace(item, condition=problem)
    if desired.policy.force and desired.is_in_cycle and _is_edited(item, manager):
        return replace(item, desired=replace(desired, policy=replace(desired.policy, force=False)))
    return item


def _is_edited(item: Item, manager: str) -> bool:
    mine = item.live.held_by(manager) if item.live else None
    return mine is not None and mine.mark == "adopted" and item.record is not None and mine.fields != item.record.entry


def _cycle(desired: Desired) -> Problem | None:
    inherited = desired.lineage.inherited
    if not inherited or inherited.isdisjoint(as_merged([object_id(desired.key)])):
        return None
    message = (
        f"{desired.sources[0]}: the source has fields that were copied from this target, so the copy could undo an edit: "
        "copy in one direction only, and first set deletion: Orphan on the other one to keep its fields"
    )
    return Invalid(Reason.INVALID, message)


def _item_lock(desired: Desired) -> Problem | None:
    """The owner of a locked item could neither edit it nor opt out."""
    if not desired.item or desired.item != str(desired.key):
        return None
    policy = desired.policy
    if policy.creation is not Creation.MERGE:
        remedy = "rename the target, or set creation: Merge and protect: false to add fields to the item"
    elif policy.protect:
        remedy = "set policy.protect: false, so that its owner can still edit and delete it"
    else:
        return None
    return Invalid(Reason.INVALID, advised(f"{desired.sources[0]}: the target is its own item", remedy))


def _lock(item: Item, desired: Desired, intent: Intent) -> Problem | None:
    """Only the first adoption is refused. A query that follows each namespace finds objects that are meant as targets."""
    if desired.as_source is None or not desired.as_source.shared:
        return None
    if desired.policy.creation is not Creation.MERGE or not desired.policy.protect:
        return None
    live = item.live
    if live is None or live.holdings or live.origins or live.replications:
        return None
    queries = (query for group in intent.groups for query in (*group.context, *group.copies))
    if not any((query.kind, query.namespace) == (item.key.kind, item.key.namespace) for query in queries):
        return None
    remedy = "creation: Merge would lock it, unless you set policy.protect: false"
    return Blocked(Reason.FOREIGN, f"{foreign(desired, disposable=False)}; {remedy}")
