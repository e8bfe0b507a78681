"""The gates at which a removal waits for another parent that renders the target.

A user moves a PersistentVolumeClaim from one parent to another. The first parent must not delete it before the second has taken
it over. Each other parent that may want the target has a `Claim`, and `_max_delay` says how long that claim delays the removal.
`claim.named` means that the other parent certainly wants the target, and `claim.tenant` that it is local.
`claim.permitted` is False if a dry run shows that a local parent could not create the object, and None while the dry run has no
answer. In this file, a *removal* is the decision to prune, and a gate returns it unchanged to let it pass.
"""

from dataclasses import replace
from math import inf

from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.policy.kube.contents import grants_access, has_data, has_values
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.plan.changes import with_change, withdrawal
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.prune.confirmations import is_confirmed
from copyhold.policy.prune.evidence import Claim, Evidence
from copyhold.policy.prune.orphans import left_behind, unconfirmed, without_waiting

SHORT_WAIT = 30.0
LONG_WAIT = 300.0
"""Seconds for which another parent can delay a deletion, if that time is limited."""


def ignore_unpermitted(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """Decide again without the other parents of an object, if all are tenants' parents that could not create it."""
    if removal.verb != Verb.RELEASE or removal.reason != Reason.HELD_BY_ANOTHER:
        return removal
    unpermitted = {claim.parent for claim in evidence.claims[record.key] if not claim.permitted}
    if unpermitted.issuperset(hold.parent for hold in removal.item.managed_by):
        ignored = tuple(replace(peer, exists=False) for peer in removal.item.peers)
        return decide(replace(removal.item, peers=ignored), evidence.owner)
    return removal


def await_next_parent(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """A target is kept for the parents that claim it, for as long as `_max_delay` allows."""
    claims = [claim for claim in evidence.claims[record.key] if claim.permitted is not False]
    if not claims or removal.verb == Verb.ORPHAN:
        return removal
    if not evidence.parent.is_local and any(claim.named and not claim.tenant for claim in claims):
        claims = [claim for claim in claims if not claim.tenant]  # a tenant must not intercept a move within the platform

    # The wait counts from the first time that the removal has found a claim.
    change = withdrawal(record) or PendingChange()
    change = change._replace(transfer_since=change.transfer_since or format_time(evidence.now))
    waited = (evidence.now - parse_time(change.transfer_since)).total_seconds()
    if awaited := [claim for claim in claims if waited < _max_delay(claim, record, evidence)]:
        if waited >= LONG_WAIT and all(claim.by_failed_item for claim in awaited):
            return _leave_to_user(removal, record, evidence, awaited[0])
        return _keep_for_transfer(removal, record, evidence, change, awaited)

    # The time is over. If the namespace's deletion has cut it short, a target that another parent wants is orphaned instead.
    is_wanted = removal.verb == Verb.REMOVE and any(claim.named for claim in claims)
    return without_waiting(removal) if evidence.blocks_namespace and is_wanted else removal


def _leave_to_user(removal: Decision, record: Record, evidence: Evidence, claim: Claim) -> Decision:
    """Replace the wait for a failed item by a confirmation.

    That item may belong to another team, which must not be able to block this parent forever.
    """
    why = f"a failed item of {claim.title} may render it"
    if not evidence.parent.traits.has_groups:  # an instance has no confirmations
        return left_behind(removal, why)
    if is_confirmed(record, Reason.CONFIRMATION_PENDING):
        return removal
    return unconfirmed(removal, evidence) if evidence.leaves_data else removal.postponed(Reason.CONFIRMATION_PENDING, why)


def _keep_for_transfer(
    removal: Decision, record: Record, evidence: Evidence, change: PendingChange, awaited: list[Claim]
) -> Decision:
    """Postpone the removal, and record which parents may take the target over."""
    longest = max(awaited, key=lambda claim: _max_delay(claim, record, evidence))
    seconds = _max_delay(longest, record, evidence)
    if longest.permitted is None and seconds == inf:
        change = change._replace(transfer_since="")  # the other parent's time begins after the outage
    change = change._replace(next_parents=tuple(claim.parent for claim in awaited if claim.permitted))

    message = _handover_message(longest, seconds)
    if seconds < inf and removal.verb == Verb.REMOVE and has_data(record) and not evidence.blocks_namespace:
        message += "; after that time, it may be deleted with its data"
    elif seconds == inf and has_data(record) and removal.created:
        message += ", which can delete its data"
    return with_change(removal, change).postponed(Reason.HANDOVER_PENDING, message)


def needs_poll(decision: Decision, evidence: Evidence) -> bool:
    """Whether a target is kept for a claim that can end without an event."""
    record = decision.item.record
    change = withdrawal(record)
    if decision.reason not in (Reason.HANDOVER_PENDING, Reason.CONFIRMATION_PENDING) or record is None or change is None:
        return False
    claims = evidence.claims[record.key]
    if any(claim.permitted is None for claim in claims):
        return True
    awaited = (claim for claim in claims if claim.parent in change.next_parents)
    return any(not claim.rendered or _max_delay(claim, record, evidence) < inf for claim in awaited)


def _handover_message(claim: Claim, seconds: float) -> str:
    kept = "it is kept" if seconds == inf else f"it is kept for up to {seconds:.0f} s"
    if claim.permitted is None:
        remedy = "check the admission webhooks for this kind, or remove the target from that parent"
        return f"{kept} until a dry run shows whether {claim.title} may take it over: {remedy}"
    remedy = "check the status" if claim.rendered else "correct the rendering"
    return f"{kept} until {claim.title} takes it over: {remedy} of that parent, or remove the target from it"


def _max_delay(claim: Claim, record: Record, evidence: Evidence) -> float:
    """Seconds for which a claim delays the deletion of a target of this parent. The first rule that fits decides.

    The wait is short if it may prolong access, or if it lets a tenant block the platform. It has no limit in three cases: a dry
    run has no answer and data or shared configuration is at stake, the other parent certainly wants data, or a parent of the
    platform certainly wants the target.
    """
    key = record.key
    is_unchecked = claim.permitted is None
    if is_unchecked and key in evidence.people:
        return 0.0  # each further dry run could take as long as a webhook's timeout
    if evidence.blocks_namespace or _may_prolong_access(claim, record, evidence):
        return SHORT_WAIT
    if is_unchecked and (has_data(record) or (claim.shares and not grants_access(key))):
        return inf  # an outage must not delete data, or configuration that another parent still uses
    if claim.tenant and not evidence.parent.kind.namespaced:
        return SHORT_WAIT  # a tenant must not block the platform
    if _may_be_data(record, evidence):
        return inf if claim.named else LONG_WAIT
    return inf if claim.named and not claim.tenant else SHORT_WAIT


def _may_prolong_access(claim: Claim, record: Record, evidence: Evidence) -> bool:
    """Whether a wait may keep access that no parent wants. An instance does not read the subjects of its bindings."""
    is_instance = not evidence.parent.traits.has_groups
    return record.key in evidence.people or (grants_access(record.key) and (is_instance or not claim.rendered))


def _may_be_data(record: Record, evidence: Evidence) -> bool:
    """Whether a target may contain data. An instance does not record which of its values are generated, so all count."""
    is_instance = not evidence.parent.traits.has_groups
    return has_data(record) or (is_instance and has_values(record.key))
