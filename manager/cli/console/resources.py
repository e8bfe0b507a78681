"""The pages of parents: their list, and one parent with its findings, its spec, its rollout and its targets."""

from collections.abc import Sequence
from typing import NamedTuple

from aiohttp import web

from copyhold.apis.kind import Parent
from copyhold.manager.cli.console.changes import read_changes
from copyhold.manager.cli.console.definition import read_definition
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.rollouts import read_stages
from copyhold.manager.cli.console.rules.grid import as_list, columns_of, fits_grid, matching
from copyhold.manager.cli.console.rules.names import Name, drift_of, parent_name
from copyhold.manager.cli.console.standings import alarms_of
from copyhold.manager.cli.console.subjects import PARENT_KINDS, fetch_parent, may_patch, read_subjects
from copyhold.manager.cli.console.targets import may_reach, read_targets
from copyhold.policy.agenda.requests import handled_token, requested_token, takes_requests
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.finding import Finding
from copyhold.policy.overview.states import State, parent_standing
from copyhold.policy.rollout.progress import Requests

COLUMNS = 25


class _Row(NamedTuple):
    """A parent in the list, with its state, its findings, and its Ready message."""

    parent: Parent
    name: Name
    findings: Sequence[Finding]
    message: str


async def list_parents(page: Page) -> web.Response:
    """The parents of all installed kinds, failures first."""
    viewer = page.viewer
    subjects = await read_subjects(page, PARENT_KINDS.values())
    words = page.query("q").lower().split()
    found = [each for each in subjects.items if all(word in str(each).lower() for word in words)]
    if page.namespace:
        found = [each for each in found if await may_reach(viewer, each, page.namespace)]
    rows = [_row(each, findings([each], viewer.now())) for each in found]
    rows.sort(key=lambda row: (row.name.rank, row.parent.namespace, row.parent.name))
    return page.render(
        "resources",
        part=page.slice(rows),
        gaps=subjects.gaps,
        only=sorted({name for each in subjects.lists for name in each.only}),
        unreadable=subjects.is_unreadable,
        namespaces=await viewer.all_namespaces(),
    )


def _row(parent: Parent, found: Sequence[Finding]) -> _Row:
    return _Row(parent, parent_name(parent, alarms_of(found)), found, parent_standing(parent).message)


async def show_parent(page: Page) -> web.Response:
    """One parent, with one part of its targets."""
    viewer = page.viewer
    parent = await fetch_parent(page)
    targets = await read_targets(viewer, parent)
    state = State.__members__.get(page.query("state").upper())
    matches = matching([row for row in targets.rows if page.query("in") in ("", row.namespace)], page.query("q"), state)
    rows = page.slice(matches)
    found = findings([parent], viewer.now())
    return page.render(
        "parent",
        parent=parent,
        standing=parent_standing(parent),
        name=parent_name(parent, alarms_of(found)),
        findings=found,
        definition=await read_definition(viewer, parent),
        drift=drift_of(parent),
        takes_requests=takes_requests(parent),
        is_requested=requested_token(parent) not in ("", handled_token(parent)),
        allowed=await may_patch(viewer, parent),
        paused=Requests.of(parent.annotations).paused,
        stages=await read_stages(viewer, parent),
        changes=await read_changes(page, parent) if page.query("changes") else None,
        targets=targets,
        state=state,
        rows=rows,
        columns=page.slice(columns_of(rows.shown), "columns", COLUMNS),
        entries=None if fits_grid(matches) else page.slice(as_list(matches)),
    )
