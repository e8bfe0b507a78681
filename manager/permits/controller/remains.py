"""Searches for objects that may continue the access of an ended permit. It reads only metadata, and changes nothing."""

import asyncio
from contextlib import suppress

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.policy.permits.end.remains import Query, due_queries, remaining_entry

SEARCH_SECONDS = 10.0
"""The time limit of one attempt. The message about the end waits for the first one."""

_CONCURRENT_LISTS = 3


async def search(reader: ClusterReader, permit: Manifest) -> tuple[list[Manifest], dict[Query, str]]:
    """The objects that the due lists show, and the cause for each list that fails or takes too long."""
    found: dict[Query, list[Manifest]] = {query: [] for query in due_queries(permit)}
    unchecked = dict.fromkeys(found, "no response in time")
    waiting = iter(found)

    async def work() -> None:
        for query in waiting:
            try:
                found[query] = await _list(reader, permit["status"], query)
            except Problem as problem:
                unchecked[query] = str(problem.reason)
            else:
                del unchecked[query]

    with suppress(TimeoutError):  # the unfinished lists stay in `unchecked`
        async with asyncio.timeout(SEARCH_SECONDS), asyncio.TaskGroup() as tasks:
            for _ in range(_CONCURRENT_LISTS):
                tasks.create_task(work())
    return [entry for entries in found.values() for entry in entries], unchecked


async def _list(reader: ClusterReader, status: Manifest, query: Query) -> list[Manifest]:
    resource = await reader.any_version(query.group, query.kind)
    listing = await reader.list(resource, query.namespace, fields=query.fields, metadata=True)
    return [entry async for item in paced(listing.items) if (entry := remaining_entry(status, query, item["metadata"]))]
