"""Describes the fields that a permit overrides, for its preview."""

from collections.abc import Iterator
from typing import Any

import orjson

from apis.meta import GROUP, Key, Manifest, Ref
from apis.reasons import Reason
from policy.kube.conditions import cut
from policy.plan.decision import Decision, Owner, Verb
from policy.plan.order import Plan
from policy.plan.ownership.exceptions import can_record, overridable, previewed_key
from policy.plan.ownership.ranking import ParentOf
from policy.ssa.baseline_values import cannot_return, is_client, leaves, owned_fields, recorded_values, value_at
from policy.ssa.field_sets import Field, readable
from policy.ssa.ownership import summarize
from policy.withheld import templates_see_secrets

LONGEST_VALUE = 200
HIDDEN = "(hidden)"
_UNKNOWN = "a GlobalTenantResource"

NEEDS_CONTROLLER = "At the end, the controller restores the earlier value. failSafe cannot do that during an outage."


def override_texts(decision: Decision, owner: Owner, after: Manifest, parent_of: ParentOf, *, may_read: bool) -> Iterator[str]:
    """One text for each overridden field in the result of a dry run. It has no value that a parent may have from a Secret.

    `may_read` is whether the requester may get the object. If not, the texts have only the new values.
    """
    mine = [hold for hold in summarize(after).holdings if hold.manager == owner.manager]
    is_secret = decision.item.desired is None or decision.item.desired.write_options.secret
    values = recorded_values(after, mine, owned_fields(after, mine))
    for hold in () if values else overridable(decision.key, decision.item.live):
        yield f"adds fields to the object of {parent_of(hold.parent) or _UNKNOWN}"
    withheld = {field for writer, field in values if is_secret or _may_copy_secrets(writer, parent_of)}

    def text(field: Field, before: Any, writer: object) -> str:
        change = f": {_shown(before) if may_read else HIDDEN} to {_shown(value_at(after, field))}"
        return f"{readable(field)}{'' if field in withheld else change}, overrides {writer}"

    of_clients = {field: old for (writer, field), old in values.items() if is_client(writer) and old != value_at(after, field)}
    of_parents = {field for writer, field in values if not is_client(writer)}
    yield from (text(field, of_clients[field], "another client") for field in sorted(of_clients.keys() - of_parents))
    for (uid, field), before in sorted(values.items()):
        if not is_client(uid):
            yield text(field, before, parent_of(uid) or _UNKNOWN)


def _may_copy_secrets(writer: str, parent_of: ParentOf) -> bool:
    if is_client(writer):
        return f"{GROUP}/" in writer  # a parent of another kind
    parent = parent_of(writer)
    return parent is None or templates_see_secrets(parent)


def read_permission(key: Key, plural: str) -> Manifest:
    """The `resourceAttributes` of a request that gets an object. A Namespace counts as inside itself."""
    namespace = key.name if (key.group, key.kind) == ("", "Namespace") else key.namespace
    return {"verb": "get", "group": key.group, "resource": plural, "namespace": namespace, "name": key.name}


def _shown(value: Any) -> str:
    return cut(value if value and isinstance(value, str) else orjson.dumps(value).decode(), LONGEST_VALUE)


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
    fields = leaves(target) if can_record(previewed_key(row)) else ()
    values = {readable(field): value_at(target, field) for field in fields}
    for path in row.get("paths") or ():
        if not any(change.startswith(f"{path}: ") for change in replaced):
            yield f"{path}: set to {_shown(values[path])}" if path in values else path


def overrides_of(status: Manifest) -> dict[Key, list[str]]:
    """The texts in a permit's preview, by target."""
    rows = (row for row in status.get("preview") or () if row.get("overrides"))
    return {previewed_key(row): row["overrides"] for row in rows}


def without_creates(plan: Plan, status: Manifest) -> Plan:
    """The plan in which an exception does not create its target. Its manifest is only a part of the parent's object."""
    overridden = overrides_of(status)
    message = "the object that the permit overrides does not exist"
    return plan.having(
        each.postponed(Reason.CONDITION_NOT_MET, message) if each.verb == Verb.CREATE and each.key in overridden else each
        for each in plan.decisions
    )
