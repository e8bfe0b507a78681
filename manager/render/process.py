"""Starts one worker process, and exchanges frames with it."""

import asyncio
import contextlib
import os
import sys
from dataclasses import asdict
from time import monotonic
from typing import Any

import orjson

from copyhold.manager.common import processes
from copyhold.manager.common.plan_memory import keep
from copyhold.manager.common.turns import TURN
from copyhold.manager.render import wire

LIBRARIES = ("jinja2", "markupsafe", "orjson", "yaml", "re2", "tzdata", "cryptography", "_cffi_backend", "bcrypt")
"""The libraries that a worker must be able to import, wherever they are installed."""


class Ended(Exception):
    """The process exited without an answer."""


class Overran(Exception):
    """The process exceeded its timeout and was killed."""

    def __init__(self, bound: float) -> None:
        super().__init__(bound)
        self.bound = bound


class Worker:
    """One worker process. It is killed if a request times out or is cancelled."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process
        self.knows: set[str] = set()  # the engines that it has loaded (`wire.CEL`, ...)
        self.paused = False  # whether a long render waits in it

    @classmethod
    async def start(cls, limits: wire.WorkerLimits) -> Worker:
        """Start a process and wait until it is ready. Raises OSError, Ended and Overran."""
        process = await processes.start(
            sys.executable,
            *("-s", "-P", "-m", "copyhold.manager.render.worker"),
            *(orjson.dumps(asdict(limits)).decode(), str(os.getpid())),
            environment=wire.environment(LIBRARIES),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.DEVNULL,  # a traceback may quote a value
            cwd="/",
        )
        worker = cls(process)
        await worker._with_timeout(worker._receive(limits), limits.start)
        return worker

    @property
    def alive(self) -> bool:
        """True while the process is running."""
        return self._process.returncode is None

    async def ask(self, frame: bytes, limits: wire.WorkerLimits, bound: float) -> Any:
        """The decoded answer, within `bound` seconds. Raises Overran and Ended."""
        started = monotonic()
        try:
            return await self._with_timeout(self._exchange(frame, limits), bound)
        finally:
            TURN.get().usage.render_seconds += monotonic() - started

    async def load(self, engines: str, limits: wire.WorkerLimits) -> None:
        """Load these engines, which are separated by spaces."""
        for engine in set(engines.split()) - self.knows:
            await self.ask(orjson.dumps({"op": "prepare", "what": engine}), limits, limits.start)
            self.knows.add(engine)

    async def end(self) -> None:
        """Close the process's stdin so that it exits, and kill it if it does not. Safe to call again."""
        if self._process.stdin is not None:
            self._process.stdin.close()
        try:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(1):
                    await self._process.wait()
        finally:
            await self._kill()

    async def _with_timeout(self, work: Any, bound: float) -> Any:
        try:
            async with asyncio.timeout(bound):
                return await work
        except TimeoutError:
            await self._kill()
            raise Overran(bound) from None
        except OSError, EOFError, orjson.JSONDecodeError:
            await self._kill()
            raise Ended from None
        except BaseException:
            await self._kill()
            raise

    async def _exchange(self, frame: bytes, limits: wire.WorkerLimits) -> Any:
        stdin = self._process.stdin
        if stdin is None or not self.alive:
            raise EOFError
        stdin.write(wire.length(len(frame)) + frame)
        await stdin.drain()
        return await self._receive(limits)

    async def _receive(self, limits: wire.WorkerLimits) -> Any:
        stdout = self._process.stdout
        if stdout is None:
            raise EOFError
        size = int.from_bytes(await stdout.readexactly(wire.HEADER), "big")
        if size > 2 * limits.answer + limits.job + limits.largest + wire.MIB:
            raise EOFError  # no valid answer is this large
        keep(size)
        return orjson.loads(await stdout.readexactly(size))

    async def _kill(self) -> None:
        await processes.end(self._process)
