"""Charts for tests, and where they can be pulled from: a repository and a registry on loopback, served by threads."""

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
    """The archive of a chart: one ConfigMap with a greeting unless there are templates. `files` are beside Chart.yaml."""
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
        """As a request bears it."""
        return f"Basic {self.encoded}"

    @property
    def encoded(self) -> str:
        """As a `.dockerconfigjson` has it."""
        return b64encode(f"{self.username}:{self.password}".encode()).decode()


@dataclass
class Answer:
    """What a server answers."""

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
        """How many requests there were for a path that ends so."""
        return sum(path.endswith(end) for path in self.asked)


@contextmanager
def served(handle: Handle, context: SSLContext | None = None) -> Iterator[Host]:
    """A server for as long as the block lasts; with a context it speaks TLS."""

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
            """Nothing: `asked` has it."""

    class Server(ThreadingHTTPServer):
        def handle_error(self, *_: Any) -> None:
            """A client that hangs up is no error of a test."""

        def finish_request(self, request: Any, address: Any) -> None:
            """The handshake is the connection's own, so that one that fails stops no other."""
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
    """What a chart repository answers: its index, and archives, to whoever has the login if it wants one."""

    def __init__(self, login: Login | None = None) -> None:
        self._login = login
        self._entries: dict[str, list[dict[str, Any]]] = {}
        self._archives: dict[str, bytes] = {}
        self.special: dict[str, Handle] = {}  # by path: what is answered there instead

    def add(self, archive: bytes, name: str = "hello", version: str = "1.0.0", url: str | None = None) -> None:
        """Publish an archive; `url` as the index shall name it."""
        file = f"{name}-{version}.tgz"
        self._archives[f"/charts/{file}"] = archive
        entry = {"name": name, "version": version, "urls": [url or f"charts/{file}"], "digest": sha256(archive).hexdigest()}
        self._entries.setdefault(name, []).append(entry)

    def __call__(self, request: Request) -> Answer:
        """The answer to a request."""
        if self._login is not None and request.headers.get("Authorization") != self._login.header:
            return Answer(401, b"secret page of the server")
        if request.path in self.special:
            return self.special[request.path](request)
        if request.path == "/index.yaml":
            return Answer(body=yaml.safe_dump({"apiVersion": "v1", "entries": self._entries}).encode())
        body = self._archives.get(request.path)
        return Answer(404, b"secret page of the server") if body is None else Answer(body=body)


class Registry:
    """What an OCI registry answers, as far as a chart is pulled from it. `bearer`: it gives tokens for the login."""

    def __init__(self, login: Login | None = None, *, bearer: bool = False) -> None:
        self._login, self._bearer = login, bearer
        self._blobs: dict[str, bytes] = {}
        self._tags: dict[str, dict[str, bytes]] = {}

    def add(self, archive: bytes, repository: str = "team/hello", tag: str = "1.0.0", kind: str = LAYER) -> None:
        """Publish an archive under a tag."""
        layer = {"mediaType": kind, "digest": self._blob(archive), "size": len(archive)}
        config = {"mediaType": "application/vnd.cncf.helm.config.v1+json", "digest": self._blob(b"{}"), "size": 2}
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer]}
        self._tags.setdefault(repository, {})[tag] = json.dumps(manifest).encode()

    def __call__(self, request: Request) -> Answer:
        """The answer to a request."""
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
        kind = {"Content-Type": MANIFEST} if what == "manifests" else {}
        return Answer(404) if body is None else Answer(body=body, headers=kind)

    def _blob(self, content: bytes) -> str:
        self._blobs[_digest(content)] = content
        return _digest(content)


def _digest(content: bytes) -> str:
    return f"sha256:{sha256(content).hexdigest()}"
