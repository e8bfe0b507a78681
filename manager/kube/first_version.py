"""Watches one object until it reaches the state that the caller waits for."""

import asyncio
from collections.abc import Callable

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.kube.interfaces import Cluster, Event, Listing, Resource
from copyhold.manager.kube.watch import WatchState, follow
from copyhold.manager.kube.watch_view import Replace


async def first_version(
    cluster: Cluster, resource: Resource, start: Manifest, done: Callable[[Manifest], bool], on_retry: Callable[[Problem], None]
) -> Manifest | None:
    """The first version of an object for which `done` is true, or None if it is deleted before. Raises Forbidden.

    The watch begins at the given version, so it also reports the last state of an object that is deleted at once.
    """
    metadata = start["metadata"]
    over: asyncio.Future[Manifest | None] = asyncio.get_running_loop().create_future()

    def changed(change: Replace | Event) -> None:
        for item in change.listing.items if isinstance(change, Replace) else [change.object]:
            if over.done() or item["metadata"].get("uid") != metadata["uid"]:
                continue
            if done(item):
                over.set_result(item)
            elif isinstance(change, Event) and change.type == "DELETED":
                over.set_result(None)

    def on_state(state: WatchState, problem: Problem | None) -> None:
        if problem is not None and state == WatchState.UNAVAILABLE:
            on_retry(problem)
        elif problem is not None and not over.done():
            over.set_exception(problem)

    namespace, fields = metadata.get("namespace", ""), f"metadata.name={metadata['name']}"
    listing = Listing([start], metadata.get("resourceVersion") or "")
    following = asyncio.create_task(
        follow(cluster, resource, changed, on_state, namespace=namespace, fields=fields, start=listing)
    )
    try:
        await asyncio.wait((over, following), return_when=asyncio.FIRST_COMPLETED)
        return over.result() if over.done() else following.result()
    finally:
        following.cancel()
        await asyncio.gather(following, return_exceptions=True)
