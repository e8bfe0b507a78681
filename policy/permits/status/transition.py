"""A transition of a permit, before it is appended to the audit trail."""

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class


@value_class
class Transition:
    """The new phase, the actor and the reason of a transition. `until` is the end of the access that it grants."""

    type: Phase
    actor: Manifest
    reason: str
    message: str = ""
    until: str = ""


@value_class
class StatusChange:
    """The result of a user's request or of a check: the new status, and the transition that is not yet appended to it.

    Without a transition, nothing changes. `warning` is returned to the user, and may be empty.
    """

    status: Manifest
    step: Transition | None = None
    warning: str = ""
