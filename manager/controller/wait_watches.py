"""Watches the unmanaged objects that targets wait for."""

from collections.abc import Callable, Hashable
from itertools import islice

from copyhold.manager.controller.queue import Queue
from copyhold.manager.kube.interfaces import Event
from copyhold.manager.reconcile.context import Wait


class WaitWatches:
    """Runs at most `limit` watches, each for one object and one unit of a parent."""

    def __init__(self, queue: Queue[str], follow: Callable[..., object], end: Callable[[Hashable], None], limit: int) -> None:
        self._queue = queue
        self._follow = follow
        self._end = end
        self._limit = limit
        self._waits: dict[str, set[Wait]] = {}  # by the UID of the parent
        self._running: set[tuple[str, Wait]] = set()

    def put(self, uid: str, waits: set[Wait], *, keep: bool) -> None:
        """Set the objects that a parent waits for. With `keep`, the waits of other units remain."""
        before = self._waits.pop(uid, set())
        now = set(waits)
        if keep:
            units = {wait.unit for wait in waits}
            now |= {wait for wait in before if wait.unit not in units}
        if now:
            self._waits[uid] = now

        for wait in before - now:
            self._running.discard((uid, wait))
            self._end(("wait", uid, wait))

        free = max(self._limit - len(self._running), 0)
        unwatched = (wait for wait in now if (uid, wait) not in self._running)
        for wait in islice(unwatched, free):
            self._start(uid, wait)
            self._running.add((uid, wait))

    def _start(self, uid: str, wait: Wait) -> None:
        ready = False

        def handle(_event: Event) -> None:
            if ready:
                self._queue.add(uid, (wait.unit,))

        def seen() -> None:
            nonlocal ready
            ready = True
            self._queue.add(uid, (wait.unit,))

        self._follow(
            ("wait", uid, wait),
            wait.resource,
            handle,
            namespace=wait.namespace,
            fields=f"metadata.name={wait.name}",
            metadata=True,
            seen=seen,
        )
