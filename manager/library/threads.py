"""Makes the library thread-safe: an event loop for blocking calls, and one call at a time for each owner."""

import asyncio
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Hashable
from concurrent.futures import Future
from contextlib import asynccontextmanager
from typing import Any

from copyhold.manager.library.errors import InvalidInput

CLOSED = "the connection is closed: use the manager inside the block of `copyhold.connect()`, and in the same process"

_guard = threading.RLock()  # the garbage collector can close an abandoned `turn` at any point
_queues: dict[Hashable, dict[Future[None], int]] = {}
"""For each owner, the calls in their order: a future that starts the call, and the thread of its event loop."""


@asynccontextmanager
async def turn(owner: Hashable) -> AsyncIterator[None]:
    """Wait for the earlier calls for this owner, in all threads and event loops."""
    start: Future[None] = Future()
    start.set_running_or_notify_cancel()  # a cancelled task cannot cancel it then
    try:
        with _guard:
            _queues.setdefault(owner, {})[start] = threading.get_ident()
            _start_first(owner)
        if not start.done():
            await asyncio.wrap_future(start)
        yield
    finally:
        with _guard:
            del _queues[owner][start]
            _start_first(owner)


def _start_first(owner: Hashable) -> None:
    if (first := next(iter(_queues[owner]), None)) is None:
        del _queues[owner]
    elif not first.done():
        first.set_result(None)


def check_may_block(owner: Hashable) -> None:
    """Raise InvalidInput if this thread would wait for a call that needs its own event loop."""
    with _guard:
        if threading.get_ident() in _queues.get(owner, {}).values():
            raise InvalidInput("an asynchronous call for this owner runs in this thread: use `async with` for this call too")


class LoopThread:
    """An event loop in a thread of its own, in which any thread can run a coroutine."""

    def __init__(self) -> None:
        self._lock, self._closed = threading.Lock(), False
        self._calls: set[asyncio.Task[Any] | None] = set()
        self._stop = asyncio.Event()
        started: Future[asyncio.AbstractEventLoop] = Future()
        self._thread = threading.Thread(target=asyncio.run, args=(self._serve(started),), name="copyhold", daemon=True)
        self._thread.start()
        self._loop = started.result()

    async def _serve(self, started: Future[asyncio.AbstractEventLoop]) -> None:
        started.set_result(asyncio.get_running_loop())
        await self._stop.wait()

    def run[T](self, call: Coroutine[Any, Any, T]) -> T:
        """The result of the coroutine. KeyboardInterrupt cancels it. Raises InvalidInput after `close`, and after a fork."""
        with self._lock:
            if self._closed or not self._thread.is_alive():
                call.close()
                raise InvalidInput(CLOSED)
            future = asyncio.run_coroutine_threadsafe(self._track(call), self._loop)
        try:
            return future.result()
        finally:
            future.cancel()

    async def _track[T](self, call: Coroutine[Any, Any, T]) -> T:
        self._calls.add(task := asyncio.current_task())
        try:
            return await call
        finally:
            self._calls.discard(task)

    def close(self, last: Callable[[], Awaitable[None]] | None = None) -> None:
        """Wait for the calls of other threads, await `last`, and end the thread."""

        async def finish() -> None:
            await asyncio.gather(*filter(None, self._calls), return_exceptions=True)  # their own threads raise the errors
            if last is not None:
                await last()

        with self._lock:
            self._closed = True
        if not self._thread.is_alive():
            return
        try:
            asyncio.run_coroutine_threadsafe(finish(), self._loop).result()
        finally:
            self._loop.call_soon_threadsafe(self._stop.set)
            self._thread.join()
