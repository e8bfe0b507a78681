"""The permit's side of an exception: it takes fields, records their earlier values, and leaves those that a client changes."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Deletion, Protection
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.permits.activation.succession import in_one_chain
from copyhold.policy.permits.exceptions.list_order import in_live_order
from copyhold.policy.permits.exceptions.recognition import exceptions_of, overridable, overrides_of
from copyhold.policy.permits.exceptions.record import (
    Earlier,
    ExceptionRecord,
    annotation,
    can_record,
    current,
    digests_of,
    leaves,
    left_out,
    owned_by,
    present,
    records_of,
    writer_of,
)
from copyhold.policy.plan.apply_body import PreparedApply
from copyhold.policy.plan.decision import Decision, Item, Owner
from copyhold.policy.plan.exception_hooks import ExceptionHooks
from copyhold.policy.plan.ownership.precedence import locks
from copyhold.policy.plan.ownership.ranking import ParentOf
from copyhold.policy.ssa.entries import entries_of, entries_patch, is_own, pinned, unknown_entry, with_owned
from copyhold.policy.ssa.field_sets import (
    Field,
    Fields,
    as_tree,
    containers_of,
    fields_of,
    is_entry,
    readable,
    with_ancestors,
    within,
)
from copyhold.policy.ssa.field_values import MISSING, stored_at
from copyhold.policy.ssa.overriding import changed_fields
from copyhold.policy.ssa.permit_marks import permit_marks
from copyhold.policy.ssa.transfer import rendered
from copyhold.policy.ssa.writers import without_marks
from copyhold.policy.wording.lists import some

_INDEPENDENT_FIELDS = frozenset({("", "ConfigMap"), ("", "Namespace"), ("", "ResourceQuota")})
"""In any other kind, a new value of one field can make the earlier value of another invalid, as a request does with a limit."""


class PermitSide(ExceptionHooks):
    """A permit has a record on each object whose fields it releases at its end, or takes from a parent."""

    def with_overrides(self, item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Item:
        """The item with the other exceptions of its object."""
        others = ((other, each) for other, each in exceptions_of(item, parent, parent_of, now) if each.hold.exception_record)
        item = replace(item, overrides=tuple(replace(each, continues=in_one_chain(parent, other)) for other, each in others))
        return item if parent.is_local else _with_protection(item)

    def must_read(self, decision: Decision, owner: Owner) -> bool:
        """The record of a Secret, a role or a binding is only a precaution."""
        return can_record(decision.key) and has_record(decision, owner)

    def before_apply(self, writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
        """Leave out the superseded fields. Raises Blocked for a second exception."""
        decision = writing.decision
        if not has_record(decision, owner):
            return writing
        record = _own_record(decision, owner, found)
        if not record.digests:
            _check_alone(decision.item, found, record)
        if record.superseded:
            decision = replace(decision, left_out=Reason.SUPERSEDED, message=_describe(record.superseded))
        body = in_live_order(left_out(writing.body, record.superseded), found)
        # After a loss of managedFields, a client's value has no owner, and would be removed with its map.
        unowned = rendered(frozenset(record.superseded), found) - with_ancestors(fields_of(*entries_of(found)))
        keeping = pinned(
            found, entries_patch(found, with_owned(entries_of(found), unknown_entry(found["apiVersion"]), as_tree(unowned)))
        )

        def record_annotation(after: Manifest) -> tuple[str, str]:
            return annotation(_completed(record, decision, owner, found, after), decision.key, owner.manager)

        before = (*writing.before, *keeping)
        return replace(writing, decision=decision, body=body, before=before, record_annotation=record_annotation)

    def overridden_keys(self, before: Parent, after: Parent) -> Iterable[Key]:
        """A parent takes its fields back from an ended permit, whose ServiceAccount may be unable to restore them."""
        return overrides_of(after.status) if before.status.get("phase") != after.status.get("phase") else ()


def _with_protection(item: Item) -> Item:
    """The item of a permit that protects at least its own fields, if it can take them from a parent that protects them."""
    desired = item.desired
    if desired is None or desired.policy.protect or not desired.policy.force:
        return item
    if not any(hold.protects for hold in overridable(item)):
        return item
    protection = Protection.FIELDS if item.key[:2] in _INDEPENDENT_FIELDS else Protection.OBJECT
    return replace(item, desired=replace(desired, policy=replace(desired.policy, protect=True, protection=protection)))


def has_record(decision: Decision, owner: Owner) -> bool:
    """Whether the apply of a permit writes a record."""
    releases = not decision.created and decision.source.policy.deletion != Deletion.ORPHAN
    return releases or (decision.forces and not owner.local and bool(overridable(decision.item)))


def _changed_fields(item: Item, found: Manifest) -> Fields:
    assert item.desired is not None  # noqa: S101 - only desired targets are applied
    return changed_fields(found, item.desired, fields_of(*entries_of(found)))


def _own_record(decision: Decision, owner: Owner, found: Manifest) -> ExceptionRecord:
    """The record before an apply. It has the earlier values of the other permits too, which this one may continue."""
    item, records = decision.item, records_of(found)
    is_complete = all(each.version == found["apiVersion"] for each in records.values())
    record = records.pop(owner.manager, None)
    others = {manager: current(each, found, manager) for manager, each in records.items()}
    if record is None:
        record = ExceptionRecord({}, {}, _superseded_in_chain(item, others), "")
        if item.record is not None and item.record.uid == found["metadata"]["uid"] and can_record(item.key):
            # An administrator has replaced the object together with the record.
            record = record.leaving({field: writer_of(found, field) for field in leaves(_changed_fields(item, found))})
    elif can_record(item.key):
        record = current(record, found, owner.manager)
    earlier = {field: each for one in (*others.values(), record) for field, each in one.earlier.items()}
    return replace(record, earlier=earlier, version=found["apiVersion"] if is_complete else "")


def _superseded_in_chain(item: Item, records: Mapping[str, ExceptionRecord]) -> dict[Field, str]:
    """A follow-up leaves the same fields alone as its predecessor."""
    chain = {other.hold.manager for other in item.overrides if other.continues} if can_record(item.key) else ()
    return {field: client for manager in records if manager in chain for field, client in records[manager].superseded.items()}


def _check_alone(item: Item, found: Manifest, record: ExceptionRecord) -> None:
    assert item.desired is not None  # noqa: S101 - only desired targets are applied
    replaced = frozenset(field for field, each in record.earlier.items() if each.value is not MISSING)
    fields = _changed_fields(item, found) | rendered(replaced, item.desired.manifest)
    fields -= within(fields, record.superseded)
    for other in item.overrides:
        if other.active and not other.continues and (common := fields & owned_by(found, other.hold.manager)):
            paths = some(sorted(map(readable, common)))
            raise Blocked(Reason.REFUSED, f"{paths} is already overridden by {other.title}: extend or end that permit")


def record_after(decision: Decision, owner: Owner, before: Manifest, after: Manifest) -> ExceptionRecord:
    """The record of an apply. `after` is from its dry run, which knows the keys of lists and the stored form of each value."""
    return _completed(_own_record(decision, owner, before), decision, owner, before, after)


def _completed(record: ExceptionRecord, decision: Decision, owner: Owner, before: Manifest, after: Manifest) -> ExceptionRecord:
    applied = owned_by(after, owner.manager)
    fields, containers = without_marks(with_ancestors(applied)), containers_of(applied)
    earlier = {field: each for field, each in record.earlier.items() if field in fields}

    # The release would remove a repeated value that has no other owner. It may also be that of another permit.
    owned = with_ancestors(fields_of(*(entry for entry in entries_of(before) if not is_own(entry, owner.manager))))
    has_permit = any(permit_marks(decision.key, before["metadata"]))
    unowned = fields - owned if can_record(decision.key) and not has_permit else frozenset()
    for field in sorted(fields - earlier.keys()):
        old, new = stored_at(before, field), stored_at(after, field)
        is_same = type(old) is type(new) if field in containers else old == new and field not in unowned
        if not is_same and not within([field], filter(is_entry, earlier)):
            earlier[field] = _earlier(decision.item, before, field)
    return replace(record, earlier=earlier, digests=digests_of(after, leaves(applied)))


def _earlier(item: Item, found: Manifest, field: Field) -> Earlier:
    """In an object that a parent has created and locked, a client has only repeated that parent's value, and must not keep it."""
    value, owners = present(found, field)
    if value is MISSING or not can_record(Ref.of(found).key):
        return Earlier()
    is_locked = any(hold.parent in owners and hold.mark == "created" and locks(hold, item.key) for hold in overridable(item))
    return Earlier(value, owners & {hold.parent for hold in overridable(item)} if is_locked else owners)


def _describe(superseded: Mapping[Field, str]) -> str:
    clients = sorted({f"field manager {name!r}" if name else "another client" for name in superseded.values()})
    return f"{some(clients)} has changed {some(sorted(map(readable, superseded)))}, so the permit no longer sets it"
