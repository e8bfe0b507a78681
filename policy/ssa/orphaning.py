"""Removes a parent from an object and keeps its content, also after the end of a permit that has applied the same values."""

from collections.abc import Callable

from apis.meta import Manifest
from policy.ssa.entries import entries_of, granted, is_own, keeper, replacing, with_entries
from policy.ssa.field_sets import as_tree, fields_of
from policy.ssa.origin import PERMIT_MANAGER
from policy.ssa.ownership import orphan_patch
from policy.ssa.writers import without_marks


def orphaning_patch(found: Manifest, holder: str, *, exists: Callable[[str], bool]) -> list[Manifest]:
    """The `orphan_patch`, after which no permit is the only owner of a field that it has shared with `holder`."""
    kept = _with_shared_fields_kept(found, holder)
    return replacing(found, entries_of(kept)) + orphan_patch(kept, holder, exists=exists)


def _with_shared_fields_kept(found: Manifest, holder: str) -> Manifest:
    own = next((entry for entry in entries_of(found) if is_own(entry, holder)), None)
    permits = list(filter(_is_permit, entries_of(found)))
    if own is None or not permits or _is_permit(own):  # the values of a permit must end with the other permits
        return found
    shared = without_marks(fields_of(own)) & fields_of(*permits)
    return with_entries(found, granted(entries_of(found), keeper(own["apiVersion"]), as_tree(shared)))


def _is_permit(entry: Manifest) -> bool:
    return str(entry.get("manager")).startswith(PERMIT_MANAGER)
