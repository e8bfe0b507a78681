"""Builds status conditions for all Copyhold kinds."""

from collections.abc import Mapping
from typing import Any

from apis.meta import Manifest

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


def cut(message: str, longest: int) -> str:
    """A message that ends in time, and shows that it was cut."""
    return message if len(message) <= longest else message[: longest - 4] + " ..."
