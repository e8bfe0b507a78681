"""Finds the background tasks that have ended, and the reconciles that make no progress."""

import asyncio
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from time import monotonic
from typing import Any

STUCK = 600.0
"""Seconds after which a reconcile is stuck if none of its requests has ended. Their timeouts are far shorter."""


@dataclass(slots=True)
class _Reconcile:
    clock: Callable[[], float]
    last: float
    renders: int = 0


_CURRENT: ContextVar[_Reconcile | None] = ContextVar("reconcile", default=None)


def advanced() -> None:
    """Record that a request of the current reconcile has ended, with any result."""
    if (current := _CURRENT.get()) is not None:
        current.last = current.clock()


@contextmanager
def rendering() -> Iterator[None]:
    """Exclude this block from the stuck check. Renders have their own limits, and a slow template must not restart a replica."""
    current = _CURRENT.get() or _Reconcile(monotonic, 0.0)
    current.renders += 1
    try:
        yield
    finally:
        current.renders -= 1
        advanced()


class Progress:
    """Tracks when each running reconcile last made progress."""

    def __init__(self, clock: Callable[[], float] = monotonic) -> None:
        self._clock = clock
        self._running: dict[str, _Reconcile] = {}

    @contextmanager
    def of(self, uid: str) -> Iterator[None]:
        """Within this block, and in the tasks that it starts, progress counts for this parent."""
        self._running[uid] = _Reconcile(self._clock, self._clock())
        token = _CURRENT.set(self._running[uid])
        try:
            yield
        finally:
            del self._running[uid]
            _CURRENT.reset(token)

    def is_quiet(self, uid: str, seconds: float) -> bool:
        """Whether a running reconcile has completed neither a request nor a render for this long."""
        return uid in self._running and self._clock() - self._running[uid].last >= seconds

    def stuck(self) -> list[str]:
        """The UIDs of the parents whose reconcile is stuck."""
        return [uid for uid, each in tuple(self._running.items()) if not each.renders and self._clock() - each.last > STUCK]


def ended(tasks: Iterable[asyncio.Task[Any]]) -> list[str]:
    """One line for each of these endless tasks that has ended. The text of an exception may quote an object, and is omitted."""
    return [f"the task {_title(task)} has ended ({_cause(task)})" for task in tuple(tasks) if task.done()]


def _title(task: asyncio.Task[Any]) -> str:
    name = task.get_name()
    return getattr(task.get_coro(), "__qualname__", name) if name.startswith("Task-") else name


def _cause(task: asyncio.Task[Any]) -> str:
    if task.cancelled():
        return "cancelled"
    return type(error).__name__ if (error := task.exception()) else "no error"
