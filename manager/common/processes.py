"""Starts and stops child processes so that none outlives its task, even if the task is cancelled during start or stop."""

import asyncio
import contextlib
from collections.abc import Awaitable, Mapping
from typing import Any

CHUNK = 1 << 20  # bytes


async def start(*command: str, environment: Mapping[str, str] | None = None, **options: Any) -> asyncio.subprocess.Process:
    """Start a process, with the `options` of `asyncio.create_subprocess_exec`. Raises OSError.

    asyncio would leak a process whose start is cancelled, so this kills it before it raises the cancellation.
    """
    starting = asyncio.ensure_future(asyncio.create_subprocess_exec(*command, env=environment, **options))
    try:
        return await asyncio.shield(starting)
    except asyncio.CancelledError:
        await _wait_uncancelled(_kill_when_started(starting))
        raise


async def end(process: asyncio.subprocess.Process) -> None:
    """Kill a process and wait for its exit. A cancellation is raised only after that. It is safe to call this twice."""
    with contextlib.suppress(ProcessLookupError):
        process.kill()
    if process.stdin is not None:
        process.stdin.close()
    await _wait_uncancelled(_wait_for_exit(process))


async def _kill_when_started(starting: asyncio.Future[asyncio.subprocess.Process]) -> None:
    with contextlib.suppress(OSError):  # it did not start, and the caller is already cancelled
        await end(await starting)


async def _wait_for_exit(process: asyncio.subprocess.Process) -> None:
    # asyncio also waits for EOF on the pipes, which it does not see until their output is read.
    for stream in (process.stdout, process.stderr):
        with contextlib.suppress(RuntimeError):  # another task is reading it
            while stream is not None and await stream.read(CHUNK):
                pass
    await process.wait()


async def _wait_uncancelled(work: Awaitable[Any]) -> None:
    """Wait for `work` even if this task is cancelled, and then raise the cancellation."""
    task = asyncio.ensure_future(work)
    cancelled = False
    while not task.done():
        try:
            await asyncio.shield(task)
        except asyncio.CancelledError:
            cancelled = True
    task.result()
    if cancelled:
        raise asyncio.CancelledError
