"""The rule through which every delete and release passes. docs/concepts/deletion.md shows it as a table.

`decide` proposes how a target is pruned, and `prune_budget` counts the proposals. This rule decides whether that happens now.
"""

from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from math import inf

from apis.intent import Deletion
from apis.kind import Parent
from apis.meta import Key, Manifest
from apis.problems import Invalid, Rejected
from apis.reasons import Reason
from apis.record import SHARED, Change, Record
from policy.kube.cluster_objects import belongs_to_cluster
from policy.kube.contents import grants_access, is_stateless, keeps_claims
from policy.kube.timestamps import format_time, parse_time
from policy.plan.changes import with_change, withdrawal
from policy.plan.decide import PRUNES, Decision, Owner, Verb, decide
from policy.plan.deletion import ORPHANING
from policy.plan.failures import some
from policy.plan.order import Plan
from policy.record_index import RecordIndex

SHORT_WAIT = 30.0
LONG_WAIT = 300.0
"""Seconds for which another parent can delay a deletion, if that time is limited."""


@dataclass(frozen=True, slots=True)
class Claim:
    """Another parent renders a target, may render it, or shares it."""

    parent: str  # its UID
    title: str
    tenant: bool  # it is namespaced
    rendered: bool = True  # False if its templates could not be rendered
    named: bool = True  # it renders the target, or its spec names the target
    permitted: bool = True  # False if it is a tenant's parent that could not create the object


@dataclass(frozen=True, slots=True)
class Facts:
    """The inputs of the rule besides the plan. With the defaults, no removal is delayed."""

    parent: Parent
    records: RecordIndex  # after the applies
    now: datetime
    units: Container[str] = ()  # the selected ones
    has_left: Callable[[Record], bool] = lambda _record: True  # whether its namespace or Tenant is no longer served
    postponed: Callable[[Decision], bool] = lambda _decision: False  # whether it waits for a later wave
    unmatched: Mapping[Key, str] = field(default_factory=dict)  # why a target may belong to a group that changed to Orphan
    claims: Mapping[Key, Sequence[Claim]] = field(default_factory=dict)


def judge(plan: Plan, facts: Facts) -> Plan:
    """The plan with a Skip in place of each removal that must wait. The revocation of a permit never waits."""
    if plan.owner.temporary:
        return plan

    unfinished: dict[str, list[tuple[Key, Change]]] = {}
    for key, record in facts.records.failed.items():
        if record.change is not None and record.change.payload:
            unfinished.setdefault(record.unit, []).append((key, record.change))
    return plan.having(_judge(decision, plan.owner, facts, unfinished) for decision in plan.decisions)


def _judge(decision: Decision, owner: Owner, facts: Facts, unfinished: Mapping[str, list[tuple[Key, Change]]]) -> Decision:
    key = decision.key
    item = decision.item
    record = decision.item.record
    if decision.verb not in PRUNES or record is None:
        return decision
    if item.live is None or item.live.terminating:
        return decision

    cascade_orphan = facts.parent.deleting and ORPHANING in facts.parent.finalizers
    if cascade_orphan and not record.policy.until:
        return replace(decision, verb=Verb.ORPHAN)
    if key in facts.unmatched and decision.verb != Verb.ORPHAN:
        return _postpone(decision, Reason.ORPHAN_UNMATCHED, facts.unmatched[key])
    if facts.postponed(decision):
        return _postpone(decision, Reason.ROLLOUT_PENDING, "the removal waits for its wave")
    if awaited := _awaited_targets(record, facts, unfinished):
        return _postpone(decision, Reason.REPLACEMENT_PENDING, f"it is kept until Copyhold reports Ready for {some(awaited)}")

    claims = facts.claims.get(key, ())
    barred = {claim.parent for claim in claims if not claim.permitted}
    if decision.reason == Reason.HELD_BY_ANOTHER and barred.issuperset(hold.parent for hold in item.held):
        decision = decide(replace(item, held=()), owner)
    return _hand_over(decision, claims, facts) if decision.verb == Verb.REMOVE and claims else decision


