"""The one record of an exception: the value and the field managers that each field would have without the permit.

It is an annotation on the target, so that the permit's end needs only the object. Admission guards it.

    overridden.copyhold.dev/<uid>: [["Apply/helm", ["f:spec", "f:hard", "f:pods"], "10"], ["", ["f:spec", "f:x"], null]]

A row has an owner, a field and its earlier value. The owner is `<operation>/<field manager>`, the UID of a GlobalTenantResource,
`Update/` if the value has no owner, or "" if the field has no value. Further rows have the other parts of `ExceptionRecord`.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any, NamedTuple

import orjson

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.meta import MANAGED, OVERRIDDEN_PREFIX, Key, Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube import velero
from copyhold.policy.kube.contents import is_access
from copyhold.policy.kube.deep_json import is_too_deep
from copyhold.policy.ssa.entries import PATCHER, UNKNOWN, below, entries_of
from copyhold.policy.ssa.field_sets import LABELS, Field, Fields, containers_of, fields_of, with_ancestors, within
from copyhold.policy.ssa.field_values import MISSING, stored_at, value_at, without_fields
from copyhold.policy.ssa.origin import PERMIT_MANAGER
from copyhold.policy.ssa.ownership import entry_of, summarize
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.ssa.permit_marks import PermitMarks, permit_marks
from copyhold.policy.ssa.writers import WIPED, is_permit, without_marks
from copyhold.policy.upgrade.exceptions import NO_VALUE, Rows, converted, stored_rows

_NO_OWNER = "Update/"
_VERSION, _DIGESTS, _SUPERSEDED, _REPAIRS = (
    (NO_VALUE, (name,)) for name in ("f:apiVersion", "f:applied", "f:superseded", "f:repairs")
)

MAX_REPAIRS = 3
"""How often a permit applies a value again after a client has put the earlier one back."""


class Earlier(NamedTuple):
    """The state of one field without the permit."""

    value: Any = MISSING
    owners: frozenset[str] = frozenset()


@value_class
class ExceptionRecord:
    """The record of one permit on one object."""

    earlier: Mapping[Field, Earlier]  # what the permit has added or replaced; an added list entry stands for its fields
    digests: Mapping[Field, str]  # of the permit's own values
    superseded: Mapping[Field, str]  # the fields that it leaves alone, with the field manager that has changed each
    version: str  # the API version, if `earlier` is known to be complete
    repairs: tuple[Field, ...] = ()  # a field for each time that the permit has applied it again

    def before(self, field: Field) -> Earlier | None:
        """The earlier state of a field. None if the permit has only repeated its value."""
        is_added = not self.earlier.keys().isdisjoint(with_ancestors([field]))
        return self.earlier.get(field, Earlier() if is_added else None)

    def leaving(self, superseded: Mapping[Field, str]) -> ExceptionRecord:
        """The record that has forgotten these fields."""
        gone = within([*self.earlier, *self.digests], superseded)
        earlier = {field: each for field, each in self.earlier.items() if field not in gone}
        digests = {field: each for field, each in self.digests.items() if field not in gone}
        return replace(self, earlier=earlier, digests=digests, superseded={**self.superseded, **superseded})


def can_record(key: Key) -> bool:
    """Whether a permit stores the earlier values of an object. Otherwise it only removes its fields.

    Tools print annotations, which rules out Secrets. In a role or a binding, a restored value could undo a revocation.
    """
    return not is_access(key, generated=False)


def records_of(found: Manifest) -> dict[str, ExceptionRecord]:
    """The records by the field manager of their permit. A user can forge those that `permit_marks` omits."""
    return {permit.manager: _read(found, permit) for permit in permit_marks(Ref.of(found).key, found["metadata"])}


def _read(found: Manifest, permit: PermitMarks) -> ExceptionRecord:
    own = owned_by(found, permit.manager)
    rows = stored_rows(found, permit.uid)
    if _DIGESTS not in rows:
        rows = converted(rows, found, permit.uid, own, fields_of(*entries_of(found)), has_list=permit.has_field_list)
    version, digests, superseded, repairs = (rows.pop(key, "") for key in (_VERSION, _DIGESTS, _SUPERSEDED, _REPAIRS))

    earlier: dict[Field, Earlier] = {}
    for (owner, field), value in rows.items():
        owners = (earlier.get(field, Earlier()).owners | {owner}) - {_NO_OWNER}
        earlier[field] = Earlier() if owner == NO_VALUE else Earlier(value, owners)
    record = ExceptionRecord(earlier, _by_field(digests), _by_field(superseded), version, tuple(map(tuple, repairs)))
    if digests:
        return record
    # Without digests, a value counts as the permit's unless it is absent, or a client has taken it.
    taken = fields_of(*filter(is_client, entries_of(found))) - own
    fields = leaves(own.union(earlier))
    present = (field for field in fields - taken if field in own or stored_at(found, field) is not MISSING)
    return replace(record, digests=dict.fromkeys(fields, "") | digests_of(found, present))


def _by_field(pairs: Iterable[Any]) -> dict[Field, str]:
    return {tuple(field): text for field, text in pairs}


def annotation(record: ExceptionRecord, key: Key, manager: str) -> tuple[str, str]:
    """The key and the value of the annotation. Raises Invalid."""
    rows: Rows = {
        _VERSION: record.version,
        _DIGESTS: sorted(record.digests.items()) if can_record(key) else [],
        _SUPERSEDED: sorted(record.superseded.items()),
    }
    if record.repairs:
        rows[_REPAIRS] = sorted(record.repairs)
    for field, (value, owners) in record.earlier.items():
        rows |= {(NO_VALUE, field): None} if value is MISSING else {(owner, field): value for owner in owners or [_NO_OWNER]}
    stored = [(*row, rows[row]) for row in sorted(rows)]
    if is_too_deep(stored):
        raise Invalid(Reason.INVALID, f"{key}: a value is nested too deeply for a permit to restore it: make it flatter")
    text = orjson.dumps(stored, option=orjson.OPT_SORT_KEYS).decode()
    return OVERRIDDEN_PREFIX + manager.removeprefix(PERMIT_MANAGER), text


def current(record: ExceptionRecord, found: Manifest, manager: str) -> ExceptionRecord:
    """The record without the fields that a client has changed, unless a parent protects them.

    A field that has its earlier value again stays `MAX_REPAIRS` times. The record counts the next apply as such a repair.
    """
    own = owned_by(found, manager)
    protecting = {hold.parent for hold in summarize(found).holdings if hold.protects}
    superseded, repairs = {}, list(record.repairs)
    for field, digest in digests_of(found, record.digests.keys() - own).items():
        if digest == record.digests[field]:
            continue
        changed = min((each for each in with_ancestors([field]) if stored_at(found, each) is MISSING), default=field)
        before = record.before(changed)
        if before is not None and before.owners & protecting:
            continue
        if before is not None and before.value == stored_at(found, changed) and repairs.count(field) < MAX_REPAIRS:
            repairs.append(field)
        else:
            superseded[changed] = writer_of(found, changed)
    return replace(record.leaving(superseded), repairs=tuple(repairs))


def digests_of(found: Manifest, fields: Iterable[Field]) -> dict[Field, str]:
    """A short digest of each value."""
    values = {field: stored_at(found, field) for field in fields}
    return {field: digest_of([] if value is MISSING else [value])[:8] for field, value in values.items()}


def present(found: Manifest, field: Field) -> Earlier:
    """The value of a field, with its owners apart from the permits."""
    entries = (entry for entry in entries_of(found) if not is_permit(entry) and below(entry, field) is not None)
    return Earlier(stored_at(found, field), frozenset(map(owner_of, entries)))


def owner_of(entry: Manifest) -> str:
    """The name of a managedFields entry in a record. A write to `scale` counts as an update of the object."""
    operation = "Update" if entry.get("subresource") else entry["operation"]
    return f"{operation}/{entry.get('manager', '')}".removeprefix(f"Apply/{GLOBAL.manager_prefix}/")


def identity_of(owner: str) -> Manifest:
    """The inverse of `owner_of`."""
    operation, _, manager = (owner if "/" in owner else f"Apply/{GLOBAL.manager_prefix}/{owner}").partition("/")
    return {"manager": manager, "operation": operation}


def writer_of(found: Manifest, field: Field) -> str:
    """The field manager of the client that has a field, or ""."""
    return next((each["manager"] for each in entries_of(found) if is_client(each) and below(each, field) is not None), "")


def is_client(entry: Manifest) -> bool:
    """Whether an entry shows a deliberate write, and not a restore, a loss of managedFields, or a patch by Copyhold."""
    is_copy = entry.get("operation") == "Update" and below(entry, (*LABELS, f"f:{MANAGED}")) is not None
    return not is_copy and entry.get("manager", WIPED) not in (WIPED, UNKNOWN, PATCHER, velero.FIELD_MANAGER)


def owned_by(found: Manifest, manager: str) -> Fields:
    """The fields of a parent or a permit, apart from Copyhold's labels and annotations."""
    return without_marks(fields_of({"fieldsV1": entry_of(found, manager)}))


def leaves(fields: Fields) -> Fields:
    """Those of the fields that contain no other."""
    return fields - containers_of(fields)


def left_out(body: Manifest, fields: Collection[Field]) -> Manifest:
    """The apply without these fields, and without the maps and lists that become empty. It would own those as a whole."""
    body = without_fields(body, fields)
    for container in sorted(containers_of(fields), reverse=True):
        body = body if value_at(body, container) else without_fields(body, [container])
    return body
