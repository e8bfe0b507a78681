"""Finds the fields that end with a permit on an adopted object: all that its record of earlier values names.

managedFields cannot tell. Admission lets any user apply the present value of a protected field, and a restore may lose them.
"""

from collections.abc import Collection
from functools import reduce

from apis.meta import ADDED_PREFIX, OVERRIDDEN_PREFIX, Manifest, Ref
from policy.kube import velero
from policy.ssa.baseline_values import (
    ABSENT,
    VERSION,
    Values,
    differences,
    owned_fields,
    recorded_values,
    stored_record,
    value_at,
    with_record,
    with_unowned_values,
    with_values,
)
from policy.ssa.entries import (
    UNKNOWN,
    Entries,
    below,
    entries_of,
    is_own,
    keeper,
    own_entry,
    pinned,
    replacing,
    revoked,
    with_granted,
)
from policy.ssa.field_sets import Field, Fields, as_tree, containers_of, fields_of, is_content, is_entry, with_ancestors, within
from policy.ssa.origin import PERMIT_MANAGER
from policy.ssa.orphaning import own_marks
from policy.ssa.ownership import Holding, entry_of, pointer
from policy.ssa.permit_marks import PermitMarks, permit_marks
from policy.ssa.transfer import Transfer, inherited
from policy.ssa.writers import WIPED, without_marks
from policy.upgrade.annotations import listed_fields, with_listed_fields


def with_added_fields(body: Manifest, uid: str, before: Manifest, after: Manifest, *, can_store: bool = False) -> Manifest:
    """The apply of the permit `uid` with its complete record. `after` is from a dry run, which knows the keys of lists.

    With `can_store`, the record also gets each replaced value that has no owner.
    """
    values = stored_record(body, uid)
    applied = with_ancestors(without_marks(_applied(after, uid)))
    permits = _permits(before).values()
    temporary = frozenset().union(*(_recorded(before, permit.uid) for permit in permits))

    def ends(field: Field) -> bool:
        if field in temporary or value_at(before, field) is None:
            return True
        is_entered = field in containers and type(value_at(before, field)) is type(value_at(after, field))
        return not is_entered and value_at(before, field) != value_at(after, field)

    containers = containers_of(applied)
    added = frozenset(filter(ends, applied)) - {field for _, field in values}
    entries = [field for field in added if is_entry(field)]
    values |= {(ABSENT, field): None for field in added if not within([field[:-1]], entries)}
    if can_store:
        values = with_unowned_values(values, before, added - temporary)
    if all(_complete_record(before, permit) is not None for permit in permits):
        values[VERSION] = before["apiVersion"]
    return with_record(body, uid, values)


def ending_fields(found: Manifest, permit: Holding, parents: Collection[Holding]) -> Fields:
    """The fields that a permit has added or replaced, and that none of the other `parents` owns."""
    recorded = _recorded(found, permit.parent)
    entries = filter(is_entry, recorded)
    owned = owned_fields(found, [permit])
    return ((owned & recorded) | within(owned, entries)) - with_ancestors(owned_fields(found, parents))


def without_later_owners(found: Manifest, permit: Holding, parents: Collection[Holding]) -> Manifest:
    """The object in which a permit alone owns what it has added, apart from the fields of the other `parents`."""
    ending = ending_fields(found, permit, parents)
    list_entries = [field for field in ending if is_entry(field)]  # with their defaults
    transfer = Transfer(lambda entry: ending | within(fields_of(entry), list_entries), from_subresources=True)
    return inherited(found, own_entry(permit.manager, found["apiVersion"]), transfer)


def with_defaults_of_added_maps(found: Manifest, permit: Holding) -> Manifest:
    """The object in which a permit owns the unowned keys of the maps that it has added. They would keep such a map."""
    record = stored_record(found, permit.parent)
    containers = containers_of(owned_fields(found, [permit]))
    maps = [field for writer, field in record if writer == ABSENT and field in containers and is_content(field)]
    keys = {(*field, f"f:{key}") for field in maps if isinstance(value := value_at(found, field), dict) for key in value}
    unowned = frozenset(keys) - with_ancestors(fields_of(*entries_of(found)))
    return with_granted(found, own_entry(permit.manager, found["apiVersion"]), as_tree(unowned))


