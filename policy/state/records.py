"""Computes a target's inventory record before a write, after a failed write, and after a decision that wrote nothing.

- Before the first write: `pending_record`, so that a crash cannot leak the object.
- After a successful apply: `applied_record`.
- After a failure, or without a write: `settle`, which has one branch for each reason of the decision.

`ok` is whether the target counts as Ready. A record has a `uid` only while the object is known to be the parent's.

An *exception* is a permit that overrides some fields of a target for a time. To *join* is to become a further creator of an
object that a related parent has created.
"""

from dataclasses import replace
from datetime import datetime
from operator import attrgetter

from copyhold.apis.advice import plain_text, remedy_of
from copyhold.apis.intent import Creation
from copyhold.apis.problems import Conflict, Forbidden, Gone, Invalid, Problem, Stale
from copyhold.apis.reasons import KEPT, Reason
from copyhold.apis.record import MESSAGE_LIMIT, SHARED, Record
from copyhold.apis.rotation import NO_STAMP
from copyhold.policy.cel.conditions import uses_now
from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.plan.comparison import OLD_KEYS, keeps_keys, yielding_fields
from copyhold.policy.plan.conflicts import TRIED, conflict_basis
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.ownership.precedence import sharing_note
from copyhold.policy.plan.ownership.provenance import is_managed
from copyhold.policy.plan.ownership.takeovers import takeover_note, was_taken
from copyhold.policy.plan.peers import Proof
from copyhold.policy.plan.subjects import recorded_people
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.failure_messages import failure_message
from copyhold.policy.wording.lists import some

DELETED_NAMESPACE = "if the namespace has been deleted, the caller needs get on namespaces to see that"

_RENDERING = (
    "unit",
    "tenant",
    "group_id",
    "item",
    "item_digest",
    "sharers",
    "scope",
    "basis",
    "generated",
    "templated",
    "selected",
)
"""The fields that a record takes from each rendering, even without an apply."""

# These read the fields of a record or a `Desired` as one tuple, which is fast to compare.
_RENDERED = attrgetter(*_RENDERING)
_SETTLED = attrgetter(*_RENDERING, "policy", "ok", "reason", "message", "seen", "pending", "note")


def first_record(desired: Desired, *, account: str = "", pending: bool = False, reason: Reason = Reason.WAITING) -> Record:
    """Return the initial record of a target."""
    return Record(
        ref=desired.ref,
        resource=desired.resource,
        cluster_scoped=desired.cluster_scoped,
        unit=desired.unit,
        tenant=desired.tenant,
        group_id=desired.group_id,
        item=desired.item,
        item_digest=desired.item_digest,
        sharers=desired.sharers,
        scope=desired.scope,
        basis=desired.basis,
        generated=desired.generated,
        templated=desired.templated,
        selected=desired.selected,
        policy=desired.policy.kept,
        original=desired.policy.creation is Creation.TAKE_OVER,  # the annotation TAKEN_FROM shows a later takeover
        account=account,
        pending=pending,
        reason=reason,
    )


def with_current_producer(record: Record, desired: Desired) -> Record:
    """The record of a target that is rendered, but not applied. Without this update, its former item would prune it."""
    has_items_or_sharers = record.item or desired.item or record.sharers or desired.sharers
    if not has_items_or_sharers:
        return replace(record, group_id=desired.group_id)

    gets_own_unit = record.unit in ("", SHARED) and desired.unit != SHARED
    tenant = desired.tenant if gets_own_unit else record.tenant
    moved = replace(record, scope=desired.scope, unit=desired.unit, tenant=tenant)
    return replace(moved, group_id=desired.group_id, item=desired.item, sharers=desired.sharers)


def pending_record(decision: Decision, owner: Owner) -> Record | None:
    """Return the pending record to store before a target is first written, or None if the inventory already has the target.

    An earlier failure stays reported until the next attempt completes, unless it was about an object that has changed (`seen`).
    """
    desired = decision.item.desired
    record = decision.item.record
    if desired is None or decision.verb not in (Verb.CREATE, Verb.ADOPT, Verb.APPLY):
        return None
    if decision.keeps_content and (live := decision.item.live):  # a pending record would mean an interrupted apply
        first = first_record(desired, account=owner.account, reason=Reason.PROGRESSING)
        return replace(first, uid=live.uid, created=decision.created)
    if record is None:
        return first_record(desired, account=owner.account, pending=True, reason=Reason.PROGRESSING)
    if record.uid or record.pending:
        return None
    if not record.ok and record.seen is None:
        return replace(record, account=owner.account, pending=True)
    return replace(record, account=owner.account, pending=True, reason=Reason.PROGRESSING, message="")


