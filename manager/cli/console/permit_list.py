"""The lists of permits: to review, mine, active and all."""

import asyncio

from aiohttp import web

from apis.copyhold.permitstatus import Phase
from apis.problems import Unavailable
from manager.cli.console.page import Page
from manager.cli.console.review import refusal
from manager.cli.permit import client
from manager.permits.status import grants_access, is_requester, phase_of
from policy.permits.schedule import UNDECIDED
from policy.plan.failures import counted


async def show(page: Page) -> web.Response:
    """One list, and the sizes of all."""
    viewer = page.viewer
    found = await viewer.find(await client.resource(viewer.session("")), page.namespace)
    permits = sorted(found.items, key=lambda each: (each["metadata"]["creationTimestamp"], each["metadata"]["name"]))
    undecided = [each for each in permits if phase_of(each) in UNDECIDED]
    refusals = await asyncio.gather(*(refusal(viewer, each, Phase.APPROVED) for each in undecided))
    gaps = [found.gap]
    if unknown := [each for each in refusals if isinstance(each, Unavailable)]:
        gaps.append(f"Copyhold could not check whether you can approve {counted(len(unknown), 'permit')}: {unknown[0]}")
    newest = sorted(permits, key=lambda each: phase_of(each) not in (Phase.EXPIRED, Phase.DENIED))[::-1]  # ended ones last
    lists = {
        "review": [each for each, refused in zip(undecided, refusals, strict=True) if refused is None],
        "mine": [each for each in newest if is_requester(each, viewer.actor)],
        "active": list(filter(grants_access, newest)),
        "all": newest,
    }
    chosen = page.query("list") if page.query("list") in lists else "review"
    namespaces = await viewer.all_namespaces()
    return page.render("permits", lists=lists, chosen=chosen, part=page.slice(lists[chosen]), gaps=gaps, namespaces=namespaces)
