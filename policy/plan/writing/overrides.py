"""Builds the three writes of an exception: the permit takes fields, the parent leaves them out, and the permit restores them."""

from dataclasses import replace

from apis.meta import Manifest
from apis.problems import Blocked
from apis.reasons import Reason
from policy.plan.decision import Decision, Item, Owner
from policy.plan.messages.failures import some
from policy.plan.ownership.exceptions import may_have_exceptions, overridable
from policy.plan.writing.write_options import PreparedApply, records_added_fields
from policy.ssa.baseline_values import (
    Values,
    client_values,
    is_client,
    owned_fields,
    recorded_values,
    restoring_apply,
    scaled_value,
    value_at,
    with_record,
    with_restored_owners,
    with_values,
)
from policy.ssa.entries import entries_of, pinned
from policy.ssa.field_sets import Fields, fields_of, readable
from policy.ssa.overriding import changed_fields
from policy.ssa.ownership import Holding, summarize
from policy.ssa.payload import Desired
from policy.ssa.shared_fields import shared_fields, with_shared_fields, without_later_owners
from policy.ssa.simulate import replacement_patch
from policy.ssa.transfer import rendered


def concerns_exception(decision: Decision, owner: Owner) -> bool:
    """Whether an apply needs `with_exception`."""
    if not owner.temporary:
        return bool(decision.item.overrides)
    live = decision.item.live
    return decision.forces and not owner.local and live is not None and may_have_exceptions(decision.key, live)


def with_exception(writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
    """The apply of a permit or of a parent, for this version of the object. Raises Blocked for a second exception."""
    item = writing.decision.item
    assert item.desired is not None  # noqa: S101 - only desired targets are applied
    if owner.temporary:
        values = _replaced_values(item, item.desired, owner, found)
        if item.live is None or item.live.held_by(owner.manager) is None:
            _check_alone(item, found, frozenset(field for _, field in values))
        return replace(writing, body=with_record(writing.body, owner.parent, values))

    values = _yielded_values(item, item.desired, owner, found)
    body = with_values(writing.body, {field: None for _, field in values})
    if values:
        body = with_record(body, owner.parent, values)
    ended = (override.hold.manager for override in item.overrides if not override.active)
    return replace(writing, body=body, previous=writing.previous.union(ended))


def _active(item: Item) -> list[Holding]:
    return [override.hold for override in item.overrides if override.active]


def _replaced_values(item: Item, desired: Desired, owner: Owner, found: Manifest) -> Values:
    """The earlier values of a permit's fields. Those that are overridden already are only in the records."""
    live = summarize(found)
    parents = overridable(item.key, live)
    permits = (*(override.hold for override in item.overrides), live.held_by(owner.manager))
    fields = fields_of(*entries_of(found))
    values = recorded_values(found, (*filter(None, permits), *parents), rendered(fields, desired.manifest))
    changed = changed_fields(found, desired, fields)
    for parent in parents:
        values |= {(parent.parent, field): value_at(found, field) for field in changed & owned_fields(found, [parent])}
    values |= client_values(found, changed - owned_fields(found, live.holdings))
    return values | scaled_value(found, desired.manifest)


def _check_alone(item: Item, found: Manifest, fields: Fields) -> None:
    for other in item.overrides:
        common = fields & owned_fields(found, [other.hold])
        if common and other.active and not other.continues:
            paths = some(sorted(map(readable, common)))
            raise Blocked(Reason.REFUSED, f"{paths} is already overridden by {other.title}: extend or end that permit")


def _yielded_values(item: Item, desired: Desired, owner: Owner, found: Manifest) -> Values:
    """The parent's present values of the fields in which an exception differs, or has differed."""
    theirs = owned_fields(found, _active(item))
    taken = {field for parent, field in recorded_values(found, _active(item), theirs) if parent == owner.parent}
    differing = theirs & changed_fields(found, desired, fields_of(*entries_of(found)))
    return {(owner.parent, field): value_at(desired.manifest, field) for field in taken | differing}


def restoration(item: Item, owner: Owner, found: Manifest, parent: str) -> Manifest | None:
    """The apply with which a permit returns its fields to the field manager `parent`. A follow-up keeps its own."""
    live = summarize(found)
    mine, theirs = live.held_by(owner.manager), live.held_by(parent)
    if mine is None or theirs is None:
        return None
    recorded = recorded_values(found, (mine, theirs), _ending_fields(item, found, mine))
    values = {field: value for (uid, field), value in recorded.items() if uid == theirs.parent and value is not None}
    return restoring_apply(found, theirs, values) if values else None


def restoring_patch(item: Item, found: Manifest, mine: Holding) -> list[Manifest]:
    """The patch that restores the values from before the permit: those of clients, or all if the parents have left."""
    parents = overridable(item.key, summarize(found))
    recorded = recorded_values(found, [mine], _ending_fields(item, found, mine) - owned_fields(found, parents))
    if parents:
        recorded = {(writer, field): value for (writer, field), value in recorded.items() if is_client(writer)}
    restored = with_values(found, {field: value for (_, field), value in recorded.items() if value is not None})
    return pinned(found, replacement_patch(found, restored))


def _ending_fields(item: Item, found: Manifest, mine: Holding) -> Fields:
    return owned_fields(found, [mine]) - owned_fields(found, _active(item))


def with_earlier_owners(writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
    """The apply of a permit to a protected target, with the record that `before_end` needs."""
    item = writing.decision.item
    if item.desired is None or not records_added_fields(writing.decision, owner) or not _is_guarded(item, owner):
        return writing
    mine = summarize(found).held_by(owner.manager)
    fields = shared_fields(found, item.desired, (*item.held, mine) if mine else item.held)
    return replace(writing, body=with_shared_fields(writing.body, owner.parent, fields))


def before_end(item: Item, owner: Owner, found: Manifest) -> Manifest:
    """The object with the managedFields from which a permit's release removes all that it has added."""
    mine = summarize(found).held_by(owner.manager)
    if mine is None or owner.local:
        return found
    found = with_restored_owners(found, mine)
    return without_later_owners(found, mine, item.held) if _is_guarded(item, owner) else found


def _is_guarded(item: Item, owner: Owner) -> bool:
    return not owner.local and any(hold.protects for hold in item.held)
