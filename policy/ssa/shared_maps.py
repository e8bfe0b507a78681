"""Prepares the release of a parent that has fields in a map or a list of another client.

An apply gets two cases wrong. It removes a free-form map together with the keys that others have added. And it turns a map or a
list that it empties into null, which the schema of a custom resource rejects.
"""

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.entries import entries_of, is_own, with_entries, with_unowned_keys_kept
from copyhold.policy.ssa.field_sets import (
    Field,
    Fields,
    as_tree,
    containers_of,
    fields_of,
    is_content,
    is_entry,
    named,
    with_ancestors,
    within,
)
from copyhold.policy.ssa.field_values import differences, value_at, without_fields
from copyhold.policy.ssa.merge_lists import merged_paths


def without_shared_maps(found: Manifest, holder: str) -> Manifest:
    """The object in which a parent owns only its keys of the maps in which another client has a key."""
    entries = entries_of(found)
    theirs = fields_of(*(entry for entry in entries if not is_own(entry, holder)))
    shared = {field for field in containers_of(theirs) if _is_named_content(field)} - theirs

    def narrowed(entry: Manifest) -> Manifest:
        fields = fields_of(entry) if is_own(entry, holder) else frozenset()
        return entry | {"fieldsV1": as_tree(fields - shared)} if fields & shared else entry

    return with_entries(found, list(map(narrowed, entries)))


def _is_named_content(field: Field) -> bool:
    return is_content(field) and field[-1].startswith("f:")


def emptying_patch(found: Manifest, holder: str) -> list[Manifest]:
    """The JSON patch that empties each map or list of another client in which only the parent has content."""
    entries = with_unowned_keys_kept(found, holder)
    mine = fields_of(*(entry for entry in entries if is_own(entry, holder)))
    theirs = fields_of(*(entry for entry in entries if not is_own(entry, holder)))
    theirs -= within(theirs, filter(is_entry, mine - theirs))  # a list entry is removed with all its fields
    merged = named(*merged_paths(found, holder.rpartition("/")[2]))
    falling = with_ancestors(mine) - with_ancestors(theirs | merged)

    ended = found
    for container in filter(_is_named_content, {field[:-1] for field in falling} & theirs):
        rest = without_fields(ended, _children(container, falling))
        if not value_at(rest, container):
            ended = rest
    return differences(found, ended)


def _children(container: Field, fields: Fields) -> list[Field]:
    return [field for field in fields if field[:-1] == container]
