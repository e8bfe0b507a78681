"""Watches the PermitRecords that the user may read."""

from copyhold.apis.copyhold.permitrecord import KIND
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.records import FORBIDDEN, gap_of


async def find_records(viewer: Viewer) -> tuple[list[Manifest], str]:
    """The records, and why they are missing."""
    try:
        found = await viewer.find(await client.resource(viewer.session(""), KIND))
    except (Blocked, Gone) as problem:
        return [], gap_of(problem)
    return found.items, found.gap and FORBIDDEN
