"""Builds status conditions for all Copyhold kinds."""

from collections.abc import Mapping
from typing import Any

from apis.meta import Manifest
from apis.problems import Invalid, Problem

LONGEST = 4096
"""Characters that the message of a condition may have."""


def condition(
    before: Mapping[str, Any] | None, type_: str, status: str, reason: str, message: str, *, generation: int, now: str
) -> Manifest:
    """A condition; its time is that of the one `before` for as long as the status is the same."""
    same = before is not None and before.get("status") == status
    return {
        "type": type_,
        "status": status,
        "reason": str(reason),
        "message": cut(message, LONGEST),
        "observedGeneration": generation,
        "lastTransitionTime": before["lastTransitionTime"] if same and before is not None else now,
    }


def not_ready(status: Manifest, reason: str, message: str, *, generation: int, now: str) -> Manifest:
    """The field `conditions` of a status, with Ready=False and the other conditions unchanged."""
    known = {each["type"]: each for each in status.get("conditions") or ()}
    ready = condition(known.get("Ready"), "Ready", "False", reason, message, generation=generation, now=now)
    return {"conditions": list((known | {"Ready": ready}).values())}


def unsaved(problem: Problem) -> str:
    """The message for a status that the API server did not accept."""
    smaller = "; if the object is too large, split its spec or create it with `kubectl apply --server-side`"
    return f"Copyhold cannot write the status, and retries: {problem}{smaller if isinstance(problem, Invalid) else ''}"


def cut(message: str, longest: int) -> str:
    """A message that ends in time, and shows that it was cut."""
    return message if len(message) <= longest else message[: longest - 4] + " ..."


def ready_of(status: Manifest) -> Manifest:
    """The Ready condition, or an empty dict if the status has none."""
    return next((each for each in status.get("conditions") or () if each.get("type") == "Ready"), {})
