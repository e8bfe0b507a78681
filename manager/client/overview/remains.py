"""Reads what remains of ended permits: the PermitRecords with findings, and which of the reported objects are deleted."""

import asyncio
from collections.abc import Iterable, Sequence

from copyhold.apis.copyhold import permitrecord, resourcepermit
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Forbidden, Problem
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.permits.controller.records import list_records
from copyhold.policy.findings.permits import Remains
from copyhold.policy.permits.end.remains import Query, listed_objects, query_for


def reported_keys(subjects: Iterable[Parent]) -> set[Key]:
    """The objects that the permits among the subjects report."""
    return {key for each in subjects if each.kind is resourcepermit.KIND for key in listed_objects(each.status)}


async def read_remains(reader: ClusterReader, subjects: Sequence[Parent], *, with_records: bool = True) -> Remains:
    """It takes one list of metadata for each kind and namespace with a reported object."""
    recorded = await _read_recorded(reader) if with_records else []
    wanted: dict[Query, set[Key]] = {}
    for key in reported_keys([*subjects, *(recorded or ())]):
        wanted.setdefault(query_for(key), set()).add(key)
    deleted = await asyncio.gather(*(_deleted(reader, query, keys) for query, keys in wanted.items()))
    return Remains(recorded, frozenset().union(*deleted))


async def _read_recorded(reader: ClusterReader) -> list[Parent] | None:
    try:
        records = await list_records(reader, labels=permitrecord.FINDING_LABEL)
    except Forbidden:
        return None
    return [Parent(resourcepermit.KIND, each["permit"]) for each in records]


async def _deleted(reader: ClusterReader, query: Query, keys: set[Key]) -> set[Key]:
    try:
        resource = await reader.any_version(query.group, query.kind)
        listing = await reader.list(resource, query.namespace, fields=query.fields, metadata=True)
    except Problem:  # an object that cannot be checked stays a finding
        return set()
    names = {each["metadata"]["name"] for each in listing.items}
    return {key for key in keys if key.name not in names}
