"""Describes the fields that a permit overrides, for its preview."""

from collections.abc import Iterator
from typing import Any

import orjson

from apis.meta import Key, Manifest
from apis.reasons import Reason
from policy.kube.conditions import cut
from policy.plan.decision import Decision, Owner, Verb
from policy.plan.order import Plan
from policy.plan.ownership.exceptions import can_record, overridable, previewed_key
from policy.plan.ownership.ranking import ParentOf
from policy.ssa.baseline_values import is_client, owned_fields, recorded_values, value_at
from policy.ssa.field_sets import readable
from policy.ssa.ownership import summarize
from policy.withheld import templates_see_secrets

LONGEST_VALUE = 200
_UNKNOWN = "a GlobalTenantResource"

NEEDS_CONTROLLER = "At the end, the controller restores the earlier value. failSafe cannot do that during an outage."


def override_texts(decision: Decision, owner: Owner, after: Manifest, parent_of: ParentOf) -> Iterator[str]:
    """One text for each overridden field in the result of a dry run. It has no value that may come from a Secret."""
    mine = [hold for hold in summarize(after).holdings if hold.manager == owner.manager]
    is_secret = decision.item.desired is None or decision.item.desired.write_options.secret
    values = recorded_values(after, mine, owned_fields(after, mine))
    for hold in () if values else overridable(decision.key, decision.item.live):
        yield f"adds fields to the object of {parent_of(hold.parent) or _UNKNOWN}"
    for field in sorted(
        {field for (writer, field), old in values.items() if is_client(writer) and old != value_at(after, field)}
    ):
        yield f"{readable(field)}, overrides another client"
    for (uid, field), before in sorted(values.items()):
        if is_client(uid):
            continue
        parent = parent_of(uid)
        is_hidden = is_secret or parent is None or templates_see_secrets(parent)
        change = "" if is_hidden else f": {_shown(before)} to {_shown(value_at(after, field))}"
        yield f"{readable(field)}{change}, overrides {parent or _UNKNOWN}"


def _shown(value: Any) -> str:
    return cut(value if isinstance(value, str) else orjson.dumps(value).decode(), LONGEST_VALUE)


def lost_values(row: Manifest) -> list[str]:
    """One text for each value that a row of a preview replaces for good."""
    if row.get("verb") == "Conflict" or can_record(previewed_key(row)):
        return []
    return [f"{path} does not get its present value back at the end" for path in row.get("taken") or ()]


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
