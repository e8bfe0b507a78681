"""The HTTP layer of the tests' client, built directly on httpcore.

The per-request overhead of httpx took a fifth of the CPU time of the test processes.
"""

import json
import ssl
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

import httpcore

Headers = Sequence[tuple[str, str]]

AGENT = "copyhold-tests"
"""The User-Agent, which the server uses as the default field manager."""

_BROKEN = (httpcore.NetworkError, httpcore.ProtocolError, httpcore.TimeoutException)
_PATH = "/:?&=%,+~@!$'()*;"  # the characters that stay unquoted in a path with a query


class Broken(Exception):
    """There was no response: the connection failed, was cut, or timed out."""


class Closed(Broken):
    """The connection was closed before the response began."""


@dataclass(frozen=True, slots=True)
class Answer:
    """A response. Header names are in lower case, and repeated headers are joined by commas."""

    status: int
    headers: Mapping[str, str]
    content: bytes

    @property
    def body(self) -> Any:
        """The parsed JSON, or the text. /openapi/v3 serves JSON as text/plain."""
        if "json" in self.headers.get("content-type", "") or self.content.startswith(b"{"):
            return json.loads(self.content)
        return self.content.decode(errors="replace")


def trusting(ca: Path) -> ssl.SSLContext:
    """A client's TLS context for this certificate authority."""
    return ssl.create_default_context(cafile=str(ca))


class Exchange:
    """Connections to one server that threads share. `seconds` limits each wait, and not the whole request."""

    def __init__(self, url: str, trust: ssl.SSLContext | None, seconds: float) -> None:
        self._url = url.rstrip("/")
        self._seconds = seconds
        self._trust = trust
        self._pools: list[httpcore.ConnectionPool] = []
        self._idle: list[httpcore.ConnectionPool] = []

    def close(self) -> None:
        """Close all connections."""
        for pool in self._pools:
            pool.close()

    @contextmanager
    def _borrowed(self) -> Iterator[httpcore.ConnectionPool]:
        """A pool for one request. A pool that threads share can take a response for a disconnect, and close a busy socket."""
        try:
            pool = self._idle.pop()
        except IndexError:
            pool = httpcore.ConnectionPool(self._trust, keepalive_expiry=5.0)
            self._pools.append(pool)
        try:
            yield pool
        finally:
            self._idle.append(pool)

    def request(self, method: str, path: str, query: Mapping[str, str], headers: Headers, content: str | None = None) -> Answer:
        """Send one request and read its response. Raises Broken."""
        with _telling(), self._borrowed() as pool:
            answer = pool.request(
                method,
                self._target(path, query),
                headers=_sent(headers),
                content=None if content is None else content.encode(),
                extensions=_timeout(self._seconds),
            )
        return Answer(answer.status, _joined(answer.headers), answer.content)

    @contextmanager
    def stream(
        self, path: str, query: Mapping[str, str], headers: Headers, seconds: float
    ) -> Iterator[tuple[int, Iterator[bytes]]]:
        """The status and the chunks of a streamed response. `seconds` limits the wait for each chunk. Raises Broken."""
        with (
            _telling(),
            self._borrowed() as pool,
            pool.stream("GET", self._target(path, query), headers=_sent(headers), extensions=_timeout(seconds)) as answer,
        ):
            yield answer.status, answer.iter_stream()

    def _target(self, path: str, query: Mapping[str, str]) -> str:
        more = f"{'&' if '?' in path else '?'}{urlencode(query, quote_via=quote)}" if query else ""
        return f"{self._url}{quote(path, safe=_PATH)}{more}"


def lines(pieces: Iterator[bytes]) -> Iterator[bytes]:
    """Split a stream of chunks into lines."""
    rest = b""
    for piece in pieces:
        *whole, rest = (rest + piece).split(b"\n")
        yield from whole
    if rest:
        yield rest


@contextmanager
def _telling() -> Iterator[None]:
    try:
        yield
    except httpcore.RemoteProtocolError as error:
        raise Closed(str(error)) from error
    except _BROKEN as error:
        raise Broken(f"{type(error).__name__}: {error}") from error


def _sent(headers: Headers) -> list[tuple[str, str]]:
    return [("User-Agent", f"{AGENT}/1.0"), *headers]


def _timeout(seconds: float) -> dict[str, Any]:
    return {"timeout": dict.fromkeys(("connect", "read", "write", "pool"), seconds)}


def _joined(headers: Sequence[tuple[bytes, bytes]]) -> dict[str, str]:
    joined: dict[str, str] = {}
    for name, value in headers:
        key, text = name.decode("latin-1").lower(), value.decode("latin-1")
        joined[key] = f"{joined[key]}, {text}" if key in joined else text
    return joined
