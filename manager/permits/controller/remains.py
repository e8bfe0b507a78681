"""Searches for objects that may continue the access of an ended permit. It reads only metadata, and changes nothing."""

import asyncio
from contextlib import suppress

from apis.meta import Manifest
from apis.problems import Problem
from manager.common.pacing import paced
from manager.kube.interfaces import ClusterReader
from policy.permits.revocation.remains import Query, queries, remaining, search_result

SEARCH_SECONDS = 10.0
"""The time limit of a whole search. The message about the end waits for it."""

_CONCURRENT_LISTS = 3


async def search(reader: ClusterReader, permit: Manifest) -> Manifest:
    """The value of `status.active.remains`. A list that fails or takes too long is reported in it."""
    found: dict[Query, list[Manifest]] = {query: [] for query in queries(permit)}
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
    objects = [entry for entries in found.values() for entry in entries]
    return search_result(objects, [f"{query} ({why})" for query, why in unchecked.items()])


async def _list(reader: ClusterReader, status: Manifest, query: Query) -> list[Manifest]:
    resource = await reader.any_version(query.group, query.kind)
    listing = await reader.list(resource, query.namespace, fields=query.fields, metadata=True)
    return [entry async for item in paced(listing.items) if (entry := remaining(status, query, item["metadata"]))]
