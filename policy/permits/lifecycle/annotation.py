"""Transitions that are requested with the annotation `copyhold.dev/transition`, by users who may not write the status.

RBAC cannot limit a status write to a user's own permits, or to those of local templates. Such users therefore set the annotation
to a phase, or to the JSON of a status patch. The admission webhook authorizes the request and replaces it with a signed one, and
the controller performs that.

A signed request is valid for one permit and one head of its audit trail, so it cannot be replayed. A request for Expired is valid
for any head, because a concurrent transition must not cancel it.
"""

import json
from datetime import datetime
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import TRANSITION, TemplateKind
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.status.actors import same
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.status_patch import StatusPatch
from copyhold.policy.permits.status.trail import Sign, Verify, head
from copyhold.policy.permits.status.transition import StatusChange


def value_of(permit: Manifest) -> str | None:
    """The value of the annotation."""
    value: str | None = (permit["metadata"].get("annotations") or {}).get(TRANSITION)
    return value


def parse(value: str, permit: Manifest) -> Manifest:
    """Convert a user's value to a status patch. Raises Refused (400, 422)."""
    sent = _json(value) if value.lstrip().startswith("{") else {"phase": value}
    if sent is None:
        raise Refused(422, f"metadata.annotations[{TRANSITION}] is not valid JSON: set it to a phase, such as Expired")
    patch = StatusPatch.of(sent, permit.get("status") or {})
    return {
        "phase": str(patch.phase),
        "review": {"message": patch.message, "digest": patch.digest},
        "request": dict(patch.request),
    }


def authorize(permit: Manifest, patch: Manifest, actor: Manifest, *, may_review: bool) -> None:
    """Raise Refused (403) unless the actor may request this. `may_review`: it has the verb `review` on the template."""
    template, requester = permit["spec"]["template"], permit["spec"].get("requester") or {}
    local = template["kind"] == TemplateKind.LOCAL
    if (patch["phase"] == Phase.EXPIRED and same(actor, requester)) or (local and may_review):
        return
    remedy = (
        "ask a reviewer, or ask a namespace admin to bind you to the ClusterRole copyhold-permit-local-reviewer"
        if local
        else "its template is global, so a user with the ClusterRole copyhold-permit-reviewer must do that with `copyhold permit`"
    )
    what = f"set ResourcePermit {permit['metadata']['name']} to {patch['phase']}"
    raise Refused(403, f'user "{actor["name"]}" cannot {what}: {remedy} (requesters can only end their own permits)')


def signed(permit: Manifest, patch: Manifest, actor: Manifest, now: datetime, sign: Sign | None) -> str:
    """The value that replaces the user's. A dry run has no `sign`, and the controller would ignore its value."""
    request = {
        "uid": permit["metadata"]["uid"],
        "previous": head(permit.get("status") or {}),
        "status": patch,
        "actor": actor,
        "time": format_time(now),
    }
    if sign is not None:
        request["key"], request["signature"] = sign(_signed_text(request))
    return canonical(request).decode()


def pending(permit: Manifest) -> Manifest | None:
    """The request that the controller has not performed yet, without a check of its signature."""
    request, status = _json(value_of(permit) or ""), permit.get("status") or {}
    if request is None or request.get("uid") != permit["metadata"]["uid"] or status.get("phase") == Phase.EXPIRED:
        return None
    return request if asks_for(request, Phase.EXPIRED) or request.get("previous") == head(status) else None


def asks_for(request: Manifest, phase: Phase) -> bool:
    """Whether a request, which may have any shape until its signature is checked, is for this phase."""
    return isinstance(request.get("status"), dict) and request["status"].get("phase") == phase


def perform(
    permit: Manifest, request: Manifest, verify: Verify, now: datetime, present: Manifest | None = None
) -> StatusChange | None:
    """The change for a pending request. None if its signature is wrong, or if the transition is no longer possible."""
    key, signature = request.get("key"), request.get("signature")
    if not isinstance(key, str) or not isinstance(signature, str) or not verify(key, _signed_text(request), signature):
        return None
    try:
        change = apply_request(permit, request["status"], request["actor"], now, present)
    except Refused:
        return None  # the deadline has passed since admission, or the permit or its template has changed: the status reports that
    return change if change.step is not None else None


def _signed_text(request: Manifest) -> bytes:
    return canonical({TRANSITION: {field: value for field, value in request.items() if field not in ("key", "signature")}})


def _json(value: str) -> Manifest | None:
    try:
        found: Any = json.loads(value)
    except ValueError, RecursionError:
        return None
    return found if isinstance(found, dict) else None
