"""The one way in which an object changes hands: the new owner inherits the previous writer's fields, and then applies.

Inheriting changes no value. The apply then removes each inherited field that the new manifest lacks, in the same write.
"""

from collections.abc import Callable
from functools import reduce

from copyhold.apis.meta import TAKEN_FROM, Manifest, text_at
from copyhold.apis.values import value_class
from copyhold.policy.ssa.entries import entries_of, entries_patch, part_of, pinned
from copyhold.policy.ssa.field_sets import Field, Fields, as_tree, fields_of
from copyhold.policy.ssa.ownership import pointer


@value_class
class Transfer:
    """The fields that pass to the new owner of one version of an object."""

    passing: Callable[[Manifest], Fields]  # from each entry
    claims: Fields = frozenset()  # they pass whether they have an owner or not
    previous: frozenset[str] = frozenset()  # the field managers whose values the new owner may overwrite
    taken_from: str = ""  # the value for the annotation TAKEN_FROM
    from_subresources: bool = False  # the entries of subresources pass fields too


def rendered(fields: Fields, manifest: Manifest) -> Fields:
    """The fields that a manifest has."""
    return frozenset(field for field in fields if has_field(manifest, field))


def has_field(manifest: Manifest, field: Field) -> bool:
    """Whether a manifest has a value at this field."""
    return reduce(part_of, field, manifest) is not None


def inherited(found: Manifest, next_owner: Manifest, transfer: Transfer) -> Manifest:
    """The object after the transfer. `next_owner` is the identity of the entry that receives the fields."""
    entries = []
    gained = transfer.claims
    own = next_owner | {"fieldsType": "FieldsV1"}
    for entry in entries_of(found):
        if entry.get("subresource") and not transfer.from_subresources:
            entries.append(entry)
            continue
        if not entry.get("subresource") and all(entry.get(key) == next_owner[key] for key in ("manager", "operation")):
            own = entry
            continue

        fields = fields_of(entry)
        lost = fields & (transfer.passing(entry) | transfer.claims)
        gained |= lost
        if not lost:
            entries.append(entry)
        elif not all(map(_is_metadata_map, fields - lost)):
            entries.append(entry | {"fieldsV1": as_tree(fields - lost)})

    if not gained <= fields_of(own):
        own = own | {"fieldsV1": as_tree(fields_of(own) | gained)}
    metadata = found["metadata"] | {"managedFields": [*entries, own] if "fieldsV1" in own else entries}
    if transfer.taken_from:
        metadata["annotations"] = (metadata.get("annotations") or {}) | {TAKEN_FROM: transfer.taken_from}
    return found | {"metadata": metadata}


def _is_metadata_map(field: Field) -> bool:
    return field[0] == "f:metadata" and len(field) <= 2


def transfer_patch(found: Manifest, after: Manifest) -> list[Manifest]:
    """The JSON patch that stores the result of `inherited`. It is empty if nothing passes."""
    operations = entries_patch(found, entries_of(after))
    path = ("metadata", "annotations", TAKEN_FROM)
    if text_at(found, *path) != text_at(after, *path):
        if not found["metadata"].get("annotations"):
            operations.append({"op": "add", "path": pointer(path[:-1]), "value": {}})
        operations.append({"op": "add", "path": pointer(path), "value": text_at(after, *path)})
    return pinned(found, operations)
