"""A user's request for a phase transition, and the errors for a transition that is not allowed."""

from dataclasses import dataclass
from datetime import datetime

from apis.copyhold.permitstatus import Phase
from apis.meta import Manifest
from policy.permits.errors import Refused
from policy.permits.status_patch import StatusPatch


@dataclass(frozen=True, slots=True)
class UserRequest:
    """Who asks for what, when, and how the permit stands: `permit` and its `status` as they are stored.

    `present` is the spec of the permit's template, or None if there is none.
    """

    permit: Manifest
    status: Manifest
    phase: Phase | None
    wish: StatusPatch
    actor: Manifest
    now: datetime
    present: Manifest | None = None


def illegal(what: str) -> Refused:
    """The phase that is asked for does not follow the present one."""
    return Refused(422, f"invalid ResourcePermit transition: {what}")


def unsupported(ask: UserRequest) -> Refused:
    """Nobody may ask for this phase now."""
    return Refused(
        422,
        f"transitioning ResourcePermit from {ask.phase or 'Initializing'} to {ask.wish.phase} is not supported: "
        "status.phase may become Approved or Denied in a review, Retrying after a failure, and Expired",
    )
