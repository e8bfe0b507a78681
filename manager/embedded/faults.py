"""Injects faults between a client and the embedded API server, to test how the client handles them.

    cluster.intercept = faults = Faults()
    faults.at(3, Drop, Match(verb="patch", resource="configmaps"))      # the third such request from now on
    faults.always(lambda: Fail(429, retry_after=1), Match(sender=token))

| Fault | What the client sees | Is the request executed? |
| --- | --- | --- |
| `Drop` | the connection closes | no |
| `Delay` | a late response | yes, after the delay |
| `Fail` | a Status: 429 (with Retry-After), 500, 503, 410 ... | no |
| `CutAnswer`, `FailAnswer` | the connection closes, or a Status | yes |
| `CutStream` | a watch that breaks off after some lines | |
| `Gap` | a watch that omits events and ends a while later | |
| `ExpireWatch` | a watch whose only event is the error 410 | |
| `Strike` | the connection closes after a callback of the test has run | before: no, after: yes |

`Reborn` stops a server and starts it again with the same data.
"""

# ruff: noqa: ARG002 - the methods of Fault take what any of them may need

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Self

from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.status import StatusError, expired
from copyhold.manager.embedded.apiserver.http import Cut, Fault, Intercept
from copyhold.manager.embedded.apiserver.server import Answer, failure
from copyhold.manager.embedded.apiserver.watching import Watch, error_line
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.embedded.meta.request import Reply, Request, place

_REASONS = {
    410: ("Expired", "The resourceVersion for the provided request is too old."),
    429: ("TooManyRequests", "the server has received too many requests and has asked us to try again later"),
    500: ("InternalError", "an error on the server has prevented the request from succeeding"),
    503: ("ServiceUnavailable", "the server is currently unable to handle the request"),
    504: ("Timeout", "the server was unable to return a response in the time allotted"),
}


def status_error(code: int, retry_after: int = 0) -> StatusError:
    """Build a typical server error with this code. `retry_after` is in seconds, or 0 for no Retry-After header."""
    reason, message = _REASONS.get(code, ("", f"the server answers {code}"))
    return StatusError(code, reason, message, retry_after=retry_after)


# Selecting requests.


@value_class
class Match:
    """Selects requests. An empty field matches everything.

    `sender` is a bearer token, and `user` is the impersonated user. `page` matches only requests with a continue token.
    """

    method: str = ""
    verb: str = ""  # an RBAC verb: get, list, watch, create, update, patch, delete
    resource: str = ""  # the plural
    namespace: str = ""
    name: str = ""
    user: str = ""
    sender: str = ""
    page: bool = False

    def __call__(self, request: Request) -> bool:
        """Return True if the request matches."""
        if self.sender and request.header("authorization") != f"Bearer {self.sender}":
            return False
        if self.method not in ("", request.method) or self.user not in ("", request.header("impersonate-user")):
            return False
        if self.page and not request.parameter("continue"):
            return False
        asked = (self.verb, self.resource, self.namespace, self.name)
        if not any(asked):
            return True
        where = place(request)
        found = (where.verb, where.resource, where.namespace, where.name) if where is not None else ("", "", "", "")
        return all(wanted in ("", had) for wanted, had in zip(asked, found, strict=True))


ANY = Match()

Make = Callable[[], Fault]
"""Creates the fault for one request. It is a Fault class, or a function that supplies the arguments."""


@dataclass(slots=True)
class _Rule:
    match: Match
    make: Make
    number: int  # 0 means every matching request
    seen: int = 0


@dataclass
class Faults:
    """An `Intercept` that injects faults by rules. `hits` lists the affected requests in order."""

    hits: list[Request] = field(default_factory=list)
    _rules: list[_Rule] = field(default_factory=list)

    def at(self, number: int, make: Make, match: Match = ANY) -> Self:
        """Inject a fault once, into the n-th matching request from now. The first is 1."""
        self._rules.append(_Rule(match, make, number))
        return self

    def always(self, make: Make, match: Match = ANY) -> Self:
        """Inject a fault into every matching request, until `clear` is called."""
        self._rules.append(_Rule(match, make, 0))
        return self

    def clear(self) -> None:
        """Remove all rules."""
        self._rules.clear()

    def __call__(self, request: Request) -> Fault | None:
        """Return the fault for a request, or None.

        Every matching rule counts the request, and the first rule that is due applies.
        """
        due: _Rule | None = None
        for rule in self._rules:
            if rule.match(request):
                rule.seen += 1
                if due is None and rule.number in (0, rule.seen):
                    due = rule
        if due is None:
            return None
        self.hits.append(request)
        return due.make()


# The faults.


class Drop(Fault):
    """Closes the connection without executing the request."""

    async def before(self, request: Request) -> Reply | None:
        """Close the connection."""
        raise Cut


