"""The transitions of the state machine that a user requests by writing `status.phase`."""

from collections.abc import Callable
from datetime import datetime
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.approval.review import approve, deny
from copyhold.policy.permits.lifecycle.controller_steps import (
    expire,
)
from copyhold.policy.permits.status import reasons
from copyhold.policy.permits.status.conditions import enter_phase
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.fields import phase_of
from copyhold.policy.permits.status.status_patch import StatusPatch
from copyhold.policy.permits.status.transition import StatusChange, Transition
from copyhold.policy.permits.status.user_request import UserRequest, illegal, unsupported

TRANSITIONS = 200
"""After this many transitions a permit can only be ended, so that a user cannot fill up the object."""

MAX_STATUS_BYTES = 1_000_000
"""Above this status size a permit can only be ended. An object is limited to 1.5 MB, and the last transition must still fit."""


def apply_request(permit: Manifest, wanted: Any, actor: Manifest, now: datetime, present: Manifest | None = None) -> StatusChange:
    """Compute the result of a client's status write to the stored permit. Raises Refused (400, 403, 409, 422).

    Only the fields of `wanted` that `status.status_patch` reads are used. `actor` is the authenticated user, and `now` is
    the API server's time in UTC. An approval must also satisfy `present`, the template's current spec. An unchanged status has no
    effect.
    """
    status = permit.get("status") or {}
    if (wanted or {}) == status:
        return StatusChange(status)
    ask = UserRequest(permit, status, phase_of(status), StatusPatch.of(wanted, status), actor, now, present)
    if ask.wish.phase == ask.phase:
        raise Refused(
            422,
            "ResourcePermit status can only be changed by requesting a lifecycle transition: "
            f"status.phase is {ask.phase} already, so there is nothing to change",
        )
    if ask.wish.phase != Phase.EXPIRED:
        _check_can_transition(ask)
    answer = _HANDLERS.get(ask.wish.phase)
    if answer is None:
        raise unsupported(ask)
    change = answer(ask)
    if ask.wish.phase != Phase.EXPIRED and len(canonical(change.status)) > MAX_STATUS_BYTES:
        raise Refused(422, f"status would have more than {MAX_STATUS_BYTES} bytes: expire the permit, and request a new one")
    return change


def _check_can_transition(ask: UserRequest) -> None:
    if ask.permit["metadata"].get("deletionTimestamp"):
        raise Refused(409, "the permit is being deleted: request a new one")
    if len(ask.status.get("transitions") or ()) >= TRANSITIONS:
        raise Refused(422, f"status.transitions has {TRANSITIONS} entries: expire the permit, and request a new one")


def _activate(ask: UserRequest) -> StatusChange:
    """Only the controller activates a permit, so a user's request changes nothing."""
    if ask.phase != Phase.APPROVED:
        raise illegal("can only activate an approved request")
    start = ask.status["request"].get("startTime")
    if start and ask.now < parse_time(start):
        raise Refused(409, f"cannot activate ResourcePermit before its startTime {start}: it is activated then")
    return StatusChange(ask.status, warning="the permit is approved, and is activated as soon as every target can be applied")


def _retry(ask: UserRequest) -> StatusChange:
    if ask.phase != Phase.FAILED:
        raise illegal("can only retry a failed request")
    step = Transition(Phase.RETRYING, ask.actor, reasons.retry_permitted_by(ask.actor), ask.wish.message)
    return StatusChange(enter_phase(ask.status, Phase.RETRYING, ask.now), step)


def _expire(ask: UserRequest) -> StatusChange:
    return StatusChange(*expire(ask.status, reasons.expired_by(ask.actor), ask.now, ask.wish.message, actor=ask.actor))


def _fail(ask: UserRequest) -> StatusChange:
    raise illegal("cannot fail an expired request") if ask.phase == Phase.EXPIRED else unsupported(ask)


_HANDLERS: dict[Phase, Callable[[UserRequest], StatusChange]] = {
    Phase.APPROVED: approve,
    Phase.DENIED: deny,
    Phase.ACTIVE: _activate,
    Phase.RETRYING: _retry,
    Phase.EXPIRED: _expire,
    Phase.FAILED: _fail,
}
"""The handler for each phase that users may request. Active and Failed are included only for a helpful message."""
