"""Promote, pause, resume, confirm and reconcile. A page shows what an action affects, and acts only on that revision."""

from contextlib import suppress
from datetime import UTC, datetime
from functools import partial

from aiohttp import web

from copyhold.apis.kind import Parent
from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.apis.problems import Blocked, Gone, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.console.changes import read_changes
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.rollouts import read_stages
from copyhold.manager.cli.console.subjects import fetch_parent, may_patch
from copyhold.manager.client.overview.confirmation import confirm, read_confirmations
from copyhold.manager.client.overview.decisions import annotate
from copyhold.policy.findings.finding import Action
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.overview.offers import STEERING, check_takes_request, offer

MANAGER = "copyhold-console"
RECONCILE = "reconcile"
RETRIES = 3
"""How often a patch is repeated, because the controller can write the status between the check and the patch."""


def _verb(page: Page) -> str:
    verb = page.request.match_info["verb"]
    if verb not in (*STEERING, Action.CONFIRM, RECONCILE):
        raise Gone(f"the console has no such action: use {', '.join(STEERING)}, {Action.CONFIRM} or {RECONCILE}")
    return verb


async def show(page: Page, problem: Problem | None = None) -> web.Response:
    """Show what the action affects, or why it is not possible. `problem` is the error of the last attempt."""
    viewer, verb = page.viewer, _verb(page)
    parent = await fetch_parent(page)
    render = partial(page.render, "action", problem, parent=parent, verb=verb, allowed=await may_patch(viewer, parent))
    try:
        if verb == RECONCILE:
            check_takes_request(parent)
            return render()
        if verb != Action.CONFIRM:
            offered, stages = offer(parent, verb), await read_stages(viewer, parent)
            changes = None if verb == "pause" else await read_changes(page, parent)  # a pause must not wait for a plan
            return render(offer=offered, stages=stages, changes=changes, ready=ready_of(parent.status))
        load = partial(read_confirmations, viewer.cluster, parent)
        waiting = await viewer.cached((parent.uid, "confirmations"), load, version=parent.resource_version)
    except Blocked as obstacle:
        return render(obstacle=obstacle)
    return render(confirmation=waiting[0]) if waiting else render(obstacle="No removal waits for a confirmation.")


async def act(page: Page) -> web.Response:
    """Carry out the action. After a refusal, show what it would affect now."""
    perform = {Action.CONFIRM: _confirm, RECONCILE: _reconcile}.get(_verb(page), _steer)
    try:
        for _ in range(RETRIES):
            with suppress(Stale):  # the next attempt checks the revision again
                return await perform(page)
        return await perform(page)
    except Problem as problem:
        return await show(page, problem)


async def _confirm(page: Page) -> web.Response:
    parent = await fetch_parent(page)
    _check_unchanged(parent, page.field("uid"), parent.uid)
    await confirm(page.viewer.cluster, parent, page.field("revision"), MANAGER)
    return page.redirect(f"You confirmed the removals of {parent}.", "overview")


async def _reconcile(page: Page) -> web.Response:
    parent = await fetch_parent(page)
    _check_unchanged(parent, page.field("uid"), parent.uid)
    check_takes_request(parent)
    token = datetime.now(UTC).isoformat(timespec="microseconds")
    await annotate(page.viewer.cluster, parent, {REQUEST_RECONCILE: token}, MANAGER)
    notice = f"You requested a reconcile of {parent}."
    return page.redirect(notice, "resources", parent.kind.crd_name, parent.namespace, parent.name)


async def _steer(page: Page) -> web.Response:
    parent, verb = await fetch_parent(page), _verb(page)
    action, revision = offer(parent, verb)
    _check_unchanged(parent, page.field("revision"), revision)
    await annotate(page.viewer.cluster, parent, action.annotations, MANAGER, pinned=True)
    return page.redirect(
        f"You {verb}d the rollout of {parent}.", "resources", parent.kind.crd_name, parent.namespace, parent.name
    )


def _check_unchanged(parent: Parent, shown: str, present: str) -> None:
    if shown != present:
        raise Blocked(
            Reason.STALE, f"{parent} has changed since you opened the page, so nothing was sent. Review it again below."
        )
