"""The decision table, which maps a target to a verb and a reason.

`ownership/relation.py` defines the rows, and `rules.py` the cells. A kind of parent can amend the result (`hooks.py`).
`policy/prune/gates.py` may delay any pruning.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.intent import Creation
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.hooks import hooks_of
from copyhold.policy.plan.ownership.precedence import unless_locked
from copyhold.policy.plan.ownership.provenance import is_managed, restored_origin
from copyhold.policy.plan.ownership.relation import Relation, relation_of
from copyhold.policy.plan.remedies import being_deleted_message
from copyhold.policy.plan.rules import (
    adopt,
    create,
    delete,
    forget,
    join_metadata,
    refuse,
    refuse_edited,
    refuse_local,
    refuse_replicated,
    refuse_selected,
    refuse_takeover,
    release,
    skip,
    take_over,
    update,
    update_metadata,
    update_or_evict,
)

Rule = Callable[[Item, Owner], Decision]


class Row(NamedTuple):
    """The rules for one relation. A wanted target uses the column of its `policy.creation`, by default Owner."""

    owner: Rule
    merge: Rule
    take_over: Rule
    condition_false: Rule
    unwanted: Rule


# fmt: off
TABLE: Mapping[Relation, Row] = {
    #                                 Owner              Merge            TakeOver           condition false  unwanted
    Relation.ABSENT:              Row(create,            create,          create,            skip,            forget),
    Relation.CREATED:             Row(update,            update,          update_or_evict,   update_metadata, delete),
    Relation.SHARED:              Row(update,            update,          update_or_evict,   update_metadata, release),
    Relation.ADOPTED:             Row(update,            update,          take_over,         update_metadata, release),
    Relation.EDITED:              Row(refuse_edited,     refuse_edited,   refuse_edited,     refuse_edited,   delete),
    Relation.RECLAIMED:           Row(take_over,         take_over,       take_over,         skip,            forget),
    Relation.JOINABLE:            Row(update,            update,          update,            skip,            forget),
    Relation.TRANSFER:            Row(update,            update,          update,            join_metadata,   forget),
    Relation.TRANSFER_FROM_LOCAL: Row(take_over,         take_over,       take_over,         join_metadata,   forget),
    Relation.EXCLUDED:            Row(refuse_selected,   refuse_selected, refuse_selected,   skip,            forget),
    Relation.OF_SELECTOR:         Row(take_over,         adopt,           take_over,         skip,            forget),
    Relation.OF_LOCAL:            Row(refuse_local,      adopt,           take_over,         skip,            forget),
    Relation.OF_OTHER:            Row(refuse,            adopt,           refuse_takeover,   skip,            forget),
    Relation.REPLICATED:          Row(refuse_replicated, adopt,           refuse_replicated, skip,            forget),
    Relation.UNMANAGED:           Row(refuse,            adopt,           take_over,         skip,            forget),
}
# fmt: on

_COLUMNS = {Creation.OWNER: "owner", Creation.MERGE: "merge", Creation.TAKE_OVER: "take_over"}
_UNRESOLVED = "a source could not be read or rendered, so the target is not pruned"


def decide(item: Item, owner: Owner) -> Decision:
    """Choose the verb and the reason for one target. The same item always gives the same decision."""
    if _awaits_own_finalizer(item, owner):
        return Decision(item, Verb.REMOVE, Reason.TERMINATING, created=True)
    decision = _wait(item, owner) or _look_up(item, owner)
    if item.peers and item.desired is not None:  # another parent may protect the whole object
        decision = unless_locked(decision, owner)
    return _with_lost_entry(decision, owner)


def column_of(item: Item) -> str:
    """The field of `Row` that applies to a target."""
    if item.desired is None:
        return "unwanted"
    return _COLUMNS[item.desired.policy.creation] if item.condition else "condition_false"


def _look_up(item: Item, owner: Owner) -> Decision:
    """The decision from the table, as the hooks of the parent's kind amend it for an existing object."""
    rule: Rule = getattr(TABLE[relation_of(item, owner)], column_of(item))
    decision = rule(item, owner)
    return decision if item.live is None else hooks_of(owner).amend(decision, item.live, owner)


def _awaits_own_finalizer(item: Item, owner: Owner) -> bool:
    """Whether the object is terminating with this parent's finalizer on it. It is then removed, even if it is still desired."""
    live = item.live
    if live is None or not live.terminating:
        return False
    return owner.finalizer in live.finalizers and live.held_by(owner.manager) is not None


def _wait(item: Item, owner: Owner) -> Decision | None:
    """The Skip for a target whose state is unknown, or which cannot be applied now. Ownership does not matter for that."""
    if item.desired is None:
        return None if item.known else Decision(item, Verb.SKIP, Reason.UNRESOLVED, _UNRESOLVED)
    if item.namespace_terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING)
    if isinstance(item.condition, Problem):
        return Decision(item, Verb.SKIP, item.condition.reason, str(item.condition))
    if item.live is None or not item.live.terminating:
        return None
    if not item.condition:
        return skip(item, owner)
    return Decision(item, Verb.SKIP, Reason.TERMINATING, being_deleted_message(item.live.finalizers))


def _with_lost_entry(decision: Decision, owner: Owner) -> Decision:
    """Note that a write must first rebuild the parent's managedFields entry, which a restore or a user has removed."""
    item = decision.item
    if item.live is None or not decision.writes:
        return decision
    if item.live.held_by(owner.manager) is not None or not is_managed(item, owner):
        return decision
    origin = restored_origin(item, owner)
    return replace(decision, lost_entry_of=owner.parent if origin is None else origin.parent)
