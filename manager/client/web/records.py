"""Watches the PermitRecords that the user may read."""

from apis.copyhold.permitrecord import KIND
from apis.meta import Manifest
from apis.problems import Blocked, Gone
from manager.client.permits import client
from manager.client.permits.records import FORBIDDEN, gap_of
from manager.client.web.viewer import Viewer


async def find_records(viewer: Viewer) -> tuple[list[Manifest], str]:
    """The records, and why they are missing."""
    try:
        found = await viewer.find(await client.resource(viewer.session(""), KIND))
    except (Blocked, Gone) as problem:
        return [], gap_of(problem)
    return found.items, found.gap and FORBIDDEN
