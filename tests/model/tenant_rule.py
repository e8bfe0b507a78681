"""Judges one write for the tenant's parent from the stored object before and after it. It uses no prediction of the model."""

from copyhold.apis.meta import ORIGIN_PREFIX, PROTECTED, TARGET_PREFIX

PLACES = (("data",), ("metadata", "labels"), ("metadata", "annotations"))
"""The maps that a parent writes."""


def trespass(before, after, tenant, platform):
    """How a write has broken the precedence of the platform, or None. `after` is empty if the object was deleted.

    `tenant` is the UID of the tenant's parent. `platform` has the platform parents that still render the object, by UID.
    """
    old, new = _values(before), _values(after)
    changed = {path for path in old.keys() | new.keys() if old.get(path) != new.get(path)}
    released = _owned(before, tenant) - new.keys()
    acquired = _owned(after, tenant) - _owned(before, tenant)
    for uid, parent in platform.items():
        if _protects_all(old, uid) and (fields := (changed - released) | acquired):
            return f"changed {_shown(fields)}, but {parent} protects the object"
        if fields := _owned(before, uid) - (_owned(after, uid) - changed):
            return f"took {_shown(fields)} from {parent}, which still renders the object"
    return None


def _protects_all(values, uid):
    is_protected = ("metadata", "labels", PROTECTED) in values and ("metadata", "annotations", TARGET_PREFIX + uid) in values
    return is_protected and "Fields" not in values.get(("metadata", "annotations", ORIGIN_PREFIX + uid), "").split()


def _values(manifest):
    """The values in PLACES, by path."""
    return {(*place, key): value for place in PLACES for key, value in _at(manifest, place).items()}


def _owned(manifest, uid):
    """The paths in PLACES that the managedFields assign to a parent."""
    entries = [entry for entry in _at(manifest, ("metadata", "managedFields")) if entry["manager"].endswith(uid)]
    return {
        (*place, key.removeprefix("f:"))
        for entry in entries
        for place in PLACES
        for key in _at(entry["fieldsV1"], [f"f:{step}" for step in place])
        if key != "."
    }


def _at(tree, path):
    for step in path:
        tree = tree.get(step) or {}
    return tree


def _shown(paths):
    """The first path, so that content comes before metadata."""
    return ".".join(min(paths))
