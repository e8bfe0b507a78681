"""The parent's side of an exception: it writes to the permit's record what it would write to the object."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from functools import partial

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.policy.permits.exceptions.end import restored
from copyhold.policy.permits.exceptions.recognition import exceptions_of
from copyhold.policy.permits.exceptions.record import (
    Earlier,
    ExceptionRecord,
    annotation,
    current,
    identity_of,
    left_out,
    owner_of,
    present,
    records_of,
)
from copyhold.policy.plan.apply_body import PreparedApply
from copyhold.policy.plan.decision import Decision, Item, Owner
from copyhold.policy.plan.exception_hooks import ExceptionHooks, RecordPatch
from copyhold.policy.plan.ownership.precedence import unforceable_conflicts
from copyhold.policy.plan.ownership.ranking import ParentOf
from copyhold.policy.ssa.entries import entries_of, own_entry, pinned, with_entries
from copyhold.policy.ssa.field_sets import Field, fields_of, named, readable
from copyhold.policy.ssa.field_values import MISSING, differences, stored_at
from copyhold.policy.ssa.merge_lists import merged_paths
from copyhold.policy.ssa.overriding import among_digests, changed_fields
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, pointer


class ParentSide(ExceptionHooks):
    """Only a GlobalTenantResource yields its fields. A TenantResource has a conflict with the permit."""

    def with_overrides(self, item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Item:
        """The item with the exceptions of its object."""
        if parent.kind is not GLOBAL:
            return item
        return replace(item, overrides=tuple(override for _, override in exceptions_of(item, parent, parent_of, now)))

    def must_read(self, decision: Decision, owner: Owner) -> bool:
        """The records are on the object."""
        return bool(decision.item.overrides)

    def before_apply(self, writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
        """Leave out the fields of active exceptions, and overwrite those of ended ones."""
        decision, desired = writing.decision, writing.decision.item.desired
        if desired is None or not decision.item.overrides:
            return writing
        active = {override.hold.manager: override.active for override in decision.item.overrides}
        records = {manager: record for manager, record in records_of(found).items() if manager in active}
        changed = changed_fields(found, desired, fields_of(*entries_of(found)))
        yielded, rewritten = set(), {}
        for manager, record in records.items():
            earlier = dict(record.earlier)
            for field in current(record, found, manager).digests.keys() & changed.union(earlier):
                before, wanted = record.before(field) or present(found, field), stored_at(desired.manifest, field)
                conflicts = wanted not in (MISSING, before.value) and _conflicts(decision, owner, field, before)
                is_merged = field in named(*desired.policy.merge_lists)  # the earlier list has entries of other clients
                earlier[field] = before if conflicts or is_merged else _applied(before, owner.parent, wanted)
                if wanted is not MISSING and (active[manager] or conflicts):
                    yielded.add(field)
            rewritten[manager] = replace(record, earlier=earlier)

        operations = _rewrite(found, rewritten)
        drops = any(_drops_value(records[manager], record) for manager, record in rewritten.items())
        return replace(
            writing,
            decision=replace(decision, left_out=Reason.OVERRIDDEN) if yielded else decision,
            body=left_out(writing.body, yielded),
            before=(*writing.before, *pinned(found, operations)),
            whole=writing.body if operations else None,
            end_patch=partial(_end_patch, found, rewritten) if drops else None,
            previous=writing.previous.union(manager for manager in active if not active[manager]),
        )

    def before_release(self, owner: Owner, found: Manifest) -> RecordPatch:
        """A value that only this parent owns does not return."""
        name = owner_of(own_entry(owner.manager, ""))
        merged = named(*merged_paths(found, owner.parent))
        records, rewritten = records_of(found), {}
        for manager, record in records.items():
            own = {field: each for field, each in record.earlier.items() if name in each.owners and field not in merged}
            released = {field: _applied(each, name, MISSING) for field, each in own.items()}
            if released:
                rewritten[manager] = replace(record, earlier={**record.earlier, **released})
        drops = any(_drops_value(records[manager], record) for manager, record in rewritten.items())
        return RecordPatch(pinned(found, _rewrite(found, rewritten)), _end_patch(found, rewritten, found) if drops else [])


def _applied(before: Earlier, name: str, wanted: object) -> Earlier:
    """The state of a field after a forced apply."""
    others = before.owners - {name}
    if wanted is MISSING:
        return Earlier(before.value, others) if others or name not in before.owners else Earlier()
    return Earlier(wanted, (others if wanted == before.value else frozenset()) | {name})


def _conflicts(decision: Decision, owner: Owner, field: Field, before: Earlier) -> bool:
    """Whether a new value would have a conflict without the permit. A parent takes a protected field from its co-owners."""
    item = decision.item
    managers = {identity_of(name)["manager"] for name in before.owners} - {owner.manager, *(hold.manager for hold in item.lower)}
    is_protected = (decision.created and decision.source.policy.protect) or among_digests(frozenset([field]), item.exclusive)
    if is_protected and owner.parent in before.owners:
        managers = {manager for manager in managers if manager.startswith(MANAGER_PREFIX)}
    return bool(managers and unforceable_conflicts(decision, {readable(field): ", ".join(managers)}))


def _rewrite(found: Manifest, records: Mapping[str, ExceptionRecord]) -> list[Manifest]:
    operations = []
    for manager, record in records.items():
        key, text = annotation(record, Ref.of(found).key, manager)
        if found["metadata"]["annotations"].get(key, "" if record.earlier else text) != text:
            operations.append({"op": "add", "path": pointer(("metadata", "annotations", key)), "value": text})
    return operations


def _drops_value(before: ExceptionRecord, after: ExceptionRecord) -> bool:
    """Whether the end now removes a field. No dry run of an apply shows that, because the permit still owns the field."""
    return any(each.value is MISSING and before.before(field) != Earlier() for field, each in after.earlier.items())


def _end_patch(found: Manifest, records: Mapping[str, ExceptionRecord], after: Manifest) -> list[Manifest]:
    """The patch from the live object to the end of the permits. `after` is that object with the parent's other changes."""
    for manager, record in records.items():
        after = restored(after, manager, record)
    return pinned(found, differences(found, with_entries(after, entries_of(found))))
