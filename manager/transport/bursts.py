"""Delivers the responses to concurrent requests in bursts.

If a process sleeps between responses, its code and data are evicted from the CPU's caches each time. Handling a dozen responses
in a row takes much less CPU time, and the other requests keep the server busy meanwhile.
"""

import asyncio

from copyhold.manager.transport.endpoint import Response

LONGEST = 0.05
"""Seconds for which a response waits at most."""


class Bursts:
    """A response waits until half of the concurrent requests are answered, but no longer than its own request took."""

    def __init__(self) -> None:
        self._waiting: list[tuple[asyncio.Future[Response], Response]] = []
        self._timer: asyncio.Handle | None = None

    def add(self, future: asyncio.Future[Response], response: Response, seconds: float, unanswered: int) -> None:
        """Add the response to a request that took `seconds`."""
        self._waiting.append((future, response))
        if len(self._waiting) >= unanswered:
            self.deliver()
        elif self._timer is None:
            self._timer = future.get_loop().call_later(min(seconds, LONGEST), self.deliver)

    def deliver(self) -> None:
        """Deliver all waiting responses now, in the order of their arrival."""
        waiting, self._waiting = self._waiting, []
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        for future, response in waiting:
            if not future.done():  # it may have been cancelled
                future.set_result(response)
