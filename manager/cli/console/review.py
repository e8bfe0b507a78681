"""The page of one permit, and its actions: approve, deny, end, retry and extend."""

import asyncio

from aiohttp import web

from apis.copyhold.permitstatus import Phase
from apis.meta import Manifest
from apis.problems import Blocked, Gone, Invalid, Problem, Stale
from apis.reasons import Reason
from manager.cli.console.fields import duration_of
from manager.cli.console.page import Page
from manager.cli.console.preview import preview, without_secret_values
from manager.cli.console.request_form import create
from manager.cli.console.viewer import Viewer
from manager.cli.permit import client
from manager.cli.permit.trail import check_entries, cluster_keys
from manager.cli.permit.transition import request_transition
from manager.permits.status import approval_objection, digest_of, is_requester, phase_of, place_of, remaining_access, status_of
from policy.permits.conditions import ready_of
from policy.permits.risks import risks_of
from policy.permits.schedule import UNDECIDED

ACTIONS = {
    "approve": (Phase.APPROVED, "approved"),
    "deny": (Phase.DENIED, "denied"),
    "retry": (Phase.RETRYING, "retried"),
    "end": (Phase.EXPIRED, "ended"),
}
"""The phase that each button requests, and the verb of its confirmation."""

_OFFERED: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(UNDECIDED, ("approve", "deny", "end")),
    Phase.FAILED: ("retry", "end"),
    Phase.DENIED: (),
    Phase.EXPIRED: (),
}
"""The actions that are worth a dry run in each phase. In any other phase, that is only `end`."""


async def refusal(viewer: Viewer, permit: Manifest, phase: Phase) -> Problem | None:
    """Why the user cannot request a phase, or why that is unknown. None if the API server would accept the request."""
    metadata = permit["metadata"]

    async def load() -> Problem | None:
        try:
            return await client.refusal(viewer.session(metadata["namespace"]), permit, phase)
        except Problem as problem:
            return problem

    return await viewer.cached((metadata["uid"], phase), load, version=metadata["resourceVersion"])


async def show(page: Page, problem: Problem | None = None) -> web.Response:
    """What the permit grants, and what the user can do with it. `problem` is why the last action failed."""
    viewer, permit = page.viewer, await _fetch(page)
    status, offered = status_of(permit), _OFFERED.get(phase_of(permit), ("end",))
    refusals = await asyncio.gather(*(refusal(viewer, permit, ACTIONS[each][0]) for each in offered))
    reasons = {
        action: "you need a reviewer role in this namespace" if client.lacks_permission(why) else why
        for action, why in zip(offered, refusals, strict=True)
        if why is not None
    }
    return page.render(
        "permit",
        problem,
        permit=permit,
        ready=ready_of(status),
        mine=is_requester(permit, viewer.actor),
        undecided=phase_of(permit) in UNDECIDED,
        allowed=[each for each in offered if each not in reasons],
        refused=reasons,
        grants=sorted(status.get("grants") or (), key=lambda each: not risks_of([each])),
        preview=await preview(viewer, permit),
        without_secret_values=without_secret_values,
        trail=await _trail(viewer, permit),
    )


async def _fetch(page: Page) -> Manifest:
    name = page.request.match_info["name"]
    try:
        permit = await client.fetch(page.viewer.session(page.namespace), name)
    except Gone:
        why = "Copyhold deletes a permit when it ends or is denied, unless its template sets keepFor."
        raise Gone(f"ResourcePermit {page.namespace}/{name} does not exist. {why}") from None
    page.viewer.remember(page.namespace)
    return permit


async def _trail(viewer: Viewer, permit: Manifest) -> Manifest:
    """The result of the verification. A new transition may be signed with a new key, so the keys are read for each version."""

    async def load() -> Manifest:
        try:
            findings, entries = check_entries(permit, await cluster_keys(viewer.cluster, viewer.keys_namespace))
        except Problem as problem:
            return {"unchecked": str(problem)}
        return {"findings": findings, "entries": entries}

    if not phase_of(permit):
        return {"unchecked": "the controller has not reconciled the permit yet"}
    return await viewer.cached((permit["metadata"]["uid"], "trail"), load, version=permit["metadata"]["resourceVersion"])


async def act(page: Page) -> web.Response:
    """Carry out the submitted action. After a refusal, show the permit as it is now."""
    permit = await _fetch(page)
    try:
        _check_unchanged(page, permit)
        if page.field("action") == "extend":
            spec = client.follow_up_spec(permit, duration_of(page.field("duration")), page.field("reason") or None)
            return await create(page, None, spec)
        return await _transition(page, permit)
    except Problem as problem:
        return await show(page, problem)


def _check_unchanged(page: Page, permit: Manifest) -> None:
    """The digest covers neither the requester nor the reason, so a new permit with the same name could have the same digest."""
    approving = page.field("action") == "approve"
    if page.field("uid") != permit["metadata"]["uid"] or (approving and page.field("digest") != digest_of(permit)):
        raise Stale("This permit has changed since you opened it, so nothing was sent. Review the new version below.")
    if approving and (objection := approval_objection(permit, page.field("digest"))):
        raise Blocked(Reason.REFUSED, f"ResourcePermit {place_of(permit)}: {objection}")


async def _transition(page: Page, permit: Manifest) -> web.Response:
    if page.field("action") not in ACTIONS:
        raise Invalid(Reason.INVALID, f"the form names no action: send one of {', '.join(ACTIONS)} or extend")
    (phase, done), name = ACTIONS[page.field("action")], permit["metadata"]["name"]
    review, request = {"message": page.field("message") or None}, {}
    if phase == Phase.APPROVED:
        review["digest"] = page.field("digest")
        request["duration"] = duration_of(page.field("duration")) if page.field("duration") else None
    stored = await request_transition(page.viewer.session(page.namespace), name, phase, review=review, request=request)
    if phase == Phase.EXPIRED:
        page.viewer.notices += [("warn", text) for text in await _remaining_access(page, stored)]
    deleted = phase in (Phase.DENIED, Phase.EXPIRED) and not (status_of(stored).get("request") or {}).get("keepFor")
    return page.redirect(f"You {done} {place_of(permit)}.", "permits", *(() if deleted else (page.namespace, name)))


async def _remaining_access(page: Page, ended: Manifest) -> list[str]:
    try:
        permits = await client.list_permits(page.viewer.session(page.namespace), everywhere=False)
    except Problem as problem:
        return [f"Copyhold could not check whether a follow-up permit is Active: {problem}"]
    return [f"The access continues, because {warning}. End it too." for _, warning in remaining_access(ended, permits)]
