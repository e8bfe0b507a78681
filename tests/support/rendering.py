"""Rendering for all tests of a process: the processes that it takes start once, and not for each manager anew."""

import asyncio
import atexit
import threading
from dataclasses import dataclass
from functools import cache
from typing import Any

import uvloop

from apis.problems import Unavailable
from manager.render.pool import Renderer
from manager.render.wire import WorkerLimits
from tests.support.timeouts import scaled

WORKERS = 2
LIMITS = WorkerLimits(wall=scaled(15), template_steps=1_000_000)
"""What is tested is what comes out, and no hurry of the machine; the bound on time has tests of its own.

The low step limit ends a runaway template within a second.
"""


class Shared(Renderer):
    """A renderer whose work is done by processes that outlive it, and that others have as well."""

    def __init__(self) -> None:
        super().__init__(limits=LIMITS)

    async def _ask(self, frame: bytes, needs: str) -> list[Any]:
        if self._closed:
            raise Unavailable("the renderer is closed")
        home = _home()
        return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(home.renderer._ask(frame, needs), home.loop))

    async def _ask_long(self, frame: bytes) -> dict[str, Any] | None:
        home = _home()
        return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(home.renderer._ask_long(frame), home.loop))


@dataclass(frozen=True)
class _Home:
    """Where the processes are kept: an event loop of its own, since those of managers end."""

    renderer: Renderer
    loop: asyncio.AbstractEventLoop
    thread: threading.Thread

    def close(self) -> None:
        asyncio.run_coroutine_threadsafe(self.renderer.close(), self.loop).result(scaled(10))
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(scaled(10))
        self.loop.close()


@cache
def _home() -> _Home:
    loop = uvloop.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, name="rendering", daemon=True)
    home = _Home(Renderer(workers=WORKERS, limits=LIMITS), loop, thread)
    thread.start()
    atexit.register(home.close)
    return home
