"""The page of one permit, and its actions: approve, deny, end, retry and extend."""

import asyncio
from functools import partial

from aiohttp import web

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.console.fields import duration_of
from copyhold.manager.cli.console.interning import derived
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.preview import preview, without_secret_values
from copyhold.manager.cli.console.records import find_records
from copyhold.manager.cli.console.request_form import create
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.identity import comparable
from copyhold.manager.client.permits.overlap import warnings_about
from copyhold.manager.client.permits.records import newest, unwrapped
from copyhold.manager.client.permits.trail import check_entries, cluster_keys
from copyhold.manager.client.permits.transition import request_transition
from copyhold.manager.permits.status import (
    approval_objection,
    digest_of,
    is_requester,
    phase_of,
    place_of,
    status_of,
    was_withdrawn,
)
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.permits.activation.fail_safe import timer_note, without_timers
from copyhold.policy.permits.approval.terms import TOO_LONG
from copyhold.policy.permits.audit.excess import current_excess
from copyhold.policy.permits.end.sessions import session_warning
from copyhold.policy.permits.exceptions.preview import NEEDS_CONTROLLER, lost_values, needs_controller
from copyhold.policy.permits.permissions.access import access_of
from copyhold.policy.permits.permissions.roles import subject
from copyhold.policy.permits.request.overlap import overlap_warnings
from copyhold.policy.permits.status.fields import ENDED, UNDECIDED

DRY_RUN_SECONDS = 300.0
"""How long the result of a dry run is cached for an unchanged permit. Each dry run adds a write to the audit log."""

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
"""The actions that are checked with a dry run in each phase. In any other phase, only `end` is checked."""


async def refusal(viewer: Viewer, permit: Manifest, phase: Phase, *, uncached: bool) -> Problem | None:
    """Why the user cannot request a phase, or why that is unknown. None if the API server would accept the request."""
    metadata = permit["metadata"]
    key = metadata["uid"], phase
    if uncached:
        viewer.forget(key)
    load = partial(client.refusal, viewer.session(metadata["namespace"]), permit, phase)
    try:
        return await viewer.cached(key, load, version=metadata["resourceVersion"], seconds=DRY_RUN_SECONDS)
    except Problem as problem:
        return Unavailable(f"the dry run failed, so check that Copyhold's controller is running ({problem})")


async def own_actor(viewer: Viewer) -> Manifest:
    """The user, for a comparison with the requester of a permit."""
    return await viewer.cached("own actor", lambda: comparable(viewer.cluster, viewer.actor))


def is_too_long(why: Problem | str | None) -> bool:
    """Whether an approval is refused for the requested duration. The reviewer can still approve a shorter one."""
    return TOO_LONG in str(why)


async def _refusals(page: Page, permit: Manifest) -> dict[str, Problem | str | None]:
    """For each action of the permit's phase, why the user cannot take it."""

    async def one(phase: Phase) -> Problem | str | None:
        why = await refusal(page.viewer, permit, phase, uncached=not page.is_refresh)
        return "you need a reviewer role in this namespace" if why and client.lacks_permission(why) else why

    offered = _OFFERED.get(phase_of(permit), ("end",))
    return dict(zip(offered, await asyncio.gather(*(one(ACTIONS[each][0]) for each in offered)), strict=True))


async def show(page: Page, problem: Problem | None = None) -> web.Response:
    """Show the permit's grants and the actions that the user can take. `problem` is the error of the last action."""
    viewer = page.viewer
    neighbours = await viewer.find(await client.resource(viewer.session("")), page.namespace)  # its watch also sees the deletion
    permit, deleted, recorded = await _shown(page)
    status, refusals = status_of(permit), {} if deleted else await _refusals(page, permit)
    follow_ups = [each for each in neighbours.items if not recorded and each["spec"].get("extends") == permit["metadata"]["name"]]
    others = [each for each in neighbours.items if each not in follow_ups]
    requester = subject({"kind": "User", "name": text_at(permit, "spec", "requester", "name")}, "")
    return page.render(
        "permit",
        problem,
        permit=permit,
        ready=ready_of(status),
        mine=is_requester(permit, await own_actor(viewer)),
        undecided=phase_of(permit) in UNDECIDED,
        deleted=deleted,
        recorded=recorded,
        excesses=current_excess(permit, is_recorded=recorded),
        allowed=[action for action, why in refusals.items() if why is None],
        refused=refusals,
        too_long=is_too_long(refusals.get("approve")),
        follow_ups=follow_ups,
        replaced=page.query("uid") not in ("", permit["metadata"]["uid"]),
        overlaps=[] if phase_of(permit) in ENDED else await _overlaps(viewer, permit, others),
        overlaps_unknown=neighbours.gap and phase_of(permit) not in ENDED,
        access=await derived(permit, access_of),
        requester=requester,
        sessions=session_warning(status),
        needs_controller=needs_controller,
        controller_note=NEEDS_CONTROLLER,
        lost_values=lost_values,
        preview=await preview(viewer, permit),
        shown_status=without_timers(status),
        timer_note=timer_note(status),
        without_secret_values=without_secret_values,
        trail=await _trail(viewer, permit),
    )