class Delay(Fault):
    """Executes the request after a delay of `seconds`."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds

    async def before(self, request: Request) -> Reply | None:
        """Wait."""
        await asyncio.sleep(self._seconds)
        return None


class Fail(Fault):
    """Returns an error without executing the request. `retry_after` is in seconds, or 0 for no Retry-After header."""

    def __init__(self, code: int, *, retry_after: int = 0) -> None:
        self._error = status_error(code, retry_after)

    async def before(self, request: Request) -> Reply | None:
        """Return the error."""
        return failure(self._error)


class CutAnswer(Fault):
    """Executes the request, and closes the connection without a response."""

    async def after(self, request: Request, answer: Answer) -> Answer:
        """Close the connection."""
        _stop_if_watch(answer)
        raise Cut


class FailAnswer(Fault):
    """Executes the request, but returns an error."""

    def __init__(self, code: int) -> None:
        self._error = status_error(code)

    async def after(self, request: Request, answer: Answer) -> Answer:
        """Return the error."""
        _stop_if_watch(answer)
        return failure(self._error)


class CutStream(Fault):
    """Closes the connection of a watch after `lines` events. Other requests are not affected."""

    def __init__(self, lines: int = 0) -> None:
        self._left = lines

    def line(self, line: bytes) -> bytes | None:
        """Pass the event, or close the connection if the limit is reached."""
        if self._left == 0:
            raise Cut
        self._left -= 1
        return line


class Gap(Fault):
    """Drops all events of a watch after the first `lines`. The watch ends normally `seconds` after the first dropped event."""

    def __init__(self, lines: int = 0, seconds: float = 0.2) -> None:
        self._left = lines
        self._seconds = seconds
        self._watch: Watch | None = None

    async def after(self, request: Request, answer: Answer) -> Answer:
        """Store the watch."""
        self._watch = answer if isinstance(answer, Watch) else None
        return answer

    def line(self, line: bytes) -> bytes | None:
        """Pass the event, or drop it if the limit is reached."""
        if self._left > 0:
            self._left -= 1
            return line
        if self._watch is not None:
            asyncio.get_running_loop().call_later(self._seconds, _end_stream, self._watch)
            self._watch = None
        return None


class ExpireWatch(Fault):
    """Makes a watch fail because its resourceVersion is too old."""

    async def after(self, request: Request, answer: Answer) -> Answer:
        """Replace the stream with one ERROR event."""
        if not isinstance(answer, Watch):
            return answer
        answer.end()
        return Reply(200, error_line(expired("too old resource version")))


class Strike(Fault):
    """Runs a callback of the test, which may stop the client or restart the server, and then closes the connection."""

    def __init__(self, blow: Callable[[], object], *, late: bool = False) -> None:
        self._callback = blow
        self._late = late  # execute the request first

    async def before(self, request: Request) -> Reply | None:
        """Unless `late` is set, run the callback and close the connection."""
        if self._late:
            return None
        self._callback()
        raise Cut

    async def after(self, request: Request, answer: Answer) -> Answer:
        """Run the callback and close the connection."""
        _stop_if_watch(answer)
        self._callback()
        raise Cut


def _stop_if_watch(answer: Answer) -> None:
    if isinstance(answer, Watch):
        answer.end()


def _end_stream(watch: Watch) -> None:
    watch.ended = True
    watch.wake()


# Restarting the server.


class Reborn:
    """An embedded cluster with persistent data. It can restart with the same objects, port, CA and tokens.

    `intercept` stays in effect across restarts, and can be set at any time.
    """

    cluster: Embedded

    def __init__(
        self, data: Path, *, users: Mapping[str, Sequence[str]] | None = None, intercept: Intercept | None = None
    ) -> None:
        self._data = data
        self._users = users
        self.intercept = intercept
        self._generation = 0
        self._restarting: asyncio.Task[None] | None = None

    async def __aenter__(self) -> Self:
        await self._start(0)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.settled()
        await self.cluster.__aexit__(None, None, None)

    async def _start(self, port: int) -> None:
        intercept = partial(self._fault_for, self._generation)
        self.cluster = Embedded(port=port, data=self._data, users=self._users, intercept=intercept)
        await self.cluster.__aenter__()

    def _fault_for(self, life: int, request: Request) -> Fault | None:
        if life != self._generation:
            return Drop()  # this connection belongs to a server that has stopped
        return self.intercept(request) if self.intercept is not None else None

    async def _restart(self, pause: float) -> None:
        port = int(self.cluster.url.rpartition(":")[2])
        self._generation += 1
        await self.cluster.__aexit__(None, None, None)
        await asyncio.sleep(pause)
        await self._start(port)

    def restart(self, pause: float = 0.0) -> None:
        """Restart in a background task, with `pause` seconds of downtime. Does nothing during a restart. Use it with `Strike`."""
        if self._restarting is None or self._restarting.done():
            self._restarting = asyncio.get_running_loop().create_task(self._restart(pause))

    async def settled(self) -> None:
        """Wait until a running restart has finished."""
        if self._restarting is not None:
            await self._restarting
