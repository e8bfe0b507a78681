"""The request and response types of the servers that extend `Listener`."""

from http import HTTPStatus
from typing import NamedTuple

from copyhold.apis.values import value_class

TEXT = "text/plain; charset=utf-8"


class Received(NamedTuple):
    """A received request. `target` is the path and query. `keep` is True if the client wants to reuse the connection."""

    method: str
    target: bytes
    headers: tuple[tuple[str, str], ...]
    body: bytes
    keep: bool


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
