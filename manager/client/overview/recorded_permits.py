"""Reads the permits of deleted namespaces that report access beyond their approval or their end."""

from collections.abc import Sequence

from copyhold.apis.copyhold import permitrecord, resourcepermit
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Forbidden, Gone
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import PERMIT_RECORDS


async def read_recorded_permits(reader: ClusterReader, subjects: Sequence[Parent]) -> list[Parent] | None:
    """Those that are not among the subjects. None if the user may not list PermitRecords."""
    try:
        listing = await reader.list(PERMIT_RECORDS, labels=permitrecord.FINDING_LABEL)
    except Forbidden:
        return None
    except Gone:  # without the CRD, there are no records
        return []
    live = {each.uid for each in subjects}
    return [Parent(resourcepermit.KIND, each["permit"]) for each in listing.items if each["metadata"]["name"] not in live]
