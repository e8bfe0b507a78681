"""A webhook receiver on loopback whose responses a test chooses."""

import hmac
import json
import socket
import ssl
import threading
from base64 import b64encode
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self

from tests.support.api import Manifest, ref
from tests.support.controller_rbac import NAMESPACE

KEY = b"0123456789abcdef0123456789abcdef"
WRITTEN_KEY = f"whsec_{b64encode(KEY).decode()}"
TOKEN = "s3cr3t-t0ken"
PATH = f"/hooks/{TOKEN}?sp=%2Ftriggers"

Response = tuple[int, dict[str, str]]


@dataclass(frozen=True)
class Request:
    """A request as it arrived. The names of the headers are in lower case."""

    path: str
    headers: dict[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        """The parsed body."""
        return json.loads(self.body)

    @property
    def id(self) -> str:
        """The ID of the message."""
        return self.headers["webhook-id"]

    @property
    def signed(self) -> bool:
        """Whether it has the signature of `KEY`."""
        digest = hmac.digest(KEY, f"{self.id}.{self.headers['webhook-timestamp']}.".encode() + self.body, "sha256")
        return self.headers.get("webhook-signature") == f"v1,{b64encode(digest).decode()}"


class Receiver(ThreadingHTTPServer):
    """Refuses connections until `listen` is called. It keeps its port meanwhile, so no request can reach another program."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), _Handler, bind_and_activate=False)
        self.server_bind()
        self.tls = tls
        self.address = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_address[1]}"
        self.url = self.address + PATH
        self.respond: Callable[[Request], Response] = lambda _request: (200, {})
        self.requests: list[Request] = []
        self.accepted: list[Request] = []
        self.release = threading.Event()
        self._thread = threading.Thread(target=self.serve_forever, args=(0.02,), name="receiver", daemon=True)

    def listen(self) -> Self:
        """Accept connections."""
        self.server_activate()
        self._thread.start()
        return self

    def hang(self, _request: Request) -> Response:
        """A value for `respond` that waits until `release` is set, and then fails."""
        self.release.wait()
        return 503, {}

    def ids(self) -> list[str]:
        """The IDs of the accepted messages, in the order of their first arrival."""
        return list(dict.fromkeys(request.id for request in self.accepted))

    def secret(self, name: str, **fields: str) -> Manifest:
        """The Secret that configures this receiver."""
        return receiver_secret(name, **{"url": self.url, "key": WRITTEN_KEY} | fields)

    def get_request(self) -> tuple[socket.socket, Any]:
        """Accept a connection, with TLS if there is a certificate."""
        connection, address = super().get_request()
        return (self.tls.wrap_socket(connection, server_side=True) if self.tls else connection), address

    def __exit__(self, *_: object) -> None:
        self.release.set()
        if self._thread.is_alive():
            self.shutdown()
        self.server_close()


def receiver_secret(name: str, **fields: str) -> Manifest:
    """A Secret in the controller's namespace."""
    return ref("v1", "Secret", name, NAMESPACE) | {
        "data": {key: b64encode(text.encode()).decode() for key, text in fields.items()}
    }


class _Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        request = Request(self.path, {name.lower(): value for name, value in self.headers.items()}, body)
        respond = self.server.respond  # before the test can see the request and choose the next response
        self.server.requests.append(request)
        status, headers = respond(request)
        if status < 300:
            self.server.accepted.append(request)
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        try:
            self.end_headers()
        except ConnectionError:
            return  # the controller was killed or has timed out

    def log_message(self, *_: object) -> None:
        """Write no access log."""


def hashes_in(export: Manifest) -> list[str]:
    """The hashes of all transitions in an export."""
    return [transition["hash"] for transition in export["items"][0]["status"]["transitions"]]
