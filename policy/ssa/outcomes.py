"""Predicts an object and its managedFields after a write of a parent."""

from collections.abc import Collection, Iterator
from functools import reduce
from typing import Any

from copyhold.apis.meta import ORPHANED, Manifest
from copyhold.policy.ssa.entries import entries_of, is_own, own_entry, part_of, with_entries, with_owned
from copyhold.policy.ssa.field_sets import Field, as_tree, fields_of, is_content, key_of, with_ancestors
from copyhold.policy.ssa.hand_over import before_release
from copyhold.policy.ssa.ownership import Holding, entry_of, extract, paths
from copyhold.policy.ssa.simulate import simulate_apply
from copyhold.policy.ssa.transfer import rendered
from copyhold.policy.ssa.writers import without_marks

_TYPE = (("f:apiVersion",), ("f:kind",))


def after_create(body: Manifest, manager: str) -> Manifest:
    """A new object, without the server's defaults."""
    created = body | {"metadata": body["metadata"] | {"uid": "planned", "resourceVersion": "1"}}
    return with_owner(created, created, body, manager)


def with_owner(before: Manifest, after: Manifest, body: Manifest, manager: str) -> Manifest:
    """The result of an apply with its managedFields. The keys of a new list are unknown, so that list gets no owner."""
    entries = []
    for entry in (each for each in entries_of(before) if not is_own(each, manager)):
        fields = fields_of(entry)
        leaves = fields - with_ancestors(field[:-1] for field in fields)
        lost = {field for field in leaves if reduce(part_of, field, before) != reduce(part_of, field, after)}
        entries.append(entry | {"fieldsV1": as_tree(fields - lost)})
    scalars = (field for field in _scalars(body, ()) if key_of(field) or (is_content(field) and field not in _TYPE))
    owned = rendered(fields_of(*entries_of(before)), body).union(scalars)
    return with_entries(after, with_owned(entries, own_entry(manager, body["apiVersion"]), as_tree(owned)))


def _scalars(value: Any, path: Field) -> Iterator[Field]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from _scalars(inner, (*path, f"f:{name}"))
    elif not isinstance(value, list):
        yield path


def after_release(found: Manifest, manager: str, held: Collection[Holding], *, labelled: bool) -> Manifest:
    """The object without the fields that only this parent owns. The entries of merged lists are not removed."""
    return _after(before_release(found, manager, held), {}, manager, labelled=labelled)


def remaining(found: Manifest, released: Manifest, manager: str) -> set[str]:
    """The paths of a field manager that still have a value after their release."""
    fields = fields_of({"fieldsV1": entry_of(found, manager)})
    return set(paths(as_tree(frozenset(field for field in fields if reduce(part_of, field, released) is not None))))


def after_orphan(found: Manifest, manager: str, *, labelled: bool) -> Manifest:
    """The object without the parent's labels and annotations."""
    content = without_marks(fields_of({"fieldsV1": entry_of(found, manager)}))
    return _after(found, extract(found, as_tree(content)), manager, labelled=labelled)


def _after(found: Manifest, kept: Manifest, manager: str, *, labelled: bool) -> Manifest:
    after = simulate_apply(found, kept | {"metadata": kept.get("metadata") or {}}, manager)
    if labelled:
        labels = (after["metadata"].get("labels") or {}) | {ORPHANED: "true"}
        after = after | {"metadata": after["metadata"] | {"labels": labels}}
    return with_entries(after, [entry for entry in entries_of(found) if not is_own(entry, manager)])
