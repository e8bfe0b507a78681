"""The overview: the findings of `copyhold status`."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from aiohttp import web

from copyhold.apis.problems import Blocked
from copyhold.manager.cli.console import permit_list
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.subjects import PARENT_KINDS, may_patch, read_subjects, with_remains
from copyhold.policy.findings.collect import KINDS, findings
from copyhold.policy.findings.finding import Action, Finding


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
    subjects, remains = await with_remains(page, subjects)
    part = page.slice(findings(subjects.items, viewer.now(), page.namespace, remains=remains))
    rows = await with_permissions(page, part.shown)
    return page.render("overview", subjects=subjects, namespaces=namespaces, part=part, rows=rows)


async def with_permissions(page: Page, found: Sequence[Finding]) -> list[tuple[Finding, bool]]:
    """Each finding, and whether the user gets its button. Only a reviewer is advised to decide on a request."""

    async def row(finding: Finding) -> tuple[Finding, bool]:
        if finding.action is not Action.REVIEW:
            return finding, finding.action is not None and await may_patch(page.viewer, finding.subject)
        if await permit_list.may_review(page, finding.subject.object):
            return finding, True
        return replace(finding, remedy="The request waits for a reviewer.", command=""), False

    return await asyncio.gather(*map(row, found))
