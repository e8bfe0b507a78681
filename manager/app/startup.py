"""Retries the steps of the controller's startup until the API server answers."""

import asyncio
import socket
import ssl
from collections.abc import Awaitable, Callable
from itertools import count
from time import monotonic

import structlog

from copyhold.apis.problems import Blocked, Conflict, Gone, Problem, Stale, Unavailable
from copyhold.policy.delays import exponential

log = structlog.get_logger("copyhold")


FIRST, LAST = 0.25, 5.0
"""The first and the longest delay between two attempts, in seconds."""

UNREACHABLE = 20.0
"""Seconds after which the start fails if the server has refused every connection: the address is then probably wrong."""

WARM_UP = 60.0
"""Seconds after a restore of etcd in which refusals are retried too. The API server is still loading its CRDs and roles."""


class Startup:
    """Runs the steps of one startup. `waiting` has the step that is being retried and its error, for `/readyz`."""

    def __init__(
        self,
        clock: Callable[[], float] = monotonic,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
        *,
        restored: bool = False,
    ) -> None:
        self.waiting: list[str] = []
        self._clock = clock
        self._sleep = sleep
        self._began = clock()
        self._reached = self._restored = restored

    async def step[T](self, what: str, attempt: Callable[[], Awaitable[T]]) -> T:
        """Return the result of `attempt`, and retry it after a transient error. Raises the errors that a user must fix."""
        for failures in count():
            try:
                result = await attempt()
                break
            except Gone, Conflict:
                raise
            except (Unavailable, Stale, Blocked) as problem:  # Stale: another replica is starting too, and wrote first
                if isinstance(problem, Blocked) and not (self._restored and self._clock() - self._began < WARM_UP):
                    raise
                self._failed(what, problem)
                await self._sleep(exponential(failures, FIRST, LAST))
        self.waiting, self._reached = [], True
        return result

    def _failed(self, what: str, problem: Problem) -> None:
        self.waiting = [f"{what}: {problem}"]
        cause = problem.__cause__
        if isinstance(cause, ssl.SSLCertVerificationError) and not self._reached:
            raise problem
        self._reached = self._reached or not isinstance(cause, ConnectionRefusedError | socket.gaierror)
        if self._reached:
            log.warning("start delayed", step=what, message=str(problem))
        elif self._clock() - self._began >= UNREACHABLE:
            raise problem
