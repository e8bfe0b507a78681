"""What becomes of the targets of an instance of version 1, or of the legacy group, that is being deleted. Pure.

| target | then |
| --- | --- |
| created, and the instance controls it | left to Kubernetes' garbage collection: nothing is written |
| the same, and another parent holds it | Release: with our fields goes our owner reference, so that it is not collected |
| the same, and the deletion orphans its dependents | Orphan |
| created, and something else controls it, or nothing | Orphan: so do cluster-scoped objects stay, which belong to the Template |
| adopted | Release, by the ordinary table |
| going already | as if collected |
"""

from dataclasses import replace

from apis.kind import Parent
from apis.reasons import Reason
from policy.plan.decide import Decision, Verb

ORPHANING = "orphan"
"""The finalizer of an object whose deletion shall leave its dependents (`--cascade=orphan`)."""


def leave(decision: Decision, parent: Parent) -> Decision | None:
    """What is done about one target, when the ordinary table says `decision`; None: garbage collection sees to it."""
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
    return decision if decision.verb == Verb.RELEASE else None
