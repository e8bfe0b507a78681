"""Decides what happens to the targets of a v1 or legacy instance that is being deleted.

| Target | Action |
| --- | --- |
| created, and either controlled by the instance or already terminating | none: garbage collection deletes it |
| created and controlled, but another parent also manages it | Release, which drops the owner reference, so it is kept |
| rendered by another parent | Skip HandoverPending, until that parent has taken it over |
| created and controlled, but it is kept, or the deletion orphans dependents | Orphan |
| created, with another controller or none | Orphan; this keeps cluster-scoped objects, which belong to the Template |
| adopted | as for any parent: Release, or Orphan if the deletion orphans dependents |
"""

from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.plan.deletion import ORPHANING


def leave(decision: Decision, parent: Parent) -> Decision | None:
    """Adapt the planner's `decision` for one target of a deleted instance. None leaves the target to garbage collection."""
    live, record = decision.item.live, decision.item.record
    if live is None:
        return decision
    if decision.verb == Verb.SKIP:
        going = decision.reason == Reason.TERMINATING and record is not None and record.created
        return None if going else decision
    if not decision.created:
        return decision
    if live.controller != parent.uid or ORPHANING in parent.finalizers:
        return replace(decision, verb=Verb.ORPHAN, reason=Reason.NOT_WANTED)
    return decision if decision.verb != Verb.REMOVE else None


def has_same_parents(planned: Item, present: Item) -> bool:
    """Whether a target is deleted, or certainly has the parents with which it was planned."""
    if planned.live is None or present.live is None:
        return present.known
    return present.live.holdings == planned.live.holdings