def settle(decision: Decision, owner: Owner, problem: Problem | None = None) -> Record | None:
    """Return the record after a failed write or a decision without a write. None drops the record.

    The record keeps the policy of the last success (initially the desired one), so that a failed change cannot affect pruning.
    """
    if problem is not None:
        return _after_failure(decision, owner, problem)
    if decision.item.desired is None:
        return _settle_unwanted(decision, owner)
    return _settle_desired(decision, decision.item.desired, owner)


def applied_record(decision: Decision, owner: Owner, live: Live, now: datetime) -> Record:
    """Return the record after a successful apply. `live` is the object in the response."""
    desired = decision.item.desired
    mine = live.held_by(owner.manager)
    assert desired is not None  # noqa: S101 - only desired targets are applied
    record = Record(  # faster than `replace`, and this runs for each target
        ref=desired.ref,
        resource=desired.resource,
        cluster_scoped=desired.cluster_scoped,
        unit=desired.unit,
        tenant=desired.tenant,
        group_id=desired.group_id,
        item=desired.item,
        item_digest=desired.item_digest,
        sharers=desired.sharers,
        scope=desired.scope,
        basis=desired.basis,
        generated=desired.generated,
        templated=desired.templated,
        selected=desired.selected,
        policy=desired.policy.kept,
        account=owner.account,
        uid=live.uid,
        created=decision.created,
        people=recorded_people(desired, owner),
        payload=desired.digest,
        baseline=decision.item.record.baseline if decision.item.record else "",
        fields=mine.fields if mine else "",
        last_apply=format_time(now),
        generation=live.generation,
        original=_is_original(decision, desired, live),
        note=_note(decision, owner, live),
        stamp=str(desired.rotation.stamp) if desired.rotation and desired.rotation.stamp != NO_STAMP else "",
        ok=True,
        reason=Reason.SUCCEEDED,
    )

    # The apply may have left fields as they were, which the reason then reports.
    if mine is not None and keeps_keys(mine, desired):
        record = replace(record, reason=Reason.KEPT_SINCE_UPGRADE, message=OLD_KEYS)
    if mine is not None and decision.left_out is Reason.OVERRIDDEN:
        return _with_override_message(replace(record, fields=yielding_fields(decision.item, live, mine)), decision.item)
    if decision.left_out:
        return replace(record, reason=decision.left_out, message=_cut(decision.message))
    return record


def _with_override_message(record: Record, item: Item) -> Record:
    message = f"overridden by {some(sorted(override.title for override in item.overrides))}"
    return replace(record, reason=Reason.OVERRIDDEN, message=_cut(message))


def _is_original(decision: Decision, desired: Desired, live: Live | None) -> bool:
    """Whether a target with `creation: TakeOver` had no object to take over."""
    if desired.policy.creation is not Creation.TAKE_OVER or live is None or live.taken_from:
        return False
    record = decision.item.record
    is_new_object = decision.verb == Verb.CREATE or record is None or record.uid != live.uid
    return is_new_object or not was_taken(decision.item)


def _note(decision: Decision, owner: Owner, live: Live | None) -> str:
    """The note about the fields that the target shares with a local parent, or that a takeover has left with other clients."""
    if decision.item.lower and (note := sharing_note(decision.item, live, owner)):
        return _cut(note)
    may_have_taken = decision.created and owner.traits.has_groups and not decision.item.higher
    return takeover_note(decision.item, live) if may_have_taken else ""


