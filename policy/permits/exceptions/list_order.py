"""Keeps the order of a live list. An apply would put the entries that it names into its own order, and nothing undoes that."""

from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.entries import entries_of, part_of
from copyhold.policy.ssa.field_sets import as_tree, fields_of


def in_live_order(manifest: Manifest, found: Manifest) -> Manifest:
    """The manifest whose existing list entries have the order of the live object. A new entry keeps its position."""
    ordered: Manifest = _ordered(manifest, found, as_tree(fields_of(*entries_of(found))))
    return ordered


def _ordered(wanted: Any, live: Any, fields: Manifest) -> Any:
    """Only the managedFields show which lists have keys, and what they are."""
    if isinstance(wanted, dict) and isinstance(live, dict):
        return {name: _ordered(value, live.get(name), fields.get(f"f:{name}", {})) for name, value in wanted.items()}
    if not (isinstance(wanted, list) and isinstance(live, list)):
        return wanted

    existing = {}  # by the position in the manifest: the live position, and the entry
    for key in (key for key in fields if key.startswith("k:")):
        mine, theirs = part_of(wanted, key), part_of(live, key)
        if mine is not None and theirs is not None:
            existing[wanted.index(mine)] = live.index(theirs), _ordered(mine, theirs, fields[key])
    entries = (entry for _, entry in sorted(existing.values(), key=lambda pair: pair[0]))
    return [next(entries) if position in existing else entry for position, entry in enumerate(wanted)]
