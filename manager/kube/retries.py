"""Decides which failed requests are sent again, and when. These are the rules of client-go, plus a 429 without Retry-After."""

from apis.problems import Problem
from manager.transport.connections import Dropped, Interrupted
from manager.transport.endpoint import Response

RETRIES = 10
"""How often a request is sent again."""

PATIENCE = 30.0
"""Seconds after the first attempt in which a request may be sent again. After that, the caller's own back-off takes over."""

FIRST, LAST = 0.25, 4.0
"""Seconds before the first retry, and at most, if the server names no delay."""


def after_response(response: Response, retries: int) -> float | None:
    """Seconds to wait after a 429, or after a 5xx with Retry-After. None if the response is final."""
    asked = response.header("Retry-After")
    if response.status != 429 and (response.status < 500 or asked is None):
        return None
    seconds = (asked or "").strip()
    return float(seconds) if seconds.isdecimal() else _back_off(retries)


def after_failure(method: str, problem: Problem, retries: int) -> float | None:
    """Seconds to wait after the connection of a GET was reset. None otherwise: a write may have been executed."""
    reset = isinstance(problem, Interrupted) or isinstance(problem.__cause__, Dropped | ConnectionResetError)
    return _back_off(retries) if method == "GET" and reset else None


def _back_off(retries: int) -> float:
    return min(LAST, FIRST * 2.0**retries)
