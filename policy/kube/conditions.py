"""Builds status conditions for all Copyhold kinds."""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem

LONGEST = 4096
"""The maximum number of characters in the message of a condition."""


def condition(
    before: Mapping[str, Any] | None, type_: str, status: str, reason: str, message: str, *, generation: int, now: str
) -> Manifest:
    """Build a condition. It keeps the transition time of `before` if the status is the same."""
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
    """Truncate a message to `longest` characters, with an ellipsis."""
    return message if len(message) <= longest else message[: longest - 4] + " ..."


def ready_of(status: Manifest) -> Manifest:
    """The Ready condition, or an empty dict if the status has none."""
    return next((each for each in status.get("conditions") or () if each.get("type") == "Ready"), {})
