"""A user's request for a phase transition, and the errors for a transition that is not allowed."""

from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.status_patch import StatusPatch


@value_class
class UserRequest:
    """A user's request for a transition. `permit` and `status` are the stored versions.

    `present` is the current spec of the permit's template, or None if there is none.
    """

    permit: Manifest
    status: Manifest
    phase: Phase | None
    wish: StatusPatch
    actor: Manifest
    now: datetime
    present: Manifest | None = None


def illegal(what: str) -> Refused:
    """The error for a requested phase that cannot follow the current one."""
    return Refused(422, f"invalid ResourcePermit transition: {what}")


def unsupported(ask: UserRequest) -> Refused:
    """The error for a phase that no user may request now."""
    return Refused(
        422,
        f"transitioning ResourcePermit from {ask.phase or 'Initializing'} to {ask.wish.phase} is not supported: "
        "status.phase may become Approved or Denied in a review, Retrying after a failure, and Expired",
    )