def joined_record(decision: Decision, owner: Owner, problem: Conflict, live: Live) -> Record:
    """Return the record of a target that a related parent created, if its fields conflict. This parent owns only its labels."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are joined
    record = _failed_record(replace(decision, item=replace(decision.item, live=live)), desired, owner, problem)
    mine = live.held_by(owner.manager)
    fields = mine.fields if mine else ""
    joined = replace(record, account=owner.account, uid=live.uid, created=decision.created, pending=False)
    return replace(joined, fields=fields, payload="")  # the platform may have taken what this parent had applied before


def _settle_unwanted(decision: Decision, owner: Owner) -> Record | None:
    """The record of a target that is no longer rendered, and was not removed by this decision. None if it is absent."""
    record = decision.item.record
    if decision.reason in (Reason.ABSENT, Reason.REPLACED) or record is None:
        return None
    if decision.reason == Reason.UNRESOLVED:
        return _settle_unresolved(record, decision.item.condition, owner)

    is_being_deleted = decision.reason in (Reason.TERMINATING, Reason.DELETING)
    if is_being_deleted and (owner.blocks_namespace or decision.key in owner.blocks):
        return None  # otherwise the parent would delay the deletion of its namespace, or of that very target
    waits_for_wave = decision.reason == Reason.ROLLOUT_PENDING and (record.ok or record.reason == Reason.PRUNE_BLOCKED)
    ok = is_being_deleted or waits_for_wave or decision.reason in KEPT
    return replace(failed(record, decision.reason, decision.message), ok=ok)


def _settle_unresolved(record: Record, read_problem: bool | Problem, owner: Owner) -> Record | None:
    """The record of an unwanted target that cannot be pruned yet.

    A library and a permit report a failed read in the record, because no other signal shows that their pruning waits.
    """
    if _never_created(record, read_problem):
        return None
    is_library = not owner.traits.in_controller
    if not isinstance(read_problem, Problem) or not (is_library or owner.temporary):
        return record

    may_lack_namespace = is_library and isinstance(read_problem, Forbidden) and record.ref.namespace
    message = f"{read_problem}; {DELETED_NAMESPACE}" if may_lack_namespace else str(read_problem)
    return replace(record, ok=False, reason=read_problem.reason, message=_cut(message))


def _never_created(record: Record, read_problem: bool | Problem) -> bool:
    """Whether an unwanted target that cannot be looked up is known not to exist, so that its record can be dropped.

    A write with an unknown result may have created it, unless no request can even address its name or namespace.
    """
    if record.uid:
        return False
    if not record.resource or isinstance(read_problem, Invalid):
        return True
    return isinstance(read_problem, Problem) and not record.pending


def _settle_desired(decision: Decision, desired: Desired, owner: Owner) -> Record | None:
    """The record of a rendered target that was not written."""
    item = decision.item
    live = decision.item.live
    record = item.record or first_record(desired)
    policy = desired.policy.kept
    rendered = _RENDERED(desired)
    note = _note(decision, owner, live)
    # The values of `_SETTLED` in a record that has succeeded, and has nothing else to report.
    settled = (*rendered, policy, True, Reason.SUCCEEDED, "", None, False, note)
    if decision.reason == Reason.UNCHANGED and _SETTLED(record) == settled and not item.overrides:
        return record  # the usual case in a resync: a copy would cost time, and memory beside the stored record

    current = replace(record, **dict(zip(_RENDERING, rendered, strict=True)), note=note, delayed=False)
    if record.policy.creation is not policy.creation and decision.reason in (Reason.UNCHANGED, Reason.CONDITION_NOT_MET):
        current = replace(current, original=_is_original(decision, desired, live))

    match decision.reason:
        case Reason.UNCHANGED if owner.temporary and record.reason in (Reason.SUPERSEDED, Reason.CONTESTED):
            return current
        case Reason.UNCHANGED:
            unchanged = replace(current, policy=policy, ok=True, reason=Reason.SUCCEEDED, message="", seen=None, pending=False)
            return _with_override_message(unchanged, item) if record.has_yielded else unchanged
        case Reason.CLEANED_UP:
            return replace(current, policy=policy, pending=False, ok=True, reason=decision.reason, message=decision.message)
        case Reason.KEPT_SINCE_UPGRADE:
            return replace(current, pending=False, ok=True, reason=decision.reason, message=decision.message)
        case Reason.RESTORED if live is not None:
            # Without a payload, the manifest is applied as soon as the instance starts to sync.
            payload = "" if desired.write_options.once else desired.digest
            return replace(current, uid=live.uid, payload=payload, pending=False, ok=True, reason=decision.reason, message="")
        case Reason.CONDITION_NOT_MET:
            return _after_unmet_condition(decision, desired, current, owner)
        case Reason.TERMINATING if item.namespace_terminating:
            if not record.uid:
                return None  # it was never created, so there is nothing to prune
            return replace(current, ok=True, reason=decision.reason, message="")
        case Reason.FOREIGN | Reason.PROTECTED | Reason.TAKEN_OVER | Reason.FIELD_TAKEN | Reason.CONTROLLER_TAKEN:
            return _after_conflict(decision, desired, current, owner)
        case _:
            return failed(current, decision.reason, decision.message)


def _after_unmet_condition(decision: Decision, desired: Desired, record: Record, owner: Owner) -> Record:
    """The record of a target that is not applied, because its `policy.condition` is false."""
    live = decision.item.live
    if not owner.traits.in_controller and _has_applied(record, desired, live):
        # After `object == null` has created the object, the next call writes no status.
        return replace(record, policy=desired.policy.kept)

    mine = live.held_by(owner.manager) if live is not None else None
    has_lost_object = bool(record.uid) and mine is None
    policy = record.policy if has_lost_object else desired.policy.kept
    if live is not None and record.uid != live.uid:
        if mine is None:
            record = replace(record, created=False)
        else:  # This parent wrote the object, but the response was lost. Complete the record from managedFields.
            record = replace(record, uid=live.uid, fields=mine.fields, created=decision.created)

    pending = record.pending and live is None
    skipped = replace(
        record, policy=policy, pending=pending, seen=None, ok=True, reason=decision.reason, message=decision.message
    )
    return replace(skipped, delayed=True) if _is_delayed(desired, record, live, owner) else skipped


def _is_delayed(desired: Desired, record: Record, live: Live | None, owner: Owner) -> bool:
    """Whether a target is missing or outdated, and waits for a `policy.condition` that reads the time.

    A manifest with a generated value differs in each rendering, so that difference does not make the target outdated.
    """
    has_changed = record.payload not in ("", desired.digest) and not desired.write_options.varies
    return owner.traits.is_resource and (live is None or has_changed) and uses_now(desired.policy.condition or "")


def _after_conflict(decision: Decision, desired: Desired, record: Record, owner: Owner) -> Record:
    """The record with a conflict. It forgets an object that is not the parent's, so that pruning leaves that object alone."""
    live = decision.item.live
    is_evicted = bool(decision.item.proving(Proof.EVICTED))
    is_locked_out = decision.reason == Reason.PROTECTED and (is_evicted or not is_managed(decision.item, owner))
    if is_locked_out or decision.reason in (Reason.FOREIGN, Reason.TAKEN_OVER):
        record = replace(record, uid="", created=False, pending=False)

    basis = conflict_basis(desired, live, decision.item.transfer_from) if live is not None else None
    return replace(failed(record, decision.reason, decision.message), seen=basis)


