"""Tracks field ownership in `metadata.managedFields`, and implements server-side apply.

The steps are those of apimachinery's field managers (k8s.io/apimachinery/pkg/util/managedfields), in this order:

| Step | Effect |
| --- | --- |
| decode | uses the entries that the client sent, or else those of the live object; `[{}]` clears all entries |
| before-first-apply | on the first apply, a field manager of this name owns the content of an unmanaged object |
| merge, prune, compare | merges the configuration into the live object, and removes fields that its field manager dropped |
| conflicts | a change to a field of another field manager returns 409, or takes ownership with `force` |
| own | a field manager becomes the only owner of the fields that it changed; an apply owns every field that it sets |
| cap | keeps at most ten Update entries; the oldest are merged into `ancient-changes` |
| last-applied | updates kubectl's annotation after a switch from client-side to server-side apply |

Arguments are never modified. All versions of a kind are assumed to have the same fields.
"""

from collections.abc import Callable
from dataclasses import replace
from datetime import datetime
from functools import cache
from typing import Any

from copyhold.apis.meta import Manifest, split_api_version
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.kinds.codec import codec
from copyhold.manager.apimachinery.kinds.types import facts
from copyhold.manager.apimachinery.meta.fields import FieldSet, Tree, difference, intersection, paths, union, within, without
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.manager.apimachinery.meta.status import Cause, StatusError, bad_request
from copyhold.manager.embedded.fieldmanager.comparison import SAME, Difference, compare
from copyhold.manager.embedded.fieldmanager.coverage import field_set, named, reconcile, remove
from copyhold.manager.embedded.fieldmanager.entries import (
    APPLY,
    UPDATE,
    BadEntry,
    Managed,
    ManagedEntry,
    ManagerKey,
    bare,
    decode,
    encode,
    keep_times,
    metadata_of,
    stamp,
    with_entries,
)
from copyhold.manager.embedded.fieldmanager.fitting import fits, validate
from copyhold.manager.embedded.fieldmanager.lastapplied import applied_before, kept_up
from copyhold.manager.embedded.fieldmanager.merging import merge
from copyhold.manager.embedded.fieldmanager.typed import MergeType, same, type_of

__all__ = ["NOTHING", "apply", "keep_times", "manager_of", "update"]

BEFORE = "before-first-apply"
ANCIENT = "ancient-changes"
KUBECTL = "kubectl"

SCALE = "scale"

MAX_UPDATES = 10
MAX_MANAGER = 128  # bytes

NOTHING = FieldSet({})

_NEVER_OWNED: Tree = FieldSet.of(
    ("apiVersion",),
    ("kind",),
    ("metadata",),
    *(
        ("metadata", name)
        for name in (
            "name",
            "namespace",
            "creationTimestamp",
            "selfLink",
            "uid",
            "clusterName",
            "generation",
            "managedFields",
            "resourceVersion",
        )
    ),
).tree


def manager_of(user_agent: str, given: str) -> str:
    """Return the field manager of a request.

    The default is the user agent up to its first slash (at most 128 printable bytes).
    """
    if given:
        return given
    out = ""
    for letter in user_agent.split("/", 1)[0]:
        if not letter.isprintable():
            continue
        if len((out + letter).encode()) > MAX_MANAGER:
            break
        out += letter
    return out


# Updates


def update(
    live: Manifest | None,
    new: Manifest,
    *,
    schema: Schema,
    api_version: str,
    manager: str,
    now: datetime,
    subresource: str = "",
    reset: FieldSet = NOTHING,
    operation: str = UPDATE,
) -> Manifest:
    """Return `new` with updated managedFields, for a create (`live` is None), an update or a patch.

    `new` is decoded and defaulted, but has no server-set fields yet (uid, generation, clusterIP). `reset` lists the fields that a
    write to this resource or subresource cannot own. This never fails: an object that does not match its schema gets no
    managedFields.
    """
    managed = _initial_entries(live, new, subresource, custom=not schema.reference)
    content = bare(new)
    if not managed and live is not None:
        return content
    key = ManagerKey(manager or "unknown", operation, api_version, subresource)
    request = _Request(type_of(schema), api_version, key, reset.tree, stamp(now))
    old = bare(live) if live is not None else _zero_object(api_version, new.get("kind") or "")
    # A stored built-in object always matches its schema. A custom resource may not, if its CRD has changed.
    stale = not schema.reference and not fits(old, request.type, duplicates=True)
    if stale or not fits(content, request.type, duplicates=True):
        return content
    after = _record_update(old, content, managed, request)
    return with_entries(content, encode(_cap_updates(_after_scale(managed, after, key) if subresource == SCALE else after)))


