"""Render workers that all tests of a process share, so that they start only once."""

import asyncio
import atexit
import threading
from dataclasses import dataclass
from functools import cache
from typing import Any

import uvloop

from copyhold.apis.problems import Unavailable
from copyhold.manager.render.dispatch import Dispatcher
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.wire import WorkerLimits
from tests.support.timeouts import scaled

WORKERS = 2
LIMITS = WorkerLimits(wall=scaled(15), template_steps=1_000_000)
"""A generous time limit, so that a busy machine fails no test. The time limit has its own tests.

The low step limit ends a runaway template within a second.
"""


class Shared(Renderer):
    """A renderer that uses the shared workers, which outlive it."""

    def __init__(self) -> None:
        super().__init__(limits=LIMITS, dispatcher=Forwarder(LIMITS))


class Forwarder(Dispatcher):
    """Passes each request to the shared workers."""

    async def warm(self) -> None:
        """The first request starts a shared worker."""

    async def ask(self, frame: bytes, needs: str) -> list[Any]:
        if self._closed:
            raise Unavailable("the renderer is closed")
        home = _home()
        return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(home.dispatcher.ask(frame, needs), home.loop))

    async def ask_long(self, frame: bytes) -> dict[str, Any] | None:
        home = _home()
        return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(home.dispatcher.ask_long(frame), home.loop))


@dataclass(frozen=True)
class _Home:
    """The event loop of the shared workers, which outlives the loops of the controllers."""

    dispatcher: Dispatcher
    loop: asyncio.AbstractEventLoop
    thread: threading.Thread

    def close(self) -> None:
        asyncio.run_coroutine_threadsafe(self.dispatcher.close(), self.loop).result(scaled(10))
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(scaled(10))
        self.loop.close()


@cache
def _home() -> _Home:
    loop = uvloop.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, name="rendering", daemon=True)
    home = _Home(Dispatcher(LIMITS, WORKERS), loop, thread)
    thread.start()
    atexit.register(home.close)
    return home
