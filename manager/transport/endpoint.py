"""Types for the HTTP client: a server's address and TLS settings, the credentials, and the response."""

import ssl
from dataclasses import field, replace
from typing import NamedTuple, Protocol
from urllib.parse import quote

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.transport.proxy import Proxy, authority
from copyhold.manager.transport.tls import client_context


class Credentials(Protocol):
    """Provides the header lines that authenticate a request, and renews them if the server refuses them."""

    def header(self) -> str | None:
        """Header lines, each ended by CRLF (`Authorization: Bearer ...`); None when `renew` must be awaited first.

        Called for every request, so it must be cheap.
        """
        ...

    async def renew(self, refused: str | None) -> bool:
        """Renew the credentials, and return True if a retry can succeed. Raises Invalid, Unavailable.

        `refused` are the lines that got a 401, or None if `header` returned None.
        """
        ...


class TlsRenewal(Protocol):
    """TLS settings that change while the process runs."""

    generation: int
    """Counts the client certificates. A connection keeps the certificate with which it was opened."""

    def context(self, *, reread: bool = False) -> ssl.SSLContext:
        """The context for a new connection: the same object until a setting changes. `reread` reads the CA now."""
        ...


@value_class
class Anonymous:
    """No credentials in headers. For servers without authentication, and for a client certificate that never changes."""

    def header(self) -> str | None:
        """No lines."""
        return ""

    async def renew(self, refused: str | None) -> bool:  # noqa: ARG002 - the protocol's signature
        """There is nothing to renew."""
        return False


@value_class
class Bearer:
    """A token that never changes."""

    token: str

    def header(self) -> str | None:
        """One Authorization line."""
        return f"Authorization: Bearer {self.token}\r\n"

    async def renew(self, refused: str | None) -> bool:  # noqa: ARG002 - the protocol's signature
        """There is nothing to renew."""
        return False

    def __repr__(self) -> str:
        return "Bearer(token=...)"


@value_class
class _WithLines:
    """Credentials that are followed by constant header lines."""

    credentials: Credentials
    lines: str = field(repr=False)

    def header(self) -> str | None:
        lines = self.credentials.header()
        return None if lines is None else lines + self.lines

    async def renew(self, refused: str | None) -> bool:
        return await self.credentials.renew(None if refused is None else refused.removesuffix(self.lines))


@value_class
class As:
    """Credentials that impersonate a user, from `--as` or from `as` in a kubeconfig. They need the verb `impersonate`.

    Use them only for requests that have no impersonation headers of their own. If `credentials` impersonate a user already, this
    user replaces that one. Raises Invalid for a name that is not allowed in a header.
    """

    credentials: Credentials
    user: str
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: tuple[tuple[str, str], ...] = field(default=(), repr=False)

    def __post_init__(self) -> None:
        for name in (self.user, *self.groups):
            if not name or not name.isascii() or not name.isprintable():
                raise Invalid(Reason.INVALID, f"{name[:80]!r} cannot be written into a header: give another --as or --as-group")

    def header(self) -> str | None:
        """The lines of the credentials, and the impersonation headers."""
        return self._combined().header()

    async def renew(self, refused: str | None) -> bool:
        """Renew the credentials."""
        return await self._combined().renew(refused)

    def _combined(self) -> _WithLines:
        headers = [("User", self.user), ("Uid", self.uid), *(("Group", group) for group in self.groups)]
        headers += [(f"Extra-{quote(key, safe='')}", value) for key, value in self.extra]
        own = self.credentials.credentials if isinstance(self.credentials, As) else self.credentials
        return _WithLines(own, "".join(f"Impersonate-{name}: {value}\r\n" for name, value in headers if value))


@value_class
class Endpoint:
    """The address of a server, and how to connect to it.

    `server_name` is the name in its certificate (the host if empty). `prefix` precedes the path of each request. `namespace` is
    the default namespace: that of the kubeconfig's context, or of the Pod. Set `proxy` with `through`. If `tls_renewal`
    is set, `tls` is only its first context.
    """

    host: str
    port: int
    tls: ssl.SSLContext | None = None
    server_name: str = ""
    prefix: str = ""
    credentials: Credentials = Anonymous()
    namespace: str = ""
    proxy: Proxy | None = None
    tls_renewal: TlsRenewal | None = None
    request_timeout: float | None = None  # the user's limit in seconds, which replaces that of each request

    @property
    def generation(self) -> int:
        """A number that changes with the client certificate."""
        return 0 if self.tls_renewal is None else self.tls_renewal.generation

    @property
    def authority(self) -> str:
        """`host:port`, with an IPv6 address in brackets."""
        return authority(self.host, self.port)

    @property
    def forwarded(self) -> bool:
        """Whether the proxy forwards each request. HTTP proxies usually refuse a tunnel to a server without TLS."""
        return self.proxy is not None and not self.proxy.socks and self.tls is None

    def through(self, proxy: Proxy | None) -> Endpoint:
        """The same server behind a proxy. An https:// proxy without TLS settings is verified against the system's roots."""
        if proxy is None:
            return self
        if proxy.url.scheme == "https" and proxy.tls is None:
            proxy = replace(proxy, tls=client_context())
        routed = replace(self, proxy=proxy)
        if not routed.forwarded:
            return routed
        credentials = _WithLines(self.credentials, proxy.login)
        return replace(routed, prefix=f"http://{self.authority}{self.prefix}", credentials=credentials)


class Response(NamedTuple):
    """A complete response. `headers` are the names and values as received, in order."""

    status: int
    headers: list[tuple[bytes, bytes]]
    body: bytes

    def header(self, name: str) -> str | None:
        """The first header of that name, whatever its case; None when it is absent."""
        return header(self.headers, name)


def header(headers: list[tuple[bytes, bytes]], name: str) -> str | None:
    """The first header of that name, whatever its case; None when it is absent."""
    wanted = name.lower().encode()
    for key, value in headers:
        if key.lower() == wanted:
            return value.decode("latin-1")
    return None
