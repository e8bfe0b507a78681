"""The request and response types of the HTTP servers, and the embedded cluster's HTTP/1.1 request parser."""

from collections.abc import Callable
from http import HTTPStatus
from typing import Any, NamedTuple

import httptools

from copyhold.apis.values import value_class

LONGEST_HEADERS = 1 << 20
"""The maximum size of the request line and the headers together, in bytes."""

TEXT = "text/plain; charset=utf-8"
PROCEED = b"HTTP/1.1 100 Continue\r\n\r\n"
REFUSAL = b"HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"


class Received(NamedTuple):
    """A received request. `target` is the path and query. `keep` is True if the client wants to reuse the connection."""

    method: str
    target: bytes
    headers: tuple[tuple[str, str], ...]
    body: bytes
    keep: bool


class Receiver:
    """Parses bytes into requests, and calls `whole` as soon as a request is complete.

    A body that is too long is cut to `longest` + 1 bytes, so that the caller can detect it. `proceed` is called when a client
    waits for `100 Continue`.
    """

    def __init__(self, whole: Callable[[Received], None], proceed: Callable[[], None], *, longest: int) -> None:
        self._parser: Any = httptools.HttpRequestParser(self)
        self._whole = whole
        self._proceed = proceed
        self._longest = longest
        self._begin()

    def feed(self, data: bytes) -> bool:
        """Parse more data. Returns False for invalid HTTP/1.1 or an upgrade; the caller must then send REFUSAL and close."""
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserUpgrade, httptools.HttpParserError:
            return False
        return True

    # The parser's callbacks.

    def on_message_begin(self) -> None:
        """Start a new request."""
        self._begin()

    def on_url(self, url: bytes) -> None:
        """Add a piece of the request target."""
        self._target += url
        self._count(len(url))

    def on_header(self, name: bytes, value: bytes) -> None:
        """Add a header."""
        self._headers.append((name.decode("latin-1"), value.decode("latin-1")))
        self._count(len(name) + len(value))

    def on_headers_complete(self) -> None:
        """Handle `Expect: 100-continue`."""
        if any(name.lower() == "expect" and value.lower() == "100-continue" for name, value in self._headers):
            self._proceed()

    def on_body(self, piece: bytes) -> None:
        """Add a piece of the body."""
        if len(self._body) <= self._longest:
            self._body += piece[: self._longest + 1 - len(self._body)]

    def on_message_complete(self) -> None:
        """Pass on the complete request."""
        method, keep = self._parser.get_method().decode("latin-1"), self._parser.should_keep_alive()
        self._whole(Received(method, self._target, tuple(self._headers), bytes(self._body), keep))

    def _begin(self) -> None:
        self._target = b""
        self._headers: list[tuple[str, str]] = []
        self._body = bytearray()
        self._size = 0

    def _count(self, size: int) -> None:
        self._size += size
        if self._size > LONGEST_HEADERS:
            raise httptools.HttpParserError("headers too long")


@value_class
class Answer:
    """A complete HTTP response."""

    status: HTTPStatus
    body: bytes
    content_type: str = TEXT
    allow: str = ""

    def wire(self, *, head: bool = False, keep: bool = False) -> bytes:
        """The bytes to send. `head` omits the body but keeps its length (RFC 9110, 9.3.2). `keep` keeps the connection open."""
        lines = [
            f"HTTP/1.1 {self.status.value} {self.status.phrase}",
            f"Content-Type: {self.content_type}",
            f"Content-Length: {len(self.body)}",
            *([] if keep else ["Connection: close"]),
            *([f"Allow: {self.allow}"] if self.allow else []),
        ]
        return "\r\n".join([*lines, "", ""]).encode("latin-1") + (b"" if head else self.body)


def plain(status: HTTPStatus, text: str, *, allow: str = "") -> Answer:
    """A response with one line of text."""
    return Answer(status, f"{text}\n".encode(), allow=allow)
