"""Decides what to do when the API server rejects an apply that would be valid for a new object.

There are two causes. *Leftovers* are live values that the manifest does not have, and that contradict its new ones. The parent
takes them over, so that its next apply removes them. An *immutable* field needs a new object, or else the user gets a remedy.
"""

from collections.abc import Collection
from typing import Any

from copyhold.apis.advice import advised
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import REVERT, Rejected
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.ownership.takeovers import was_taken
from copyhold.policy.plan.remedies import RENAME
from copyhold.policy.ssa.entries import (
    UNKNOWN,
    below,
    entries_of,
    entries_patch,
    field_set,
    is_own,
    own_entry,
    pinned,
    with_disowned,
    with_owned,
)
from copyhold.policy.ssa.fields import at, steps
from copyhold.policy.ssa.ownership import entry_of, is_item
from copyhold.policy.ssa.transfer import has_field
from copyhold.policy.write.recreation import changes_role, is_orphaning, may_recreate, replaces_data


def leftovers(decision: Decision, problem: Rejected) -> frozenset[str]:
    """The rejected fields, if the manifest has none of them. Only values of the live object then cause the rejection.

    An example is the defaulted `spec.strategy.rollingUpdate` of a Deployment whose strategy changes to `Recreate`.
    """
    desired = decision.item.desired
    if desired is None or decision.item.live is None or problem.immutable:
        return frozenset()
    return problem.fields if all(at(desired.manifest, steps(field)) is None for field in problem.fields) else frozenset()


def lacks_required(problem: Rejected, manifest: Manifest, result: Manifest) -> bool:
    """Whether a rejected field is required, and missing from a map that the manifest has.

    `result` is the object that the apply would produce. Removing leftovers cannot resolve such a rejection.
    """
    paths = map(steps, problem.fields)
    return any(at(result, path) is None and at(manifest, path[:-1]) is not None for path in paths)


def take_leftovers_patch(decision: Decision, owner: Owner, found: Manifest, fields: Collection[str]) -> list[Manifest]:
    """The JSON patch that makes the parent the owner of these `leftovers`, so that its next apply removes them.

    It is empty if a field is absent, or if another field manager owns one and `force` is off.
    """
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    entries = entries_of(found)
    owned = entry_of(found, owner.manager) or {}
    for field in sorted(fields):
        # 1. Find the field's path in managedFields. After a takeover, use the whole part that is no longer rendered.
        path = _keys(found, owned, steps(field))
        dropped = _dropped_part(path, owned, desired.manifest) if was_taken(decision.item) else []
        path = dropped or path
        if not path or at(found, steps(field)) is None:
            return []

        # 2. Take it from its other owners, if that is allowed, and add it to the parent's entry.
        owning = (entry for entry in entries if below(entry, path) is not None)
        others = {entry.get("manager") for entry in owning if not is_own(entry, owner.manager)}
        if others:
            may_take = desired.policy.force or bool(dropped) or (decision.created and others == {UNKNOWN})
            if not may_take or others & decision.item.superior_managers:
                return []
            entries = with_disowned(entries, path)
        entries = with_owned(entries, own_entry(owner.manager, desired.ref.api_version), field_set([path]))
    return pinned(found, entries_patch(found, entries))


def _dropped_part(path: list[str], owned: Manifest, manifest: Manifest) -> list[str]:
    """The outermost part of a path that the parent has stopped rendering. An earlier edit may own the defaults in it."""
    parts = (path[:length] for length in range(1, len(path) + 1))
    part = next((part for part in parts if not has_field(manifest, tuple(part))), [])
    return part if below({"fieldsV1": owned}, part) is not None else []


def _keys(value: Any, owned: Manifest, path: tuple[str, ...]) -> list[str]:
    """Convert a path from a validation error to keys of a field set. Empty for a list entry that the parent does not own."""
    keys: list[str] = []
    for part in path:
        inner = at(value, (part,))
        named = (key for key in owned if key.startswith("k:") and is_item(inner, key))
        key = next(named, None) if isinstance(value, list) else f"f:{part}"
        if key is None:
            return []
        keys.append(key)
        value = inner
        owned = owned.get(key, {})
    return keys


def recreates(decision: Decision, owner: Owner, problem: Rejected) -> bool:
    """Whether a target with a rejected immutable field is deleted and created again.

    That needs `policy.recreate`. A binding whose `roleRef` has changed does not need it, unless the parent has not been Ready or
    edited since an upgrade.
    """
    desired = decision.item.desired
    if not problem.immutable or desired is None or not may_recreate(decision, owner):
        return False
    return desired.policy.recreate or (changes_role(decision, owner, problem) and not owner.stalled_at_upgrade)


def with_remedy(decision: Decision, owner: Owner, problem: Rejected) -> Rejected:
    """The problem of an immutable field, with the remedy that fits this target."""
    if not problem.immutable or decision.item.desired is None:
        return problem
    cause = str(problem).removesuffix(f": {REVERT}")
    return Rejected(advised(cause, _remedy(decision, owner, problem)), problem.fields, immutable=True)


def _remedy(decision: Decision, owner: Owner, problem: Rejected) -> str:
    """What the user can do about an immutable field of a target that Copyhold has not recreated."""
    loss = ", which loses any data in it" if replaces_data(decision) else ""
    if may_recreate(decision, owner) and changes_role(decision, owner, problem):
        return "the binding is kept since the upgrade, and the next edit of spec replaces it"
    if may_recreate(decision, owner):
        if loss:
            return f"{REVERT}, because policy.recreate: true would lose any data in the object"
        return "set policy.recreate: true to delete and create it"

    # The object cannot be recreated.
    desired = decision.item.desired
    asks_to_recreate = owner.recreates and desired and desired.policy.recreate
    if not asks_to_recreate:
        may_be_renamed = decision.created and not loss and not is_orphaning(decision)
        return RENAME if may_be_renamed else REVERT
    if decision.created and is_orphaning(decision):
        return f"first apply deletion: Remove without this change, so that policy.recreate may delete the object{loss}"
    return f"{REVERT}, because policy.recreate applies only to an object that this parent created and manages alone"
