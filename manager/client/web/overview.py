"""The overview: the findings of `copyhold status`."""

import asyncio
from collections.abc import Sequence

from aiohttp import web

from apis.problems import Blocked
from manager.client.web import permit_list
from manager.client.web.page import Page
from manager.client.web.subjects import PARENT_KINDS, may_patch, read_subjects
from policy.findings.collect import KINDS, findings
from policy.findings.finding import Action, Finding


async def show_first(page: Page) -> web.Response:
    """The overview for a user who may list parents, and otherwise the permits. A link to a list of permits keeps working."""
    has_overview = not page.query("list") and await _reads_parents(page)
    return await (show if has_overview else permit_list.show)(page)


async def _reads_parents(page: Page) -> bool:
    try:
        return not (await read_subjects(page, PARENT_KINDS.values())).is_unreadable
    except Blocked:  # the permits need no CRD of a parent, and their page reports any other cause
        return False


async def show(page: Page) -> web.Response:
    """The findings in one namespace, or in all."""
    viewer = page.viewer
    subjects, namespaces = await asyncio.gather(read_subjects(page, KINDS), viewer.all_namespaces())
    part = page.slice(findings(subjects.items, viewer.now(), page.namespace))
    rows = await with_permissions(page, part.shown)
    return page.render("overview", subjects=subjects, namespaces=namespaces, part=part, rows=rows)


async def with_permissions(page: Page, found: Sequence[Finding]) -> list[tuple[Finding, bool]]:
    """Each finding, and whether the user gets its button. The page of a request says who can approve it."""

    async def may_act(finding: Finding) -> bool:
        if finding.action is Action.REVIEW:
            return True
        return finding.action is not None and await may_patch(page.viewer, finding.subject)

    return list(zip(found, await asyncio.gather(*map(may_act, found)), strict=True))
