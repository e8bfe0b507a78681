"""`policy.mergeLists`: adds a parent's entries to lists that server-side apply replaces as a whole, and removes only those.

The parent applies the whole list, pinned to the version that it has read. Any later change of the list by another client takes
it from the parent's managedFields entry, and so triggers a reconcile. The same apply records the digests of the added entries:

    merged-lists.copyhold.dev/<uid>: {".imagePullSecrets": ["3f0c9a6d51e27b84"]}

An entry that was there before is not recorded, and so is never removed. An entry that several parents record stays until the last
of them removes it.
"""

from collections.abc import Collection, Mapping
from typing import Any

import orjson

from copyhold.apis.meta import LISTS_PREFIX, Manifest
from copyhold.apis.values import value_class
from copyhold.policy.ssa.entries import below, entries_of, entries_patch, field_set, is_own, with_owned, with_unowned_keys_kept
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, pointer
from copyhold.policy.ssa.payload import digest_of

Lists = Mapping[str, list[Any]]
"""Lists, or the digests of their entries, by path."""

KEEPER = "copyhold-merged-lists"
"""The field manager that owns a list after a parent has released it.

Its fields always conflict, unlike the fields of `UNKNOWN`.
"""


@value_class
class Member:
    """The parent that merges: its field manager, and the UID under which the object records its entries."""

    holder: str
    recorded_as: str

    @property
    def annotation(self) -> str:
        """The key of the annotation that it applies."""
        return f"{LISTS_PREFIX}{self.holder.rpartition('/')[2]}"


def lists_in(manifest: Manifest, paths: Collection[str]) -> Lists:
    """The lists that a manifest has at these paths."""
    return {path: value for path in paths if isinstance(value := at(manifest, _steps(path)), list)}


def atomic_lists(wanted: Lists, found: Manifest) -> Lists:
    """The lists that server-side apply does not merge by itself. managedFields show single entries only for merged lists."""
    return {path: value for path, value in wanted.items() if not any(below(entry, _keys(path)) for entry in entries_of(found))}


def merged(manifest: Manifest, wanted: Lists, found: Manifest, member: Member) -> Manifest:
    """The manifest with the live lists plus the `wanted` entries, and with the record of those entries."""
    recorded: dict[str, list[str]] = {}
    for path, entries in wanted.items():
        live = [] if is_owned_whole_by_others(found, member, path) else _live(found, path)
        mine, shared = _recorded_digests(found, member, path)
        by_digest = {digest_of(entry): entry for entry in entries}
        kept = [entry for entry in live if (digest := digest_of(entry)) in by_digest or digest not in mine - shared]
        present = set(map(digest_of, kept))
        manifest = _set_at(
            manifest, _steps(path), [*kept, *(entry for digest, entry in by_digest.items() if digest not in present)]
        )
        recorded[path] = sorted(digest for digest in by_digest if digest not in present or digest in mine | shared)
    if not recorded:
        return manifest
    return _set_at(manifest, ("metadata", "annotations", member.annotation), orjson.dumps(recorded).decode())


def unmerge_patch(
    found: Manifest, member: Member, *, merging: Collection[str] = (), manifest: Manifest | None = None, keep_unowned: bool = True
) -> list[Manifest]:
    """The JSON patch operations that remove the parent's entries from the recorded lists that it is no longer `merging`.

    The other entries get an owner, so that they survive the next apply. If its `manifest` has the list, all entries stay.
    With `keep_unowned`, the unowned keys of released maps get an owner too.
    """
    operations: list[Manifest] = []
    entries = with_unowned_keys_kept(found, member.holder, manifest) if keep_unowned else entries_of(found)
    for path in _record(found, member.recorded_as):
        live = _live(found, path)
        if path in merging or not live:
            continue
        mine, shared = _recorded_digests(found, member, path)
        rest = [entry for entry in live if digest_of(entry) not in mine - shared]
        if rest:
            keeper_entry = {"manager": KEEPER, "operation": "Update", "apiVersion": found["apiVersion"]}
            entries = with_owned(entries, keeper_entry, field_set([_keys(path)]))
        if rest != live and not lists_in(manifest or {}, (path,)):
            place = {"path": pointer(_steps(path))}
            operations.append(place | ({"op": "replace", "value": rest} if rest else {"op": "remove"}))
    return [*operations, *entries_patch(found, entries)]


def merged_paths(found: Manifest, uid: str) -> list[str]:
    """The paths of the lists that the parent with this UID has merged."""
    return list(_record(found, uid))


def own_entries(found: Manifest, member: Member, path: str) -> list[Any]:
    """The entries of a list that are removed if the parent releases it."""
    mine, shared = _recorded_digests(found, member, path)
    return [entry for entry in _live(found, path) if digest_of(entry) in mine - shared]


def _recorded_digests(found: Manifest, member: Member, path: str) -> tuple[set[str], set[str]]:
    """The digests of the entries that this parent has added, and of those that other parents have added."""
    uids = (key.removeprefix(LISTS_PREFIX) for key in found["metadata"].get("annotations") or {} if key.startswith(LISTS_PREFIX))
    shared = {digest for uid in uids if uid != member.recorded_as for digest in _record(found, uid).get(path, ())}
    mine = _record(found, member.recorded_as).get(path)
    if mine is not None:
        return set(mine), shared
    # Before the path was listed in mergeLists, the parent may have applied the list as a whole.
    owners = [is_own(entry, member.holder) for entry in _owners(found, path)]
    return set(map(digest_of, _live(found, path))) if owners == [True] else set(), shared


def _owners(found: Manifest, path: str) -> list[Manifest]:
    return [entry for entry in entries_of(found) if below(entry, _keys(path)) is not None]


def is_owned_whole_by_others(found: Manifest, member: Member, path: str) -> bool:
    """Whether only other parents own a list, and apply it as a whole. After a merge, nothing would remove their entries."""
    managers = [entry.get("manager", "") for entry in _owners(found, path)]
    others = [name for name in managers if name.startswith(MANAGER_PREFIX) and name != member.holder]
    return bool(others) and others == managers and all(path not in _record(found, name.rpartition("/")[2]) for name in others)


def _record(found: Manifest, uid: str) -> Lists:
    try:
        record = orjson.loads((found["metadata"].get("annotations") or {}).get(f"{LISTS_PREFIX}{uid}", "{}"))
    except orjson.JSONDecodeError:
        return {}  # a user has edited it; without a record, no entry is removed
    items = record.items() if isinstance(record, dict) else ()
    return {path: [str(digest) for digest in digests] for path, digests in items if isinstance(digests, list)}


def _live(found: Manifest, path: str) -> list[Any]:
    return lists_in(found, (path,)).get(path, [])


def _steps(path: str) -> list[str]:
    return path.split(".")[1:]


def _keys(path: str) -> list[str]:
    return [f"f:{step}" for step in _steps(path)]


def _set_at(value: Manifest, steps: tuple[str, ...] | list[str], new: Any) -> Manifest:
    return value | {steps[0]: _set_at(value.get(steps[0]) or {}, steps[1:], new) if len(steps) > 1 else new}
