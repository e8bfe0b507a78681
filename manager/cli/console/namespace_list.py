"""The list of namespaces, each with its state and its number of targets. It reads inventories, and no target."""

import asyncio
from collections import Counter
from collections.abc import Collection
from functools import partial

from aiohttp import web

from copyhold.apis.kind import EVERY, Parent, parents
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.rules.names import parent_name
from copyhold.manager.cli.console.rules.namespaces import Share, namespace_rows, selected_by, whole_state
from copyhold.manager.cli.console.standings import alarms_of
from copyhold.manager.cli.console.subjects import read_subjects
from copyhold.manager.cli.console.targets import read_tally
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.client.overview.namespace_view import read_namespace
from copyhold.policy.findings.collect import findings


async def show(page: Page) -> web.Response:
    """The known namespaces, the failing ones first, or else the page of the one that the user has entered."""
    if page.namespace:
        return web.Response(status=303, headers={"Location": page.url("namespaces", page.namespace)})
    viewer = page.viewer
    subjects, names = await asyncio.gather(read_subjects(page, parents(EVERY)), viewer.all_namespaces())
    shares = [await _share(viewer, parent, names[0]) for parent in subjects.items]  # one inventory is in memory at a time
    rows = namespace_rows(names, shares, has_all_parents=not subjects.gaps)
    return page.render(
        "namespaces",
        namespaces=names,
        part=page.slice(rows, size=100),
        counts=Counter(row.name for row in rows),
        gaps=subjects.gaps,
        unread=[str(share.parent) for share in shares if not share.tally.is_complete],
        unplaced=[str(share.parent) for share in shares if share.selected is None],
    )


async def _share(viewer: Viewer, parent: Parent, readable: str) -> Share:
    """`readable` is any namespace of the list."""
    alarms = alarms_of(findings([parent], viewer.now()))
    share = Share(parent, parent_name(parent, alarms), alarms, await read_tally(viewer, parent))
    if parent.traits.temporary or parent.deleting or whole_state(share) is None:
        return share

    async def load() -> Collection[str] | None:
        view = await viewer.cached((readable, "view"), partial(read_namespace, viewer.cluster, readable))
        return None if view.gap else selected_by(parent, view.world, view.reserved)

    return share._replace(selected=await viewer.cached((parent.uid, "selected"), load, version=str(parent.generation)))
