"""Computes the end of an exception from the object and its record.

One patch changes all values. The API server assigns them to Copyhold, so a second one returns them to their field managers.
"""

from functools import reduce

from copyhold.apis.meta import OVERRIDDEN_PREFIX, Key, Manifest, Ref
from copyhold.policy.permits.exceptions.record import ExceptionRecord, current, identity_of, is_client, owned_by, records_of
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.ssa.entries import (
    PATCHER,
    Entries,
    entries_of,
    entries_patch,
    field_set,
    is_own,
    own_entry,
    pinned,
    unknown_entry,
    with_disowned,
    with_entries,
    with_owned,
)
from copyhold.policy.ssa.field_sets import (
    ANNOTATIONS,
    Field,
    Fields,
    as_tree,
    containers_of,
    fields_of,
    is_entry,
    readable,
    with_ancestors,
    within,
)
from copyhold.policy.ssa.field_values import MISSING, differences, stored_at, value_at, with_value
from copyhold.policy.ssa.orphaning import own_marks
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, entry_of, pointer


def cannot_return(key: Key, path: str) -> bool:
    """Whether the field is the size of a claim, which cannot shrink."""
    return key[:2] == ("", "PersistentVolumeClaim") and path == ".spec.resources.requests.storage"


def ended(item: Item, owner: Owner, found: Manifest) -> Manifest:
    """The object with the earlier values, and without the fields that the permit has added."""
    if (record := records_of(found).get(owner.manager)) is None:
        return found
    return restored(found, owner.manager, record, kept=fields_of(*_other_writers(item, owner, found)))


def restored(found: Manifest, manager: str, record: ExceptionRecord, *, kept: Fields = frozenset()) -> Manifest:
    """The object after the end of the permit with this field manager and this record. The `kept` fields do not change."""
    record = current(record, found, manager)
    others = fields_of(*(entry for entry in entries_of(found) if not is_own(entry, manager)))
    returning = (field for field, each in record.earlier.items() if each.value is not MISSING)
    staying = with_ancestors([*others, *returning, *record.superseded])
    containers = containers_of([*others, *record.earlier, *record.digests])
    has_entry = entry_of(found, manager) is not None

    def stays(field: Field, rest: object) -> bool:
        if is_entry(field):
            return bool(within(record.superseded, [field]))
        if field not in containers or not isinstance(rest, dict | list):
            return cannot_return(Ref.of(found).key, readable(field))
        # While managedFields are intact, a key without an owner is a default.
        return any((*field, f"f:{key}") in staying for key in rest) if has_entry and isinstance(rest, dict) else bool(rest)

    after = found
    for field in sorted(record.earlier.keys() - kept, reverse=True):  # a map follows its keys
        if not stays(field, value_at(after, field)):
            after = with_value(after, field, record.earlier[field].value)
    return after


def _other_writers(item: Item, owner: Owner, found: Manifest) -> Entries:
    """The entries whose fields stay. Admission lets a tenant apply a protected value, which must not prolong it."""
    mine = item.live.held_by(owner.manager) if item.live else None
    is_guarded = mine is not None and (mine.protects or (not owner.local and any(hold.protects for hold in item.managed_by)))
    parents = [hold.manager for hold in (*item.managed_by, *item.higher) if hold not in item.lower]
    ending = [owner.manager, *(override.hold.manager for override in item.overrides if not override.active)]

    def keeps(entry: Manifest) -> bool:
        is_writer = any(is_own(entry, parent) for parent in parents) if is_guarded else is_client(entry)
        return is_writer and entry["manager"] not in ending

    return list(filter(keeps, entries_of(found)))


def with_earlier_owners(item: Item, owner: Owner, found: Manifest) -> Manifest:
    """The `ended` object with the managedFields from which the permit's release changes no recorded field."""
    if (record := records_of(found).get(owner.manager)) is None:
        return found
    version = found["apiVersion"]
    own, writers = owned_by(found, owner.manager), _other_writers(item, owner, found)
    patched = fields_of(*(entry for entry in entries_of(found) if entry.get("manager") == PATCHER))
    ending = patched | (own - fields_of(*writers))
    values = {field: each.value for field, each in record.earlier.items() if each.value is not MISSING}
    returned = [field for field, value in values.items() if field in ending or value == stored_at(found, field)]
    stored = patched & {(*ANNOTATIONS, f"f:{OVERRIDDEN_PREFIX}{owner.parent}")}  # a parent has changed the record

    unowned = filter(is_entry, with_ancestors(field for field in returned if not record.earlier[field].owners))
    rest = reduce(with_disowned, (*returned, *unowned, *stored), [entry for entry in entries_of(found) if entry not in writers])
    entries = with_owned([*writers, *rest], own_entry(owner.manager, version), as_tree(stored))
    for field in returned:
        for identity in map(identity_of, record.earlier[field].owners):
            if not identity["manager"].startswith(MANAGER_PREFIX) or entry_of(found, identity["manager"]) is not None:
                entries = with_owned(entries, identity | {"apiVersion": version}, field_set([field]))
    edited = filter(is_entry, with_ancestors(current(record, found, owner.manager).superseded).intersection(record.earlier))
    entries = with_owned(entries, unknown_entry(version), as_tree(within(own, edited)))
    return with_entries(found, [entry for entry in entries if entry.get("fieldsV1")])


def removal_patch(item: Item, owner: Owner, found: Manifest) -> list[Manifest] | None:
    """The one patch that ends a permit without its managedFields entry. None if the record may be incomplete."""
    record = records_of(found).get(owner.manager)
    if record is None or record.version != found["apiVersion"]:
        return None
    keys = [{"op": "remove", "path": pointer(path)} for path in own_marks(found["metadata"], owner.parent)]
    entries = [entry for entry in entries_of(found) if not is_own(entry, owner.manager)]
    return pinned(found, [*keys, *differences(found, ended(item, owner, found)), *entries_patch(found, entries)])
