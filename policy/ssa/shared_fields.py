"""Records the fields that a permit shares with other clients from its start. All its other fields end with it.

    shared-fields.copyhold.dev/<uid>: [["f:data"], ["f:data", "f:owner"]]

Admission lets any user apply the present value of a protected field. Without this record, a tenant could keep a permit's field.
"""

from collections.abc import Collection

import orjson

from apis.meta import SHARED_PREFIX, Manifest, text_at
from policy.ssa.added_fields import recorded_fields
from policy.ssa.baseline_values import owned_fields
from policy.ssa.entries import entries_of, is_own, own_entry
from policy.ssa.field_sets import Fields, fields_of, with_ancestors, within
from policy.ssa.overriding import changed_fields
from policy.ssa.ownership import Holding
from policy.ssa.payload import Desired, annotated
from policy.ssa.transfer import Transfer, inherited, rendered


def shared_fields(found: Manifest, desired: Desired, parents: Collection[Holding]) -> Fields:
    """The fields of a manifest that clients own with the same value, unless a permit among the `parents` has added them."""
    clients = (entry for entry in entries_of(found) if not any(is_own(entry, hold.manager) for hold in parents))
    theirs = rendered(with_ancestors(fields_of(*clients)), found)
    changed = changed_fields(found, desired, fields_of(*entries_of(found)))
    return rendered(theirs, desired.manifest).difference(changed, *(_added(found, hold) for hold in parents))


def with_shared_fields(body: Manifest, uid: str, fields: Fields) -> Manifest:
    """The apply of the permit `uid` with its record."""
    return annotated(body, f"{SHARED_PREFIX}{uid}", orjson.dumps(sorted(fields)).decode())


def without_later_owners(found: Manifest, permit: Holding, parents: Collection[Holding]) -> Manifest:
    """The object in which a permit alone owns what it has added, apart from the fields of the other `parents`."""
    ending = ending_fields(found, permit, parents)
    list_entries = [field for field in ending if field[-1].startswith("k:")]  # with their defaults
    transfer = Transfer(lambda entry: ending | within(fields_of(entry), list_entries), from_subresources=True)
    return inherited(found, own_entry(permit.manager, found["apiVersion"]), transfer)


def ending_fields(found: Manifest, permit: Holding, parents: Collection[Holding]) -> Fields:
    """The fields that a permit has added, and that none of the other `parents` owns."""
    return _added(found, permit) - with_ancestors(owned_fields(found, parents))


def _added(found: Manifest, permit: Holding) -> Fields:
    try:
        shared = set(map(tuple, orjson.loads(text_at(found, "metadata", "annotations", f"{SHARED_PREFIX}{permit.parent}"))))
    except (ValueError, TypeError):  # release 0.4.0 has activated the permit, or the object was not protected then
        return within(owned_fields(found, [permit]), recorded_fields(found, permit.parent))
    return owned_fields(found, [permit]) - shared
