"""Reads the permits and the public keys for an access report, from the cluster or from exports."""

from collections.abc import Mapping, Sequence
from dataclasses import field, replace
from datetime import datetime
from functools import cache

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.permit.options import Access
from copyhold.manager.client.permits import client, export, records
from copyhold.manager.client.permits.report import OTHER_NAMESPACES
from copyhold.manager.client.permits.trail import cluster_keys


@value_class
class Sources:
    """The input of a report. `namespace` is the selected one, and `gaps` say which permits could not be read."""

    permits: list[Manifest]
    namespace: str
    gaps: tuple[str, ...] = ()
    keys: Mapping[str, bytes] = field(default_factory=dict)
    unverified: str = ""  # why there are no keys
    now: datetime | None = None  # the time of the API server, unless the permits are from exports


async def read_sources(
    access: Access, files: Sequence[str], keys: Sequence[str], keys_namespace: str, *, everywhere: bool
) -> Sources:
    """The keys inside an export are used only if `keys` names it, because a forged export can contain forged keys."""
    read = cache(export.read)  # standard input can be read only once
    sources = await read_permits(access, {path: read(path) for path in files}, everywhere=everywhere)
    if keys:
        return replace(sources, keys={name: key for path in keys for name, key in export.keys_in(read(path), path).items()})
    try:
        async with access.connect(needs_controller=False) as connection:
            return replace(sources, keys=await cluster_keys(connection.cluster, keys_namespace))
    except Problem as problem:
        return replace(
            sources, unverified=f"The public keys cannot be read ({problem}). To verify the audit trails, pass --keys."
        )


async def read_permits(access: Access, exports: Mapping[str, Sequence[Manifest]], *, everywhere: bool) -> Sources:
    """The permits among the objects of these files, or else those of the cluster."""
    if exports:
        permits = (each for path, objects in exports.items() for each in _exported(path, objects))
        sources = Sources(export.distinct(permits), access.namespace)
    else:
        sources = await _from_cluster(access, everywhere=everywhere)
    return replace(sources, namespace="") if everywhere else sources


async def _from_cluster(access: Access, *, everywhere: bool) -> Sources:
    """A permit in any namespace can grant access to the selected one."""
    async with access.connect(needs_controller=False) as connection:
        try:
            permits, gaps = await client.list_permits(connection, everywhere=True), []
        except Forbidden:
            if everywhere:
                raise
            permits, gaps = await client.list_permits(connection, everywhere=False), [OTHER_NAMESPACES]
        recorded, gap = await records.recorded_permits(connection)
        missing = tuple(filter(None, [*gaps, gap]))
        return Sources(records.with_records(permits, recorded), connection.namespace, missing, now=connection.now())


def _exported(path: str, objects: Sequence[Manifest]) -> list[Manifest]:
    """An empty file is the export of a period without permits."""
    permits = export.permits_in(objects)
    if objects and not permits:
        raise Invalid(Reason.INVALID, f"{path} contains no ResourcePermit: pass a file from `permit export`")
    return permits
