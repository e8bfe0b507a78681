"""The Ready condition of a permit. Each phase has a default, which the controller can replace with a more specific one."""

from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import condition, ready_of
from copyhold.policy.kube.timestamps import format_time

_GENERATION = 1  # the spec of a permit never changes

READY_BY_PHASE: dict[Phase, tuple[str, str, str]] = {
    Phase.CREATED: ("False", Reason.PROGRESSING, "request is being prepared"),
    Phase.REQUESTED: ("True", Reason.SUCCEEDED, "rendered resources are ready for review"),
    Phase.PENDING: ("True", Reason.SUCCEEDED, "rendered resources are ready for review"),
    Phase.DENIED: ("False", Phase.DENIED, "the request was denied"),
    Phase.APPROVED: ("True", Reason.SUCCEEDED, "rendered resources are ready for activation"),
    Phase.ACTIVE: ("True", Reason.SUCCEEDED, "managed resources are ready"),
    Phase.FAILED: ("False", Reason.FAILED, "request failed and may be retried or expired"),
    Phase.RETRYING: ("False", Reason.PROGRESSING, "request retry is in progress"),
    Phase.EXPIRED: ("False", Reason.PROGRESSING, "waiting for resource deletion"),
}
"""The status, reason and message of the Ready condition at the start of each phase."""

KEPT_DENIAL = (
    "False",
    Phase.DENIED,
    "request was denied under release 0.1.0, so it is kept until you end it with `copyhold permit expire`",
)

CLOSING = ("False", Reason.PROGRESSING, "managed resources were pruned; looking for access that remains")

PRUNED = ("True", Phase.EXPIRED, "managed resources were pruned")
"""The Ready condition of an expired permit whose targets are all deleted."""


def with_ready(status: Manifest, now: datetime, value: str, reason: str, message: str) -> Manifest:
    """Return the status with this Ready condition. `lastTransitionTime` changes only if `value` changes."""
    before = ready_of(status)
    ready = condition(before, "Ready", value, reason, message, generation=_GENERATION, now=format_time(now))
    others = [other for other in status.get("conditions") or () if other.get("type") != "Ready"]
    return status | {"observedGeneration": _GENERATION, "conditions": [ready, *others]}


def enter_phase(status: Manifest, phase: Phase, now: datetime) -> Manifest:
    """Return the status with a new phase and that phase's default Ready condition."""
    return with_ready(status | {"phase": str(phase)}, now, *READY_BY_PHASE[phase])