async def _overlaps(viewer: Viewer, permit: Manifest, others: list[Manifest]) -> list[str]:
    """Each rule is compared with each rule of every other permit, so the result is kept until one of the permits changes."""
    version = " ".join(text_at(each, "metadata", "resourceVersion") for each in (permit, *others))
    load = partial(asyncio.to_thread, overlap_warnings, permit, others, viewer.now())
    return await viewer.cached((permit["metadata"]["uid"], "overlaps"), load, version=version)


async def _shown(page: Page) -> tuple[Manifest, bool, bool]:
    """The result of `_fetch`, and whether the permit comes from a record instead. No action applies to a record."""
    try:
        permit, deleted = await _fetch(page)
    except Gone:
        if recorded := await _recorded(page, page.query("uid")):
            return recorded, True, True
        raise
    is_wanted = not deleted and page.query("uid") in ("", permit["metadata"]["uid"])
    recorded = None if is_wanted else await _recorded(page, page.query("uid") or permit["metadata"]["uid"])
    return (recorded, True, True) if recorded else (permit, deleted, False)


async def _recorded(page: Page, uid: str) -> Manifest | None:
    """The recorded permit of this address. Cached results need a resourceVersion, which only the record has."""
    records = [each for each in (await find_records(page.viewer))[0] if uid in ("", each["metadata"]["name"])]
    found = newest(map(unwrapped, records), f"{page.namespace}/{page.request.match_info['name']}")
    return found and found | {"metadata": found["metadata"] | {"resourceVersion": "recorded"}}


async def _fetch(page: Page) -> tuple[Manifest, bool]:
    """The permit, and whether it is the last version of a deleted one. That version lets a requester see a denial."""
    name = page.request.match_info["name"]
    try:
        return await client.fetch(page.viewer.session(page.namespace), name), False
    except Gone:
        for permit in page.viewer.deleted:
            if place_of(permit) == f"{page.namespace}/{name}":
                return permit, True
        why = "Unless its template sets keepFor, Copyhold deletes a permit when it ends, or a day after it is denied."
        raise Gone(f"ResourcePermit {page.namespace}/{name} does not exist. {why}") from None


async def _trail(viewer: Viewer, permit: Manifest) -> Manifest:
    """The result of the verification. A new transition may be signed with a new key, so the keys are read for each version."""

    async def load() -> Manifest:
        try:
            keys = await cluster_keys(viewer.cluster, await viewer.find_keys_namespace())
            findings, entries = check_entries(permit, keys)
        except Problem as problem:
            return {"unchecked": str(problem)}
        return {"findings": findings, "entries": entries}

    if not phase_of(permit):
        return {"unchecked": "the controller has not reconciled the permit yet"}
    return await viewer.cached((permit["metadata"]["uid"], "trail"), load, version=permit["metadata"]["resourceVersion"])


async def act(page: Page) -> web.Response:
    """Carry out the submitted action. After a refusal, show the permit as it is now."""
    permit, _ = await _fetch(page)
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
        page.viewer.notices += [("warn", text) for text in await warnings_about(page.viewer.session(page.namespace), stored)]
    deleted = phase == Phase.EXPIRED and not (status_of(stored).get("request") or {}).get("keepFor")
    if deleted and (sessions := session_warning(status_of(stored))):  # otherwise the permit's page shows it
        page.viewer.notices.append(("warn", sessions))
    return page.redirect(
        f"You {'withdrew' if was_withdrawn(stored) else done} {place_of(permit)}.",
        "permits",
        *(() if deleted else (page.namespace, name)),
    )