@value_class
class _Request:
    type: MergeType
    api_version: str
    key: ManagerKey
    reset: Tree
    time: str


def _after_scale(before: Managed, after: Managed, key: ManagerKey) -> Managed:
    """Adjust the entries after a write to the `scale` subresource.

    The real server tracks fields on the Scale, whose entries are those that own the object's replicas. If there are none, the
    Scale is unmanaged and no entry is added. Otherwise the entry keeps its previous time, if it had one.
    """
    mine = after.get(key)
    if mine is None:
        return after
    if not any(intersection(entry.fields.tree, mine.fields.tree) for entry in before.values()):
        return before
    return {**after, key: replace(mine, time=before[key].time if key in before else "")}


def _initial_entries(live: Manifest | None, new: Manifest, subresource: str, *, custom: bool) -> Managed:
    """Return the entries before the change. An empty list clears them, except in a custom resource, where it is ignored."""
    kept = metadata_of(live or {}).get("managedFields") or []
    given = metadata_of(new).get("managedFields")
    # managedFields cannot be set through a subresource.
    if not subresource and given is not None:
        if given == [{}] or (given == [] and not custom):
            return {}
        managed = _decode_or_none(given)
        if managed:
            return managed
    return _decode_or_none(kept)


def _decode_or_none(entries: Any) -> Managed:
    try:
        return decode(entries)
    except BadEntry:
        return {}


def _record_update(old: Manifest, new: Manifest, managed: Managed, request: _Request) -> Managed:
    """Make the request's manager the only owner of the changed fields. Its own older entries lose them too."""
    managed = _reconcile_entries(managed, request)
    change = _without_reset_fields(compare(old, new, request.type), request.reset)
    managed = {key: kept for key, entry in managed.items() if (kept := _without_changed_fields(entry, change)) is not None}
    mine = difference(union(change.modified, change.added), _NEVER_OWNED)
    if not mine:
        return managed
    previous = managed.get(request.key)
    fields = union(mine, previous.fields.tree) if previous else mine
    return {**managed, request.key: ManagedEntry(request.key, request.api_version, FieldSet(fields), request.time)}


def _reconcile_entries(managed: Managed, request: _Request) -> Managed:
    """Drop the entries of other API groups, and adapt the remaining ones to the current schema."""
    group, _ = split_api_version(request.api_version)
    out: Managed = {}
    for key, entry in managed.items():
        if split_api_version(entry.api_version)[0] != group:
            continue
        fields = reconcile(entry.fields, request.type)
        out[key] = entry if fields is entry.fields else replace(entry, fields=fields)
    return out


def _without_reset_fields(change: Difference, reset: Tree) -> Difference:
    if change is SAME or not reset:
        return change
    return Difference(without(change.removed, reset), without(change.modified, reset), without(change.added, reset))


def _without_changed_fields(entry: ManagedEntry, change: Difference) -> ManagedEntry | None:
    """Remove the fields that another manager changed from an entry. Return None if no fields remain."""
    tree = entry.fields.tree
    if change.modified or change.added:
        taken = intersection(tree, union(change.modified, change.added))
        tree = difference(tree, taken)
    if change.removed:
        tree = difference(tree, change.removed)
    if not tree:
        return None
    return entry if tree == entry.fields.tree else replace(entry, fields=FieldSet(tree))


def _cap_updates(managed: Managed) -> Managed:
    """Limit the Update entries to ten, by merging the oldest entries of each version."""
    updaters = [entry for entry in managed.values() if entry.key.operation == UPDATE]
    if len(updaters) <= MAX_UPDATES:
        return managed
    out = dict(managed)
    excess = len(updaters) - MAX_UPDATES
    first: dict[str, ManagerKey] = {}
    for entry in sorted(updaters, key=lambda each: (each.time, each.key.identifier)):
        if not excess:
            break
        version = entry.api_version
        if version not in first:
            first[version] = entry.key
            continue
        bucket = ManagerKey(ANCIENT, UPDATE, version)
        gathered = out.get(bucket) or out.pop(first[version])
        if entry.key != bucket:
            del out[entry.key]
        fields = entry.fields.union(gathered.fields)
        # Use the later of the two times.
        out[bucket] = ManagedEntry(bucket, version, fields, entry.time)
        excess -= 1
    return out


