"""Reads and sets status conditions as the control plane controllers do."""

from collections.abc import Sequence

from copyhold.apis.meta import Manifest


def with_condition(
    conditions: Sequence[Manifest], now: str, kind: str, status: bool, reason: str, message: str
) -> list[Manifest]:
    """Return the conditions with one added or replaced. Its lastTransitionTime changes only if its status does."""
    told = "True" if status else "False"
    known = next((each for each in conditions if each["type"] == kind), None)
    since = known["lastTransitionTime"] if known is not None and known["status"] == told else now
    new = {"type": kind, "status": told, "lastTransitionTime": since, "reason": reason, "message": message}
    if known is None:
        return [*conditions, new]
    return [new if each is known else each for each in conditions]


def holds(conditions: Sequence[Manifest], kind: str) -> bool:
    """Return True if the condition exists and has the status True."""
    return any(each["type"] == kind and each["status"] == "True" for each in conditions)