def with_earlier_empty_lists(found: Manifest, permit: Holding) -> Manifest:
    """The object in which the lists that were empty before a permit have an owner, and so stay. An apply claims none of them."""
    values = recorded_values(found, [permit], containers_of(owned_fields(found, [permit])))
    unowned = frozenset(field for (_, field), value in values.items() if value == []) - fields_of(*entries_of(found))
    return with_granted(found, keeper(found["apiVersion"]), as_tree(unowned))


def removal_patch(found: Manifest, uid: str) -> list[Manifest] | None:
    """The JSON patch that ends a permit without its managedFields entry. None if an administrator must decide.

    A field stays if another client owns it. A map or a list stays unless it becomes empty.
    """
    permit = _permits(found).get(uid)
    fields = None if permit is None else _complete_record(found, permit)
    if permit is None or fields is None:
        return None
    containers = containers_of(fields)
    if any(_is_merged_list(found, field) for field in fields - containers):  # other clients may have added entries
        return None

    entries = [entry for entry in entries_of(found) if not is_own(entry, permit.manager)]
    restores = [entry for entry in entries if _is_from_restore(entry, uid)]
    clients = [entry for entry in entries if entry not in restores]
    earlier = {field: value for (_, field), value in stored_record(found, uid).items() if value is not None}
    ended = found
    for field in sorted(fields, reverse=True):  # the keys of a map come before the map
        has_other_keys = field in containers and bool(value_at(ended, field))
        if not has_other_keys and not _owns(clients, field):
            ended = with_values(ended, {field: earlier.get(field)})

    restores = reduce(revoked, fields - containers, restores)  # a field that a later permit shares must not outlive that one
    marks = [{"op": "remove", "path": pointer(path)} for path in own_marks(found["metadata"], uid)]
    return pinned(found, [*marks, *differences(found, ended), *replacing(found, [*clients, *restores])])


def _recorded(found: Manifest, uid: str) -> Fields:
    """The fields in a permit's record."""
    return with_listed_fields(found, uid, _fields(stored_record(found, uid)), _applied(found, uid))


def _complete_record(found: Manifest, permit: PermitMarks) -> Fields | None:
    """The fields in a permit's record, if it is known to name all of them for this API version."""
    if permit.has_field_list:
        return listed_fields(found, permit.uid)
    values = stored_record(found, permit.uid)
    return _fields(values) if values.get(VERSION) == found["apiVersion"] else None


def _fields(values: Values) -> Fields:
    return frozenset(field for _, field in values.keys() - {VERSION})


def _applied(found: Manifest, uid: str) -> Fields:
    return fields_of({"fieldsV1": entry_of(found, f"{PERMIT_MANAGER}{uid}")})


def _permits(found: Manifest) -> dict[str, PermitMarks]:
    return {permit.uid: permit for permit in permit_marks(Ref.of(found).key, found["metadata"])}


def _owns(entries: Entries, field: Field) -> bool:
    return any(below(entry, field) is not None for entry in entries)


def _is_merged_list(found: Manifest, field: Field) -> bool:
    """Whether the API server tracks the entries of a list separately."""
    return isinstance(value_at(found, field), list) and any(below(entry, field) for entry in entries_of(found))


def _is_from_restore(entry: Manifest, uid: str) -> bool:
    """Whether an entry owns its fields only because of a restore, or a loss of managedFields."""
    records = (("f:metadata", "f:annotations", f"f:{prefix}{uid}") for prefix in (OVERRIDDEN_PREFIX, ADDED_PREFIX))
    return any(_owns([entry], record) for record in records) or entry.get("manager") in (WIPED, UNKNOWN, velero.FIELD_MANAGER)