# Applies


def apply(
    live: Manifest | None,
    config: Manifest,
    *,
    schema: Schema,
    api_version: str,
    manager: str,
    force: bool,
    now: datetime,
    subresource: str = "",
    reset: FieldSet = NOTHING,
    finish: Callable[[Manifest], Manifest] = lambda merged: merged,
) -> Manifest:
    """Apply `config` to `live`, or create the object if `live` is None.

    `finish` decodes and defaults the merged object. The result includes managedFields. If neither values nor ownership change,
    the result is `live` itself.
    Values are compared as written, so `1000m` instead of `1` is a change and conflicts with the field's owner. If `finish` then
    produces an equal object, the result is again `live`.

    Raises StatusError: 400 if the configuration has another version or contains managedFields, 500 if it does not match the
    schema, and 409 for conflicts, with one cause for each manager and field.
    """
    _check(config, api_version)
    request = _Request(
        type_of(schema), api_version, ManagerKey(manager or "unknown", APPLY, "", subresource), reset.tree, stamp(now)
    )
    patch = _Patch(bare(live) if live is not None else None, config, _live_entries(live, request), request, not schema.reference)
    _check_schema(patch)
    merged, managed = _merge_or_conflict(patch, manager=manager, force=force)
    result = _build_result(live, merged, managed, finish)
    result = kept_up(result, config) if manager == KUBECTL else result
    return keep_times(result, live) if live is not None else result


@value_class
class _Patch:
    live: Manifest | None  # without managedFields
    config: Manifest
    managed: Managed
    request: _Request
    custom: bool


def _check(config: Manifest, api_version: str) -> None:
    if config.get("apiVersion") != api_version:
        raise bad_request(f"invalid object type: {_kind_text(config)}")
    if metadata_of(config).get("managedFields") is not None:
        raise bad_request("metadata.managedFields must be nil")


def _kind_text(manifest: Manifest) -> str:
    group, version = split_api_version(manifest.get("apiVersion") or "")
    return f"{group}/{version}, Kind={manifest.get('kind') or ''}"


def _check_schema(patch: _Patch) -> None:
    """Raise 500 if the configuration or the live object does not match the schema. The latter happens after a CRD change."""
    for what, value, duplicates in (("patch", patch.config, False), ("live", patch.live, True)):
        if value is None or (duplicates and not patch.custom):
            continue
        wrong = validate(value, patch.request.type, duplicates=duplicates)
        if wrong:
            metadata = metadata_of(value)
            about = f"{metadata.get('namespace') or ''}/{metadata.get('name') or ''}; {_kind_text(value)}"
            raise StatusError(500, "", f"failed to create typed {what} object ({about}): {wrong}")


def _live_entries(live: Manifest | None, request: _Request) -> Managed:
    """Return the entries of the live object. If it has none, `before-first-apply` becomes the owner of its content."""
    if live is None:
        return {}
    try:
        managed = decode(metadata_of(live).get("managedFields") or [])
    except BadEntry as error:
        raise StatusError(500, "", f"failed to decode managed fields: {error}") from error
    if managed:
        return managed
    first = replace(request, key=ManagerKey(BEFORE, UPDATE, request.api_version, request.key.subresource))
    return _record_update(_zero_object(request.api_version, live["kind"]), bare(live), {}, first)


def _merge_or_conflict(patch: _Patch, *, manager: str, force: bool) -> tuple[Manifest | None, Managed]:
    """Return the merged object (None if the live object does not change) and the entries.

    For kubectl, conflicts are ignored on fields in its last-applied annotation, because it applied them client-side before.
    """
    try:
        return _merge(patch, force=force)
    except _Conflicts as error:
        conflicts = error.trees
    if manager == KUBECTL and patch.live is not None:
        allowed = applied_before(patch.live, patch.request.type, patch.request.api_version)
        if allowed is not None:
            rest = {key: left for key, tree in conflicts.items() if (left := difference(tree, allowed))}
            if not rest:
                return _merge(patch, force=True)
            conflicts = rest
    raise _conflict(conflicts)


