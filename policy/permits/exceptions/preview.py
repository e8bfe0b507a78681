"""Describes the fields that a permit overrides, for its preview."""

from collections.abc import Iterator
from typing import Any

from copyhold.apis.meta import GROUP, Key, Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.permits.exceptions.end import cannot_return
from copyhold.policy.permits.exceptions.recognition import overridable, overrides_of, previewed_key
from copyhold.policy.permits.exceptions.record import Earlier, ExceptionRecord, can_record, identity_of
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.ownership.ranking import ParentOf
from copyhold.policy.ssa.field_sets import Field, readable
from copyhold.policy.ssa.field_values import MISSING, stored_at, value_at
from copyhold.policy.ssa.fields import step
from copyhold.policy.withheld import templates_see_secrets

LONGEST_VALUE = 200
HIDDEN = "(hidden)"
_UNKNOWN = "a GlobalTenantResource"

NEEDS_CONTROLLER = "At the end, the controller restores the earlier value. failSafe cannot do that during an outage."


def replaced_values(record: ExceptionRecord, after: Manifest) -> dict[Field, Earlier]:
    """The earlier values that the object no longer has."""
    return {field: each for field, each in record.earlier.items() if each.value not in (MISSING, stored_at(after, field))}


def replaced_managers(record: ExceptionRecord, after: Manifest) -> set[str]:
    """The field managers of those values."""
    return {identity_of(owner)["manager"] for each in replaced_values(record, after).values() for owner in each.owners}


def override_texts(
    decision: Decision, record: ExceptionRecord, after: Manifest, parent_of: ParentOf, *, may_read: bool
) -> Iterator[str]:
    """One text for each overridden field in the result of a dry run. It has no value that a parent may have from a Secret.

    `may_read` is whether the requester may get the object. If not, the texts have only the new values.
    """
    is_secret = decision.item.desired is None or decision.item.desired.write_options.secret
    replaced = replaced_values(record, after)
    for hold in () if replaced else overridable(decision.item):
        yield f"adds fields to the object of {parent_of(hold.parent) or _UNKNOWN}"
    for field, (value, owners) in sorted(replaced.items()):
        is_withheld = is_secret or any(_may_copy_secrets(owner, parent_of) for owner in owners)
        change = f": {_shown(value) if may_read else HIDDEN} to {_shown(value_at(after, field))}"
        parents = [parent_of(owner) or _UNKNOWN for owner in sorted(owners) if "/" not in owner]
        for writer in parents or ["another client"]:
            yield f"{readable(field)}{'' if is_withheld else change}, overrides {writer}"


def _may_copy_secrets(owner: str, parent_of: ParentOf) -> bool:
    if "/" in owner:
        return f"{GROUP}/" in owner  # a parent of another kind
    parent = parent_of(owner)
    return parent is None or templates_see_secrets(parent)


def read_permission(key: Key, plural: str) -> Manifest:
    """The `resourceAttributes` of a request that gets an object. A Namespace counts as inside itself."""
    namespace = key.name if (key.group, key.kind) == ("", "Namespace") else key.namespace
    return {"verb": "get", "group": key.group, "resource": plural, "namespace": namespace, "name": key.name}


def _shown(value: Any) -> str:
    return cut(value if value and isinstance(value, str) else encode_json(value).decode(), LONGEST_VALUE)


def lost_values(row: Manifest) -> list[str]:
    """One text for each value that a row of a preview replaces for good."""
    key = previewed_key(row)
    taken = () if row.get("verb") == "Conflict" else row.get("taken") or ()
    lost = (path for path in taken if not can_record(key) or cannot_return(key, path))
    return [f"{path} does not get its present value back at the end" for path in lost]


def needs_controller(row: Manifest) -> bool:
    """Whether a row of a preview overrides a field that the controller puts back."""
    lost = lost_values(row)
    return bool(row.get("overrides")) and (not lost or len(lost) < len(row["taken"]))


def changed_fields(status: Manifest) -> list[str]:
    """One text for each field that a permit sets on an existing object, with the values that its preview and snapshot have."""
    targets = {Ref.of(target).key: target for group in status["request"]["resources"] for target in group["targets"]}
    rows = ((previewed_key(row), row) for row in status.get("preview") or () if row.get("verb") in ("Adopt", "Patch"))
    return [f"{key} {text}" for key, row in rows if key in targets for text in _changes(row, targets[key])]


def _changes(row: Manifest, target: Manifest) -> Iterator[str]:
    changes = (text.rpartition(", overrides ")[0] for text in row.get("overrides") or ())
    replaced = [change for change in changes if ": " in change]
    yield from replaced
    values = dict(_values_by_path(target)) if can_record(previewed_key(row)) else {}
    for path in row.get("paths") or ():
        if not any(change.startswith(f"{path}: ") for change in replaced):
            yield f"{path}: set to {_shown(values[path])}" if path in values else path


def _values_by_path(content: Manifest, path: str = "") -> Iterator[tuple[str, Any]]:
    """A list is one value."""
    for key, value in content.items():
        yield from _values_by_path(value, path + step(key)) if isinstance(value, dict) else [(path + step(key), value)]


def without_creates(plan: Plan, status: Manifest) -> Plan:
    """The plan in which an exception does not create its target. Its manifest is only a part of the parent's object."""
    overridden = overrides_of(status)
    message = "the object that the permit overrides does not exist"
    return plan.having(
        each.postponed(Reason.CONDITION_NOT_MET, message) if each.verb == Verb.CREATE and each.key in overridden else each
        for each in plan.decisions
    )
