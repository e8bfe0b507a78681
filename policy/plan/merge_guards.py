"""Refuses a merge that would overwrite or lock a source of the same parent.

There are three cases: the source has fields that were copied from the target, the target is the `forEach` item for which it is
rendered, or the target is an object that the parent reads for all units.
The problem becomes the item's `condition`, so the target is skipped. It is not pruned, because a release could remove its data.
"""

from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.intent import Creation, Intent
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.remedies import foreign_message
from copyhold.policy.ssa.lineage import as_merged, object_id
from copyhold.policy.ssa.payload import Desired


def with_merge_guards(item: Item, intent: Intent, manager: str) -> Item:
    """The item, with a problem if it must not be written, and without `force` if that could undo an edit."""
    desired = item.desired
    if desired is None or item.condition is not True:
        return item
    if not (desired.lineage.direct or desired.as_source):  # it neither has a source nor is one
        return item

    if problem := _cycle_problem(desired) or _item_lock_problem(desired) or _source_lock_problem(item, desired, intent):
        return replace(item, condition=problem)
    # In a cycle, the sources contain fields that were merged from this group's output, so they may still have the old value.
    if desired.policy.force and desired.is_in_cycle and _is_edited(item, manager):
        return replace(item, desired=replace(desired, policy=replace(desired.policy, force=False)))
    return item


def _is_edited(item: Item, manager: str) -> bool:
    """Whether another client has changed the fields that the parent has merged into an adopted object."""
    mine = item.live.held_by(manager) if item.live else None
    return mine is not None and mine.mark == "adopted" and item.record is not None and mine.fields != item.record.entry


def _cycle_problem(desired: Desired) -> Problem | None:
    """The problem if the source has fields that were merged into it from this target."""
    inherited = desired.lineage.inherited
    if not inherited or inherited.isdisjoint(as_merged([object_id(desired.key)])):
        return None
    message = (
        f"{desired.sources[0]}: the source has fields that were copied from this target, so the copy could undo an edit: "
        "copy in one direction only, and first set deletion: Orphan on the other one to keep its fields"
    )
    return Invalid(Reason.INVALID, message)


def _item_lock_problem(desired: Desired) -> Problem | None:
    """The problem if the target would lock its own item, whose owner could then neither edit it nor opt out."""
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


def _source_lock_problem(item: Item, desired: Desired, intent: Intent) -> Problem | None:
    """The problem if the first adoption of an object would lock a source that all units read.

    A query that follows each namespace does not count, because it finds objects that are meant as targets.
    """
    if desired.as_source is None or not desired.as_source.shared:
        return None
    if desired.policy.creation is not Creation.MERGE or not desired.policy.protect:
        return None
    live = item.live
    if live is None:
        return None
    was_managed = live.holdings or live.origins or live.replications
    if was_managed:
        return None

    queries = (query for group in intent.groups for query in (*group.context, *group.copies))
    if not any((query.kind, query.namespace) == (item.key.kind, item.key.namespace) for query in queries):
        return None
    remedy = "creation: Merge would lock it, unless you set policy.protect: false"
    return Blocked(Reason.FOREIGN, f"{foreign_message(desired, disposable=False)}; {remedy}")
