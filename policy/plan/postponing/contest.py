"""Recognises the writes that undo the work of another client. Too many of them make a target Contested.

For example, another controller resets a field each time that Copyhold has repaired it. `policy/write/backoff.py` computes how
long the next repair waits.
"""

from dataclasses import replace

from copyhold.apis.reasons import Reason
from copyhold.policy.kube.jobs import JOB
from copyhold.policy.plan.decision import Decision, Verb

_FIRST_APPLIES = frozenset({Verb.CREATE, Verb.ADOPT})


def is_repair(decision: Decision) -> bool:
    """Whether a write repairs another client's change or deletion of a wanted target."""
    record = decision.item.record
    if decision.verb in _FIRST_APPLIES:
        return record is not None and bool(record.uid)  # the parent has had this target before
    if decision.reason == Reason.DRIFTED:
        return True
    # A wanted target is removed only if another client has deleted it and Copyhold's finalizer is left. That drops its record.
    return decision.verb == Verb.REMOVE and decision.item.desired is not None


def postpone_repair(decision: Decision) -> Decision | None:
    """The decision that postpones a repair, or None if the decision must not wait."""
    if decision.reason == Reason.DRIFTED:
        message = f"another client keeps changing {decision.key}, so Copyhold delays its repairs: see its managedFields"
    elif decision.verb in _FIRST_APPLIES:
        message = (
            f"another client keeps deleting {decision.key}, so Copyhold waits before it applies it again: "
            "find that client in the audit log, or remove the target from the spec"
        )
        if decision.key[:2] == JOB:
            message += "; if a webhook adds ttlSecondsAfterFinished, set that field in the manifest too"
    else:
        return None
    return replace(decision, verb=Verb.SKIP, reason=Reason.CONTESTED, message=message)
