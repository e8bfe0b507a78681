"""Decides whether an object is still in the state that a plan has read."""

from collections.abc import Iterator
from itertools import zip_longest
from typing import Any

from copyhold.apis.meta import GROUP, Key, Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.rules.field_managers import after_apply
from copyhold.policy.ssa.payload import LAST_APPLIED, is_mark
from copyhold.policy.tenancy import terminating


def check_as_planned(key: Key, planned: Manifest | None, live: Manifest | None, applied: Manifest | None = None) -> None:
    """Raise Blocked unless at most the status, the finalizers or Copyhold's annotations have changed.

    With the `applied` manifest of an ordinary object, only its UID and the fields that the apply sets or removes count.
    """
    before, after = _state(planned), _state(live)
    if before == after:
        return
    if planned is None or before is None:
        event = "been created"
    elif live is None or after is None:
        event = "been deleted"
    elif applied and _effect(planned, applied) == _effect(live, applied):
        return
    else:
        event = "changed"
    raise Blocked(Reason.STALE, f"{key} has {event} since the plan was made")


def _effect(live: Manifest, applied: Manifest) -> tuple[str, list[object]]:
    """The UID of an object, and what the apply would change in it."""
    before, after = _state(live) or {}, _state(after_apply(live, applied)) or {}
    if applied.get("aggregationRule"):  # a controller writes these rules, also because of this command's other writes
        before, after = before | {"rules": None}, after | {"rules": None}
    return live["metadata"]["uid"], list(_differences(before, after, ()))


def _differences(before: Any, after: Any, path: tuple[str, ...]) -> Iterator[object]:
    """The values that differ, with their paths. A path has no position in a list, which another client's entry would shift."""
    if before == after:
        return
    if isinstance(before, dict) and isinstance(after, dict):
        for name in sorted(before.keys() | after.keys()):
            yield from _differences(before.get(name), after.get(name), (*path, name))
    elif isinstance(before, list) and isinstance(after, list):
        old = [entry for entry in before if entry not in after]
        new = [entry for entry in after if entry not in before]
        for old_entry, new_entry in zip_longest(old or [None], new):
            yield from _differences(old_entry, new_entry, path)
        if not old and not new:  # only their order differs
            yield path, before, after
    else:
        yield path, before, after


def _state(manifest: Manifest | None) -> Manifest | None:
    """An object without the parts that controllers write. None if it is absent or being deleted."""
    if manifest is None or terminating(manifest):
        return None
    metadata = manifest["metadata"]
    annotations = metadata.get("annotations") or {}
    identity = {
        "uid": metadata["uid"],
        "labels": {key: value for key, value in (metadata.get("labels") or {}).items() if not is_mark(key)},
        "annotations": {key: value for key, value in annotations.items() if f"{GROUP}/" not in key and key != LAST_APPLIED},
    }
    return manifest | {"metadata": identity, "status": None}
