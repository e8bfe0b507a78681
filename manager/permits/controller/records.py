"""Saves the PermitRecords of a deleted namespace, and deletes them after their retention. It neither watches nor caches them."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from copyhold.apis.copyhold.permitrecord import KIND
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Gone, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.kube.resources import PERMIT_RECORDS
from copyhold.policy.kube.timestamps import EARLIEST
from copyhold.policy.permits.audit.records import Usage, exceeded_limit, is_due, usage_of

_LIST_PERIOD = timedelta(seconds=30)


@dataclass(slots=True)
class RecordStore:
    """Creates records within their limits. The permits of a namespace share one list of the sizes."""

    _usage: dict[str, Usage] = field(default_factory=dict)  # by name
    _listed: datetime = EARLIEST
    _lock: asyncio.Lock = field(default_factory=asyncio.Lock)

    async def save(self, cluster: Cluster, record: Manifest, now: datetime) -> None:
        """Create the record unless it exists. Raises Blocked at a limit, and the errors of the API server."""
        resource = await cluster.resource(KIND.api_version, KIND.kind)
        name, usage = record["metadata"]["name"], usage_of(record)
        async with self._lock:
            if now - self._listed > _LIST_PERIOD:
                stored = (await cluster.list(resource, metadata=True)).items
                self._usage, self._listed = {each["metadata"]["name"]: usage_of(each) for each in stored}, now
            if name not in self._usage and (limit := exceeded_limit(usage, self._usage.values())):
                raise Blocked(Reason.REFUSED, limit)
            self._usage[name] = usage  # a create that fails may have been executed
        with suppress(Stale):  # an earlier attempt has created it
            await cluster.create(resource, "", record)


async def list_records(reader: ClusterReader, *, metadata: bool = False, labels: str = "") -> list[Manifest]:
    """The records that match the label selector. Raises the errors of the API server."""
    try:
        return (await reader.list(PERMIT_RECORDS, metadata=metadata, labels=labels)).items
    except Gone:
        return []  # the CRD is not installed


async def delete_record(cluster: Cluster, record: Manifest) -> None:
    """Delete a record, unless it has changed since it was read."""
    metadata = record["metadata"]
    with suppress(Stale):  # it is deleted already, or an administrator has edited it
        await cluster.delete(
            PERMIT_RECORDS, "", metadata["name"], uid=metadata["uid"], resource_version=metadata["resourceVersion"]
        )


async def sweep(cluster: Cluster, now: datetime) -> None:
    """Delete the records whose retention is over. Raises the errors of the API server."""
    for record in await list_records(cluster, metadata=True):
        if is_due(record, now):
            await delete_record(cluster, record)