class _Conflicts(Exception):
    """Carries the conflicting fields. `_merge_or_conflict` decides whether they cause an error."""

    def __init__(self, trees: dict[ManagerKey, Tree]) -> None:
        super().__init__()
        self.trees = trees


def _conflict(trees: dict[ManagerKey, Tree]) -> StatusError:
    found = [(key, path) for key in sorted(trees, key=lambda each: each.identifier) for path in paths(trees[key])]
    causes = [Cause("FieldManagerConflict", f"conflict with {key}", path) for key, path in found]
    if len(found) == 1:
        text = f"1 conflict: conflict with {found[0][0]}: {found[0][1]}"
    else:
        lines = [f"conflicts with {key}:\n" + "\n".join(f"- {path}" for path in paths(trees[key])) for key in dict(found)]
        text = f"{len(found)} conflicts: " + "\n".join(lines)
    return StatusError(409, "Conflict", f"Apply failed with {text}", causes=causes)


def _merge(patch: _Patch, *, force: bool) -> tuple[Manifest | None, Managed]:
    """Merge, prune, compare and assign ownership, like Apply in structured-merge-diff. Raises _Conflicts."""
    request, live = patch.request, patch.live
    managed = _reconcile_entries(patch.managed, request)
    last = managed.get(request.key)
    tree = field_set(patch.config, request.type)
    tree = without(tree, request.reset) if request.reset else tree
    merged = merge(live, patch.config, request.type) if live is not None else patch.config
    own = difference(tree, _NEVER_OWNED)
    if last is not None and last.fields.tree != own and not within(last.fields.tree, tree):
        merged = _prune(merged, last.fields.tree, tree, managed, request)
    others = {key: entry for key, entry in managed.items() if key != request.key}
    unchanged = live is not None and (merged is live or same(merged, live))
    if live is not None and not unchanged:
        change = _without_reset_fields(compare(live, merged, request.type), request.reset)
        _check_conflicts(change, others, force=force)
        others = {key: kept for key, entry in others.items() if (kept := _without_changed_fields(entry, change)) is not None}
    if own:
        # Reuse an unchanged set, because its encoding is cached.
        fields = last.fields if last is not None and last.fields.tree == own else FieldSet(own)
        time = (last.time if last else "") if unchanged else request.time
        others[request.key] = ManagedEntry(request.key, request.api_version, fields, time)
    return (None if unchanged else merged), others


def _check_conflicts(change: Difference, others: Managed, *, force: bool) -> None:
    """Raise _Conflicts if fields of other managers would change, unless `force` is set."""
    changed = union(change.modified, change.added)
    if force or not changed:
        return
    found = {key: tree for key, entry in others.items() if (tree := intersection(entry.fields.tree, changed))}
    if found:
        raise _Conflicts(found)


def _prune(merged: Manifest, last: Tree, tree: Tree, managed: Managed, request: _Request) -> Manifest:
    """Remove the fields that the manager applied last time but not now, unless another manager owns them.

    Like structured-merge-diff, this takes three steps: remove all fields that the manager owned, restore the fields that still
    have an owner (with their parents), and restore the fields that the manager never owned.
    """
    of = request.type
    had = named(last, of)
    everything = named(field_set(merged, of), of)
    owned = tree
    for key, entry in managed.items():
        owned = owned if key == request.key else union(owned, entry.fields.tree)
    first = remove(merged, had, of)
    kept = union(_fields_of(first, of), named(owned, of))
    second = remove(merged, difference(everything, kept), of)
    gone = difference(everything, _fields_of(second, of))
    pruned: Manifest = remove(merged, intersection(gone, had), of)
    return pruned


def _fields_of(value: Any, of: MergeType) -> Tree:
    return named(field_set(value, of), of)


def _build_result(
    live: Manifest | None, merged: Manifest | None, managed: Managed, finish: Callable[[Manifest], Manifest]
) -> Manifest:
    entries = encode(managed)
    if merged is not None:
        return with_entries(finish(merged), entries)
    kept = live or {}
    return kept if entries == (metadata_of(kept).get("managedFields") or []) else with_entries(kept, entries)


@cache
def _zero_object(api_version: str, kind: str) -> Manifest:
    """Return the Go zero value of a kind as JSON. Structs are always present, and lists without omitempty are null."""
    struct = facts().kinds.get(f"{api_version if '/' in api_version else f'/{api_version}'}/{kind}")
    zero: Manifest = codec(struct).zero() if struct else {}
    return zero
