"""Test charts, and a repository and a registry that serve them on loopback."""

import io
import json
import re
import tarfile
import threading
from base64 import b64encode
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from gzip import compress
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ssl import SSLContext
from typing import Any

import yaml

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
LAYER = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"

CONFIG_MAP = """
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-settings
  namespace: {{ .Release.Namespace }}
data:
  greeting: {{ .Values.greeting | quote }}
"""


def chart(
    name: str = "hello",
    version: str = "1.0.0",
    *,
    templates: Mapping[str, str] | None = None,
    values: Mapping[str, Any] | None = None,
    files: Mapping[str, str | bytes] | None = None,
) -> bytes:
    """A chart archive, by default with one ConfigMap. `files` are stored next to Chart.yaml."""
    inside: dict[str, str | bytes] = {
        "Chart.yaml": yaml.safe_dump({"apiVersion": "v2", "name": name, "version": version}),
        "values.yaml": yaml.safe_dump(dict({"greeting": "hello"} if values is None else values)),
        **{f"templates/{path}": text for path, text in (templates or {"settings.yaml": CONFIG_MAP}).items()},
        **(files or {}),
    }
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for path, text in inside.items():
            content = text if isinstance(text, bytes) else text.encode()
            entry = tarfile.TarInfo(f"{name}/{path}")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return compress(packed.getvalue(), mtime=0)


@dataclass(frozen=True)
class Login:
    """A user name and a password."""

    username: str = "robot"
    password: str = "correct-horse-battery"

    @property
    def header(self) -> str:
        """The value of the Authorization header."""
        return f"Basic {self.encoded}"

    @property
    def encoded(self) -> str:
        """The `auth` value of a `.dockerconfigjson`."""
        return b64encode(f"{self.username}:{self.password}".encode()).decode()


@dataclass
class Answer:
    """An HTTP response."""

    status: int = 200
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


Request = BaseHTTPRequestHandler
Handle = Callable[[Request], Answer]


@dataclass
class Host:
    """A server on loopback. `asked` has the path of every request, and `seen` the Authorization of each."""

    port: int
    asked: list[str] = field(default_factory=list)
    seen: list[str | None] = field(default_factory=list)

    def count(self, end: str) -> int:
        """The number of requests whose path ends with `end`."""
        return sum(path.endswith(end) for path in self.asked)


@contextmanager
def served(handle: Handle, context: SSLContext | None = None) -> Iterator[Host]:
    """Serve within the block, with TLS if there is a `context`."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            host.asked.append(self.path)
            host.seen.append(self.headers.get("Authorization"))
            answer = handle(self)
            self.send_response(answer.status)
            for name, value in {"Content-Length": str(len(answer.body)), **answer.headers}.items():
                self.send_header(name, value)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(answer.body)

        def do_HEAD(self) -> None:
            self.do_GET()

        def do_POST(self) -> None:
            self.do_GET()

        def log_message(self, *_: Any) -> None:
            """Log nothing, because `asked` records the requests."""

    class Server(ThreadingHTTPServer):
        def handle_error(self, *_: Any) -> None:
            """Ignore clients that disconnect."""

        def finish_request(self, request: Any, address: Any) -> None:
            """Run the handshake in the connection's thread, so that a failed one blocks no other."""
            with context.wrap_socket(request, server_side=True) if context else request as connection:
                super().finish_request(connection, address)

    server = Server(("127.0.0.1", 0), Handler)
    host = Host(server.server_address[1])
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02})
    thread.start()
    try:
        yield host
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


class Repository:
    """A chart repository with an index and archives, and an optional login."""

    def __init__(self, login: Login | None = None) -> None:
        self._login = login
        self._entries: dict[str, list[dict[str, Any]]] = {}
        self._archives: dict[str, bytes] = {}
        self.special: dict[str, Handle] = {}  # handlers that override single paths

    def add(self, archive: bytes, name: str = "hello", version: str = "1.0.0", url: str | None = None) -> None:
        """Publish an archive. `url` is its URL in the index."""
        file = f"{name}-{version}.tgz"
        self._archives[f"/charts/{file}"] = archive
        entry = {"name": name, "version": version, "urls": [url or f"charts/{file}"], "digest": sha256(archive).hexdigest()}
        self._entries.setdefault(name, []).append(entry)

    def __call__(self, request: Request) -> Answer:
        if self._login is not None and request.headers.get("Authorization") != self._login.header:
            return Answer(401, b"secret page of the server")
        if request.path in self.special:
            return self.special[request.path](request)
        if request.path == "/index.yaml":
            return Answer(body=yaml.safe_dump({"apiVersion": "v1", "entries": self._entries}).encode())
        body = self._archives.get(request.path)
        return Answer(404, b"secret page of the server") if body is None else Answer(body=body)


class Registry:
    """The part of an OCI registry that a chart pull needs. With `bearer`, it issues tokens for the login."""

    def __init__(self, login: Login | None = None, *, bearer: bool = False) -> None:
        self._login, self._bearer = login, bearer
        self._blobs: dict[str, bytes] = {}
        self._tags: dict[str, dict[str, bytes]] = {}

    def add(self, archive: bytes, repository: str = "team/hello", tag: str = "1.0.0", kind: str = LAYER) -> str:
        """Publish an archive under a tag. Returns the digest of its manifest."""
        layer = {"mediaType": kind, "digest": self._blob(archive), "size": len(archive)}
        config = {"mediaType": "application/vnd.cncf.helm.config.v1+json", "digest": self._blob(b"{}"), "size": 2}
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer]}
        self._tags.setdefault(repository, {})[tag] = json.dumps(manifest).encode()
        return _digest(self._tags[repository][tag])

    def __call__(self, request: Request) -> Answer:
        given = request.headers.get("Authorization")
        if request.path.startswith("/token"):
            right = self._login is None or given == self._login.header
            return Answer(body=b'{"token": "for-a-while"}') if right else Answer(401, b"secret page of the server")
        if given != self._wanted:
            return Answer(401, b"secret page of the server", {"WWW-Authenticate": self._challenge(request)})
        return self._content(request.path)

    @property
    def _wanted(self) -> str | None:
        if self._bearer:
            return "Bearer for-a-while"
        return self._login.header if self._login else None

    def _challenge(self, request: Request) -> str:
        realm = f"https://{request.headers['Host']}/token"
        return (
            f'Bearer realm="{realm}",service="registry",scope="repository:x:pull"' if self._bearer else 'Basic realm="registry"'
        )

    def _content(self, path: str) -> Answer:
        found = re.fullmatch(r"/v2/(.+)/(manifests|blobs|tags)/([^?]+)(\?.*)?", path)
        if found is None:
            return Answer(404)
        repository, what, name = found[1], found[2], found[3]
        if what == "tags":
            return Answer(body=json.dumps({"tags": list(self._tags.get(repository, {}))}).encode())
        tags = self._tags.get(repository, {})
        known = self._blobs if what == "blobs" else tags | {_digest(each): each for each in tags.values()}
        body = known.get(name)
        if body is None:
            return Answer(404)
        headers = {"Content-Type": MANIFEST, "Docker-Content-Digest": _digest(body)} if what == "manifests" else {}
        return Answer(body=body, headers=headers)

    def _blob(self, content: bytes) -> str:
        self._blobs[_digest(content)] = content
        return _digest(content)


def _digest(content: bytes) -> str:
    return f"sha256:{sha256(content).hexdigest()}"