def _has_applied(record: Record, desired: Desired, live: Live | None) -> bool:
    """Whether the last write has applied the same payload to the live object. A false condition then delays no change."""
    return live is not None and (record.reason, record.uid, record.payload) == (Reason.SUCCEEDED, live.uid, desired.digest)


def _after_failure(decision: Decision, owner: Owner, problem: Problem) -> Record | None:
    """The record after a failed write. A write into a terminating namespace is usually no failure."""
    desired = decision.item.desired
    if desired is None:
        record = decision.item.record
        return None if record is None else failed(record, problem.reason, problem.advice)
    record = decision.item.record or first_record(desired)
    if isinstance(problem, Forbidden) and problem.namespace_terminating and not owner.may_freeze:
        return replace(record, ok=True, reason=Reason.TERMINATING, message="") if record.uid else None
    return _failed_record(decision, desired, owner, problem)


def _failed_record(decision: Decision, desired: Desired, owner: Owner, problem: Problem) -> Record:
    """The record of a rendered target whose write has failed. It is pending if that write may have created the object."""
    record = decision.item.record or first_record(desired)
    live = decision.item.live
    conflict = None
    if problem.reason in TRIED and live is not None:
        conflict = conflict_basis(desired, live, decision.item.transfer_from)

    message = failure_message(problem, decision.item, desired, owner)
    return replace(
        failed(with_current_producer(record, desired), _failure_reason(problem), message),
        account=record.account or owner.account,
        pending=record.pending or (_adds_object(decision, owner) and _may_have_landed(problem)),
        seen=conflict,
        note=record.note if live is not None else "",
    )


def _failure_reason(problem: Problem) -> Reason:
    if isinstance(problem, Gone) and problem.what == "namespace":
        return Reason.NAMESPACE_MISSING
    is_refused = not isinstance(problem, Stale) or isinstance(problem, Conflict)
    return problem.reason if is_refused else Reason.STALE


def _adds_object(decision: Decision, owner: Owner) -> bool:
    """Whether this write would create or adopt an object that is not in the inventory. A Create always makes a new UID."""
    return decision.verb == Verb.CREATE or (not decision.keeps_content and pending_record(decision, owner) is not None)


def _may_have_landed(problem: Problem) -> bool:
    return bool(getattr(problem, "maybe_done", False))


def failed(record: Record, reason: Reason, message: str) -> Record:
    """The record with this failure. It keeps the remedy of the message apart."""
    return replace(record, ok=False, reason=reason, message=_cut(message), remedy=remedy_of(message) or record.remedy)


def _cut(message: str) -> str:
    return cut(plain_text(message), MESSAGE_LIMIT)
