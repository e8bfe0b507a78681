"""The gates at which a removal waits for its own parent: for its wave, its source or its replacement.

- Its wave: a rollout removes a target from a few units at a time.
- Its source: data whose source or Tenant has disappeared stays for `SOURCE_WAIT`, in case that returns.
- Its replacement: after a rename, the old target stays until the new one is Ready.

`withdrawal(record)` is the pending change of a withdrawn target. Its `number` is that of the plan which withdrew the target.
"""

from datetime import datetime, timedelta

from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, PendingChange, Record
from copyhold.policy.kube.contents import grants_access, has_data
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.plan.changes import with_change, withdrawal
from copyhold.policy.plan.decision import Decision
from copyhold.policy.prune.confirmations import is_confirmed
from copyhold.policy.prune.evidence import Evidence
from copyhold.policy.prune.expiry import has_ended
from copyhold.policy.render.items import may_replace
from copyhold.policy.tenancy import terminating
from copyhold.policy.wording.lists import some

SOURCE_WAIT = timedelta(minutes=2)


def start_source_wait(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """Record when data has lost its source or its Tenant. The time also passes while the removal waits for its wave."""
    if not has_data(record) or _is_intended(record, evidence):
        return removal
    tenant = evidence.tenancy.tenants.get(record.tenant)
    lacks_tenant = bool(record.tenant) and (tenant is None or terminating(tenant))
    has_read_sources = bool(record.basis)
    if not has_read_sources and not lacks_tenant:
        return removal

    change = withdrawal(record) or PendingChange()
    # A failed replacement also disappears if its source is deleted, and that source may return too.
    starts_again = record.reason == Reason.REPLACEMENT_PENDING and await_replacement(removal, record, evidence) is removal
    since = change.missing if change.missing and not starts_again else format_time(evidence.now)
    return with_change(removal, change._replace(missing=since))


def await_wave(removal: Decision, _record: Record, evidence: Evidence) -> Decision:
    """A removal that belongs to a rollout waits for its wave."""
    if evidence.applies.postponed(removal):
        return removal.postponed(Reason.ROLLOUT_PENDING, "the removal waits for its wave")
    return removal


def await_source(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """A wait for a source runs to its end, because the source may return in several steps."""
    deadline = source_deadline(record)
    if deadline is None or evidence.now >= deadline or _is_intended(record, evidence):
        return removal
    message = f"it may contain data, so it is kept until {format_time(deadline)} in case its source or its Tenant returns"
    return removal.postponed(Reason.SOURCE_PENDING, message)


def _is_intended(record: Record, evidence: Evidence) -> bool:
    """Whether a user has asked for the removal, so that it need not wait for a source."""
    return evidence.parent.deleting or is_confirmed(record, Reason.PRUNE_BLOCKED) or has_ended(record.policy, evidence.now)


def source_deadline(record: Record | None) -> datetime | None:
    """Until when a target waits for the return of its source."""
    change = withdrawal(record)
    return parse_time(change.missing) + SOURCE_WAIT if change and change.missing else None


def await_replacement_before_transfer(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """Like `await_replacement`, but ignores FieldTaken. Two parents that swap targets would otherwise never transfer them."""
    return await_replacement(removal, record, evidence, ignored=Reason.FIELD_TAKEN)


def await_replacement(removal: Decision, record: Record, evidence: Evidence, ignored: Reason | None = None) -> Decision:
    """A removal waits for the targets that have changed with it. A binding of people waits only for its own replacement."""
    change = withdrawal(record)
    people = evidence.people.get(record.key)
    if change is None or not (people or evidence.unfinished):
        return removal
    if is_confirmed(record, Reason.REPLACEMENT_PENDING) or evidence.applies.has_left(record):
        return removal

    if people:
        awaited = {str(key) for person in people for key in evidence.applies.replacements.of(record, person)}
    else:
        awaited = _changed_since(change.number, record, evidence, ignored)
    if not awaited:
        return removal
    return removal.postponed(Reason.REPLACEMENT_PENDING, f"it is kept until Copyhold reports Ready for {some(sorted(awaited))}")


def _changed_since(withdrawn: int, record: Record, evidence: Evidence, ignored: Reason | None) -> set[str]:
    """The unready targets that have changed in the plan with the number `withdrawn` or later, and may replace this one.

    A target that had already failed and has changed again delays other removals, but not those of roles and bindings.
    """
    has_present_unit = record.unit in evidence.applies.units  # not if it is shared, or spec.scope has changed
    units = (record.unit, SHARED) if has_present_unit else evidence.unfinished.keys()
    awaited = set()
    for unit in units:
        for failed, change in evidence.unfinished.get(unit, ()):
            number = change.since if grants_access(record.key) else change.number  # its first or its last change
            if number >= withdrawn and failed.reason != ignored and may_replace(failed, record):
                awaited.add(str(failed.key))
    return awaited
