"""The gates that decide whether a target is orphaned, and how. An orphan stays in the cluster without its parent.

The second half of the file has the waits that all gates use. Two parents must not wait: a deleted one does not wait for a user
(`evidence.leaves_data`), and one whose namespace is being deleted does not wait without a limit (`evidence.blocks_namespace`).
They orphan the target instead, but still remove a role or a binding.

The helpers for those waits:
- `await_user` is for a wait that only a user can end. For a deleted parent, it calls `unconfirmed` instead.
- `wait_or_orphan` is for any wait without a limit. If the parent's namespace is being deleted, it calls `without_waiting`.
"""

from dataclasses import replace

from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import grants_access, has_data
from copyhold.policy.plan.changes import with_record
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.deletion import orphans_all
from copyhold.policy.plan.ownership.precedence import release_if_locked
from copyhold.policy.prune.confirmations import confirm_command
from copyhold.policy.prune.evidence import Evidence


def follow_cascade(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """`--cascade=orphan` keeps every target, except one that must end at its `policy.until`."""
    return replace(removal, verb=Verb.ORPHAN) if orphans_all(evidence.parent) and not record.policy.until else removal


def await_match(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """A target waits while it is unclear whether its group has changed to Orphan."""
    why = evidence.inventory.unmatched.get(record.key)
    if why is None or removal.verb == Verb.ORPHAN:
        return removal
    return await_user(removal, evidence, Reason.ORPHAN_UNMATCHED, why)


def yield_to_platform(removal: Decision, _record: Record, _evidence: Evidence) -> Decision:
    """A local parent orphans no field in an object that the platform protects."""
    return release_if_locked(removal)


def label(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """An object that stays gets a label if a parent could delete it later, because no record will protect it then."""
    if removal.verb == Verb.REMOVE or removal.keeps_origin:
        return removal
    # Another parent counts as a creator of the data, so it could delete it.
    is_shared_data = has_data(record) and any(hold.mark == "created" for hold in removal.item.managed_by)
    if removal.verb == Verb.ORPHAN:
        needs_label = is_shared_data or evidence.in_deletable_container[record.key]
    else:
        needs_label = is_shared_data and bool(evidence.settings.why_needs_confirmation(record, evidence.now))
    return replace(removal, labels_orphan=True) if needs_label else removal


def await_user(removal: Decision, evidence: Evidence, reason: Reason, message: str) -> Decision:
    """A wait that only a user can end, unless the parent leaves its data behind."""
    return unconfirmed(removal, evidence) if evidence.leaves_data else wait_or_orphan(removal, evidence, reason, message)


def unconfirmed(removal: Decision, evidence: Evidence) -> Decision:
    """What replaces the wait of a deleted parent for a user: access ends, and any other object stays for the next parent."""
    if grants_access(removal.key):
        return removal
    if removal.verb != Verb.REMOVE:
        return left_behind(removal, "its deletion policy is not certain")
    remedy = f"a parent of this name takes it back; to delete it, run `{confirm_command(evidence.parent)}`"
    message = f"it stays, unlocked, because its deletion is not confirmed: {remedy}"
    return replace(removal, verb=Verb.ORPHAN, reason=Reason.TARGETS_LEFT_BEHIND, message=message, keeps_origin=True)


def wait_or_orphan(removal: Decision, evidence: Evidence, reason: Reason, message: str) -> Decision:
    """A wait without a limit, unless it would block the deletion of the parent's namespace."""
    return without_waiting(removal) if evidence.blocks_namespace else removal.postponed(reason, message)


def without_waiting(decision: Decision) -> Decision:
    """What replaces a wait that would block the deletion of the parent's namespace: data stays, and access ends."""
    if grants_access(decision.key):
        return decision
    return left_behind(decision, "the parent's namespace is being deleted")


def left_behind(decision: Decision, why: str) -> Decision:
    """Orphan a target in spite of its policy. An Event reports the message."""
    message = f"it is orphaned, because {why}: delete it if you do not need it"
    if decision.item.record is not None:  # only a target with that policy loses the owner reference of a v1 instance
        decision = with_record(decision, decision.item.record.orphaning())
    return replace(decision, verb=Verb.ORPHAN, reason=Reason.TARGETS_LEFT_BEHIND, message=message)