def _postpone(decision: Decision, reason: Reason, message: str) -> Decision:
    return Decision(decision.item, Verb.SKIP, reason, message, decision.created)


def _awaited_targets(record: Record, facts: Facts, unfinished: Mapping[str, list[tuple[Key, Change]]]) -> list[str]:
    """The targets that have changed with this removal or after it, and are not Ready.

    A target that had already failed and has changed again delays the removal of other objects, but not of roles and bindings.
    """
    removal = withdrawal(record)
    if removal is None or not unfinished:
        return []
    if removal.confirmed == Reason.REPLACEMENT_PENDING or facts.has_left(record):
        return []

    units = (record.unit, SHARED) if record.unit in facts.units else unfinished  # it is shared, or spec.scope has changed
    access = grants_access(record.key)
    awaited = []
    for unit in units:
        for key, change in unfinished.get(unit, ()):
            number = change.since if access else change.number
            if number >= removal.number:
                awaited.append(str(key))
    return sorted(awaited)


def _hand_over(decision: Decision, claims: Sequence[Claim], facts: Facts) -> Decision:
    change = withdrawal(decision.item.record) or Change()
    offered = change.offered or format_time(facts.now)
    waited = (facts.now - parse_time(offered)).total_seconds()
    heirs = [claim for claim in claims if claim.permitted and waited < _max_delay(claim, facts.parent, decision.key)]
    if not heirs:
        return decision

    first = max(heirs, key=lambda claim: _max_delay(claim, facts.parent, decision.key))
    seconds = _max_delay(first, facts.parent, decision.key)
    limit = "" if seconds == inf else f" for up to {seconds:.0f} s"
    remedy = "check the status" if first.rendered else "correct the rendering"
    message = f"it is kept{limit} until {first.title} takes it over: {remedy} of that parent, or remove the target from it"

    change = change._replace(heirs=tuple(claim.parent for claim in heirs), offered=offered)
    return _postpone(with_change(decision, change), Reason.HANDOVER_PENDING, message)


def needs_poll(decision: Decision, claims: Sequence[Claim], parent: Parent) -> bool:
    """Whether a target is kept for a claim that can end without an event."""
    change = withdrawal(decision.item.record) if decision.reason == Reason.HANDOVER_PENDING else None
    heirs = (claim for claim in claims if change and claim.parent in change.heirs)
    return any(not claim.rendered or _max_delay(claim, parent, decision.key) < inf for claim in heirs)


def _max_delay(claim: Claim, parent: Parent, key: Key) -> float:
    """Seconds for which a claim delays the deletion of a target of this parent."""
    if claim.tenant and not parent.kind.namespaced:
        return SHORT_WAIT
    if grants_access(key) and not claim.rendered:
        return SHORT_WAIT
    return LONG_WAIT if claim.tenant or not claim.named else inf


def may_recreate(decision: Decision, owner: Owner) -> bool:
    """Whether `policy.recreate` can apply: the parent created the object, and no policy, parent or cluster needs it."""
    item = decision.item
    needed = bool(item.held) or belongs_to_cluster(item.key, owner.controller_namespace) or is_orphaning(decision)
    return owner.recreates and item.live is not None and decision.created and not needed


def is_orphaning(decision: Decision) -> bool:
    """Whether the desired or the recorded policy is `deletion: Orphan`."""
    return any(source and source.policy.deletion is Deletion.ORPHAN for source in (decision.item.desired, decision.item.record))


def check_confirmed(decision: Decision, problem: Rejected, live: Manifest | None) -> None:
    """Raise Invalid (RecreateBlocked) if recreating the target can lose data, and no user has confirmed it."""
    change = decision.item.record.change if decision.item.record else None
    harmless = is_stateless(decision.key) or (live is not None and keeps_claims(live))
    confirmed = change and change.confirmed == Reason.RECREATE_BLOCKED
    if not harmless and not confirmed:
        fields = some(sorted(problem.fields))
        raise Invalid(Reason.RECREATE_BLOCKED, f"{fields} cannot be changed, and recreating the object needs a confirmation")
