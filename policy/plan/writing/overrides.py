"""Leaves the fields of active exceptions out of the apply of a GlobalTenantResource.

This is that parent's own rule. `policy/permits/overrides.py` has the permit's side.
"""

from dataclasses import replace

from apis.meta import Manifest
from policy.plan.decision import Decision, Item, Owner
from policy.plan.writing.apply_body import PreparedApply
from policy.ssa.baseline_values import (
    Values,
    is_client,
    owned_fields,
    recorded_values,
    value_at,
    with_record,
    with_values,
)
from policy.ssa.entries import entries_of
from policy.ssa.field_sets import Fields, fields_of
from policy.ssa.overriding import changed_fields, listed
from policy.ssa.ownership import Holding
from policy.ssa.payload import Desired


def yield_to_exceptions(writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
    """The apply for this version of the object. It records the values that it leaves out, and overwrites ended exceptions."""
    item = writing.decision.item
    assert item.desired is not None  # noqa: S101 - only desired targets are applied
    values = _yielded_values(item, item.desired, owner, found)
    refused = _dropped_fields(item, item.desired, owner, found) | _disputed_fields(writing.decision, item.desired, found)
    values |= {(owner.parent, field): None for field in refused}
    body = with_values(writing.body, {field: None for _, field in values})
    if values:
        body = with_record(body, owner.parent, values)
    ended = (override.hold.manager for override in item.overrides if not override.active)
    return replace(writing, body=body, previous=writing.previous.union(ended))


def active_exceptions(item: Item) -> list[Holding]:
    """The permits whose fields must stay."""
    return [override.hold for override in item.overrides if override.active]


def _yielded_values(item: Item, desired: Desired, owner: Owner, found: Manifest) -> Values:
    """The parent's present values of the fields in which an exception differs, or has differed."""
    theirs = owned_fields(found, active_exceptions(item))
    taken = _taken_fields(found, active_exceptions(item), owner)
    differing = theirs & changed_fields(found, desired, fields_of(*entries_of(found)))
    return {(owner.parent, field): value_at(desired.manifest, field) for field in taken | differing}


def _dropped_fields(item: Item, desired: Desired, owner: Owner, found: Manifest) -> Fields:
    """The taken fields that the parent no longer renders. Without a record of them, an ended permit would return them to it."""
    taken = _taken_fields(found, [override.hold for override in item.overrides], owner)
    return frozenset(field for field in taken if value_at(desired.manifest, field) is None)


def _disputed_fields(decision: Decision, desired: Desired, found: Manifest) -> Fields:
    """The fields that must return to a client, because the parent's value would conflict with it without the exception."""
    if decision.forces or (decision.created and desired.policy.protect):
        return frozenset()
    permits = [override.hold for override in decision.item.overrides]
    earlier = recorded_values(found, permits, owned_fields(found, permits))
    of_clients = ((field, value) for (writer, field), value in earlier.items() if is_client(writer))
    edited = frozenset(field for field, value in of_clients if value_at(desired.manifest, field) not in (None, value))
    return edited - listed(edited, decision.item.exclusive)


def _taken_fields(found: Manifest, permits: list[Holding], owner: Owner) -> Fields:
    """The fields that these permits have taken from the parent, and still own."""
    values = recorded_values(found, permits, owned_fields(found, permits))
    return frozenset(field for parent, field in values if parent == owner.parent)
