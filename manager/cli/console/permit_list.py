"""The lists of permits: to review, mine, active and all."""

import asyncio

from aiohttp import web

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem, Unavailable
from copyhold.manager.cli.console.interning import derived
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.review import is_too_long, own_actor, refusal
from copyhold.manager.client.permits import client
from copyhold.manager.permits.status import awaits_review, grants_access, is_requester, phase_of
from copyhold.policy.permits.audit.report import holders_of
from copyhold.policy.permits.permissions.access import access_of
from copyhold.policy.wording.lists import counted

CHECK_SECONDS = 5.0
"""How long a list waits for its dry runs. They continue after that, so that a slow webhook does not hide the Active permits."""


async def _approval_refusal(page: Page, permit: Manifest) -> Problem | None:
    """Why the user cannot approve a permit of a list, or None."""
    reloaded = page.request.headers.get("Cache-Control") in ("max-age=0", "no-cache")  # the user's roles may have changed
    try:
        return await asyncio.wait_for(refusal(page.viewer, permit, Phase.APPROVED, uncached=reloaded), CHECK_SECONDS)
    except TimeoutError:
        return Unavailable("the API server has not answered yet")


def _is_approvable(why: Problem | None) -> bool:
    return why is None or is_too_long(why)


async def may_review(page: Page, permit: Manifest) -> bool:
    """Whether the user's list of permits to review has this one."""
    return awaits_review(permit) and _is_approvable(await _approval_refusal(page, permit))


async def show(page: Page) -> web.Response:
    """Show the selected list, and the sizes of all lists."""
    viewer = page.viewer
    found = await viewer.find(await client.resource(viewer.session("")), page.namespace)
    permits = sorted(found.items, key=lambda each: (each["metadata"]["creationTimestamp"], each["metadata"]["name"]))
    undecided = [each for each in permits if awaits_review(each)]
    refusals = await asyncio.gather(*(_approval_refusal(page, each) for each in undecided))
    gaps = [found.gap]
    if unknown := [each for each in refusals if isinstance(each, Unavailable)]:
        gaps.append(f"Copyhold could not check whether you can approve {counted(len(unknown), 'permit')}: {unknown[0]}")
    newest = sorted(permits, key=lambda each: phase_of(each) not in (Phase.EXPIRED, Phase.DENIED))[::-1]  # ended ones last
    actor = await own_actor(viewer)
    lists = {
        "review": [each for each, why in zip(undecided, refusals, strict=True) if _is_approvable(why)],
        "mine": [each for each in newest if is_requester(each, actor)],
        "active": list(filter(grants_access, newest)),
        "all": newest,
    }
    chosen = page.query("list") if page.query("list") in lists else "review"
    part = page.slice(lists[chosen])
    return page.render(
        "permits",
        lists=lists,
        chosen=chosen,
        part=part,
        rows=[(each, await derived(each, access_of), await derived(each, holders_of)) for each in part.shown],
        found=found,
        unchecked=bool(unknown),
        gaps=gaps,
        namespaces=await viewer.all_namespaces(),
    )
