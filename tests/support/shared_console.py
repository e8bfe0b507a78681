"""A shared console in a thread of the test, with a fake provider, and an API server that trusts that provider."""

import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

import httpx
from aiohttp import ClientSession, TCPConnector, web
from aiohttp.connector import Connection
from aiohttp.test_utils import TestServer
from anyio.from_thread import start_blocking_portal

from copyhold.manager.cli.console.oidc import OidcClient
from copyhold.manager.cli.console.server import listen, serving_shared
from copyhold.manager.cli.console.sessions import Sessions
from copyhold.manager.cli.console.sign_in import SignIn
from copyhold.manager.transport import pki
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.manager.transport.tls import client_context
from tests.realserver.access import Access
from tests.support.oidc import CLIENT, FakeProvider, providing
from tests.support.timeouts import scaled

ORIGIN = "https://copyhold.example"


@dataclass
class Clock:
    """The time of the provider and the console."""

    ahead: float = 0

    def __call__(self) -> float:
        """Seconds since 1970."""
        return time.time() + self.ahead


class _AbortingConnector(TCPConnector):
    """Aborts every connection when it closes.

    After a cancelled watch, aiohttp waits for the server to end TLS. A busy server may do that after the event loop has ended.
    """

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self._transports: set[Any] = set()

    async def connect(self, *args: Any, **options: Any) -> Connection:
        connection = await super().connect(*args, **options)
        self._transports.add(connection.transport)
        return connection

    async def close(self, **options: Any) -> None:
        for transport in self._transports - {None}:
            transport.abort()
        await super().close(**options)


@dataclass
class Gateway:
    """Replaces the OIDC authenticator, which the embedded cluster lacks. It accepts the provider's tokens of one kind."""

    access: Access
    provider: FakeProvider
    client: ClientSession
    accepts: str = "id_token"
    requests: list[tuple[str, str]] = field(default_factory=list)  # the user and the target of each
    open_requests: int = 0

    async def respond(self, request: web.Request) -> web.StreamResponse:
        """Pass a request on as the user of its token."""
        kind, user = self.provider.issued.get(request.headers.get("Authorization", "").removeprefix("Bearer "), ("", ""))
        assert not any(name.lower().startswith("impersonate") for name in request.headers)
        self.requests.append((user, request.raw_path))
        headers = {name: request.headers[name] for name in ("Accept", "Content-Type") if name in request.headers}
        headers |= {"Authorization": f"Bearer {self.access.token if kind == self.accepts else 'x'}", "Impersonate-User": user}
        self.open_requests += 1
        try:
            url, body = self.access.url + request.raw_path, await request.read()
            async with self.client.request(request.method, url, headers=headers, data=body or None) as answer:
                response = web.StreamResponse(status=answer.status, headers={"Content-Type": answer.headers["Content-Type"]})
                with suppress(ConnectionError):  # the console has closed a watch
                    await response.prepare(request)
                    async for piece in answer.content.iter_any():
                        await response.write(piece)
                return response
        finally:
            self.open_requests -= 1


class _Ingress(httpx.HTTPTransport):
    """Sends the requests for the external URL to the console's port, and keeps all that the browser sees."""

    def __init__(self, port: int, seen: list[str]) -> None:
        super().__init__(verify=False)
        self._port, self._seen = port, seen

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        url = request.url.copy_with(scheme="http", host="127.0.0.1", port=self._port)
        response = super().handle_request(httpx.Request(request.method, url, headers=request.headers, content=request.read()))
        self._seen.append(f"{response.headers.multi_items()} {response.read().decode()}")
        return response


@dataclass
class SharedConsole:
    """A running console. `seen` has the headers and the text of all its responses."""

    sign_in: SignIn
    provider: FakeProvider
    gateway: Gateway
    clock: Clock
    port: int
    seen: list[str] = field(default_factory=list)
    clients: list[httpx.Client] = field(default_factory=list)

    def browser(self) -> httpx.Client:
        """A client without cookies. It follows no redirect."""
        transport = _Ingress(self.port, self.seen)
        self.clients.append(httpx.Client(base_url=ORIGIN, headers={"Origin": ORIGIN}, transport=transport, timeout=scaled(30)))
        return self.clients[-1]

    def callback(self, browser: httpx.Client, user: str, path: str = "/") -> str:
        """Open a page, and sign in at the provider. Returns the address to which the provider sends the browser."""
        return self.provider.authorize(browser.get(path).headers["Location"], user)

    def signed_in(self, user: str) -> httpx.Client:
        """A new browser with a session."""
        browser = self.browser()
        response = browser.get(self.callback(browser, user))
        assert response.status_code == 303, response.text
        return browser


@asynccontextmanager
async def _serving(access: Access, origin: Callable[[int], str], limit: int, client: dict) -> AsyncIterator[SharedConsole]:
    async with AsyncExitStack() as stack:
        clock, now, app = Clock(), datetime.now(UTC), web.Application()
        provider = await stack.enter_async_context(providing(clock))
        upstream = ClientSession(connector=_AbortingConnector(ssl=client_context(access.ca.read_text())))
        gateway = Gateway(access, provider, await stack.enter_async_context(upstream))
        app.router.add_route("*", "/{path:.*}", gateway.respond)
        ca = pki.authority("tests", now, timedelta(days=1))
        pair, server = pki.issue(ca, "gateway", ["127.0.0.1"], now, timedelta(days=1)), TestServer(app)
        await server.start_server(ssl=pki.serving(pair.certificate, pair.key))
        stack.push_async_callback(server.close)
        endpoint = Endpoint("127.0.0.1", server.port, client_context(ca.certificate))
        listener = stack.enter_context(listen("127.0.0.1", 0))
        port, sessions = listener.getsockname()[1], Sessions(endpoint, (), "copyhold-system", limit, clock)
        sign_in = SignIn(origin(port), OidcClient(provider.issuer, CLIENT, **client), sessions, "prod-eu", clock)
        await stack.enter_async_context(serving_shared(listener, sign_in))
        yield SharedConsole(sign_in, provider, gateway, clock, port)


@contextmanager
def sharing(
    access: Access, *, origin: Callable[[int], str] = lambda _: ORIGIN, limit: int = 20, **client: Any
) -> Iterator[SharedConsole]:
    """A console that must not show any token to a browser. Without a `secret_file`, it is a public client."""
    with (
        start_blocking_portal() as portal,
        portal.wrap_async_context_manager(_serving(access, origin, limit, client)) as console,
    ):
        if "secret_file" not in client:
            console.provider.secret, console.provider.secret_in = "", "form"
        try:
            yield console
        finally:
            for browser in console.clients:
                browser.close()
    assert not [token for token in console.provider.issued if any(token in text for text in console.seen)]
