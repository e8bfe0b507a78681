"""Requests a transition by writing the status or, if RBAC forbids that, by annotation, and returns only once it is recorded."""

import asyncio
import json
from collections.abc import Mapping
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.session import Session
from copyhold.manager.client.permits.trail import describe_transition
from copyhold.manager.client.permits.watch import watch_until
from copyhold.manager.permits.status import phase_of, place_of, status_of
from copyhold.policy.permits.status.actors import same
from copyhold.policy.permits.status.reasons import TransitionReason

TIMEOUT = 20.0
"""Seconds that the controller has to record a transition that was requested by annotation."""

_NOT_ENDED = (
    "the permit has not ended, and any access that it grants stays: run this command again when the controller runs; "
    "until then, an administrator can run `copyhold release KIND/NAME -n NAMESPACE --force` on each of its targets, "
    "and delete those that the permit has created; the controller applies them again unless you then end the permit"
)


async def request_transition(connection: Session, name: str, phase: Phase, **given: Mapping[str, Any]) -> Manifest:
    """Request a transition, and return the permit once it is recorded. Raises if it is not recorded.

    `given` has the parts of the status that a user may set.
    """
    try:
        return await _request(connection, name, phase, **given)
    except Unavailable as problem:
        if phase == Phase.EXPIRED and problem.failed_call:
            problem.add_note(_NOT_ENDED)
        raise


async def _request(connection: Session, name: str, phase: Phase, **given: Mapping[str, Any]) -> Manifest:
    if await client.may_patch(connection, connection.namespace, name, "status"):
        try:
            return await client.ask(connection, name, phase, **given)
        except Forbidden as problem:
            if not client.lacks_permission(problem):
                raise
    try:
        annotated = await client.ask_by_annotation(connection, name, client.status_patch(phase, **given))
    except Forbidden as problem:
        if not client.lacks_permission(problem):
            raise
        raise problem.reworded(f"{problem}: {client.ROLE_REMEDY}") from None
    return await _wait_until_recorded(connection, annotated, phase)


async def _wait_until_recorded(connection: Session, annotated: Manifest, phase: Phase) -> Manifest:
    """The controller drops any request except Expired if another transition happens first."""
    title, count = f"ResourcePermit {place_of(annotated)}", len(_transitions(annotated))

    def answered(permit: Manifest) -> bool:
        return phase_of(permit) == phase if phase == Phase.EXPIRED else len(_transitions(permit)) > count

    stored = f"{title}: the request for {phase} is stored, but"
    remedy = f"check with `{connection.program} show {annotated['metadata']['name']} -n {connection.namespace}`"
    try:
        async with asyncio.timeout(TIMEOUT):
            permit = await watch_until(connection, annotated, answered)
    except TimeoutError:
        raise Unavailable(f"{stored} the controller has not recorded it within {TIMEOUT:.0f} seconds: {remedy}") from None
    except Forbidden as problem:
        raise Forbidden(f"{stored} its outcome cannot be watched ({problem}): {remedy}") from None
    if phase != Phase.EXPIRED and not _fulfils(first := _transitions(permit)[count], annotated, phase):
        why = f"the request for {phase} was dropped, because another transition came first ({describe_transition(first)})"
        raise Blocked(Reason.REFUSED, f"{title}: {why}: {remedy}, and try again")
    return permit


def _fulfils(transition: Manifest, annotated: Manifest, phase: Phase) -> bool:
    actor = json.loads(annotated["metadata"]["annotations"][TRANSITION])["actor"]
    reached = Phase.APPROVED if transition["reason"] == TransitionReason.APPROVAL_RECORDED else transition["type"]
    return reached == phase and same(transition["actor"], actor)


def _transitions(permit: Manifest) -> list[Manifest]:
    return status_of(permit).get("transitions") or []
