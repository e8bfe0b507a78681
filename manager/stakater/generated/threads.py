"""The threads that compare renderings. A tenant chooses their size, so one comparison can take seconds."""

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from weakref import WeakValueDictionary

from copyhold.apis.kind import Parent

THREADS = 3
"""They share the interpreter's lock with the event loop, so more of them would only slow it down."""


class Lane:
    """Runs one comparison at a time."""

    def __init__(self, pool: ThreadPoolExecutor) -> None:
        self._pool = pool
        self._turn = asyncio.Lock()

    async def run[**P, T](self, function: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a function in a thread. A thread cannot be cancelled, so the turn lasts until the function returns."""
        await self._turn.acquire()
        running = asyncio.get_running_loop().run_in_executor(self._pool, partial(function, *args, **kwargs))
        running.add_done_callback(lambda _: self._turn.release())
        return await asyncio.shield(running)


class ComparisonThreads:
    """A pool apart from the default one, which webhooks and inventories need. Its threads end when it is garbage collected."""

    def __init__(self) -> None:
        self._pool = ThreadPoolExecutor(THREADS, thread_name_prefix="comparison")
        self._lanes: WeakValueDictionary[str, Lane] = WeakValueDictionary()

    def lane(self, instance: Parent) -> Lane:
        """The instances of one namespace share a lane, and each cluster-scoped instance has its own."""
        return self._lanes.setdefault(instance.namespace or instance.uid, Lane(self._pool))
