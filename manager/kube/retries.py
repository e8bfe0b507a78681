"""Decides which failed requests are sent again, and when.

These are the rules of client-go, plus a 429 without Retry-After, and a read that a proxy has answered with an error page.
"""

from collections.abc import Awaitable, Callable
from contextlib import suppress

from copyhold.apis.problems import Problem
from copyhold.manager.kube.errors import is_status
from copyhold.manager.transport.connections import Dropped, Interrupted
from copyhold.manager.transport.endpoint import Response
from copyhold.policy.delays import exponential

RETRIES = 10
"""How many times a request is retried."""

PAGE_RETRIES = 2
"""How many times a read is retried after an error page.

Otherwise a task of many reads would rarely succeed behind a bad proxy.
"""

PATIENCE = 30.0
"""Seconds after the first attempt in which a request may be sent again. After that, the caller's own back-off takes over."""

FIRST, LAST = 0.25, 4.0
"""The first and the longest delay before a retry, in seconds, if the server requests no delay."""


def after_response(method: str, response: Response, retries: int) -> float | None:
    """Seconds to wait after a transient error response. None if the request is not repeated."""
    asked = response.header("Retry-After")
    if response.status != 429 and (response.status < 500 or asked is None):
        return _back_off(retries) if method == "GET" and retries < PAGE_RETRIES and not is_status(response.body) else None
    seconds = (asked or "").strip()
    return float(seconds) if seconds.isdecimal() else _back_off(retries)


def after_failure(method: str, problem: Problem, retries: int) -> float | None:
    """Seconds to wait after the connection of a GET was reset. None otherwise: a write may have been executed."""
    reset = isinstance(problem, Interrupted) or isinstance(problem.__cause__, Dropped | ConnectionResetError)
    return _back_off(retries) if method == "GET" and reset else None


def _back_off(retries: int) -> float:
    return exponential(retries, FIRST, LAST)


async def retry_on[T](outdated: type[Problem], attempt: Callable[[], Awaitable[T]], attempts: int) -> T:
    """Repeat an attempt at once while it raises `outdated`. The problem of the last attempt is raised."""
    for _ in range(attempts - 1):
        with suppress(outdated):  # the next attempt reads the objects again
            return await attempt()
    return await attempt()
