"""The HTTP client for chart pulls. It checks every address, limits every response and keeps credentials on their host.

The client connects to the same address that it checked, also for redirects and for URLs from an index or a registry. It sends
credentials to one origin only, or from HTTP to HTTPS on the same host. It never follows a redirect from HTTPS to HTTP.
"""

import socket
import ssl
from base64 import b64encode
from collections.abc import Callable, Mapping
from dataclasses import field
from functools import cache
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from ipaddress import ip_address, ip_network
from typing import Final
from urllib.parse import SplitResult, quote, urljoin, urlsplit

from copyhold.apis.values import value_class
from copyhold.manager.render.helm.pull.errors import InvalidChart, Unreachable
from copyhold.manager.render.helm.pull.job import PullLimits
from copyhold.manager.transport.agent import USER_AGENT
from copyhold.manager.transport.tls import client_context
from copyhold.policy.chart_addresses import Address, Network, refusal

PORTS: Final = {"http": 80, "https": 443}
REDIRECTS: Final = frozenset({301, 302, 303, 307, 308})
REFUSED: Final = frozenset({401, 403})
AS_WRITTEN: Final = "%/?:@!$&'()*+,;="
"""The characters that are not escaped in a path or query, besides letters, digits and `_.-~` (RFC 3986), as in Go."""

NO_URL: Final = "the URL of the repository, or one that it names, is invalid"
type Origin = tuple[str, str, int]


@value_class
class HttpAnswer:
    """A complete HTTP response. Header names are in lower case."""

    status: int
    headers: Mapping[str, str]
    body: bytes = field(repr=False)


class AddressFilter:
    """Allows connections only to permitted addresses."""

    def __init__(self, allowed: tuple[str, ...], servers: tuple[str, ...]) -> None:
        self._allowed: list[Network] = [ip_network(network) for network in allowed]
        self._servers = {address for host in servers for address in _addresses_or_empty(host)}

    def connect(self, host: str, port: int, timeout: float) -> socket.socket:
        """Connect to one of the host's permitted addresses. Raises OSError and Unreachable."""
        refused = ""
        failed: OSError | None = None
        for address in _addresses(host, port):
            if why := refusal(address, self._allowed, self._servers):
                refused = (
                    f"the host {host} is at {address}, {why}, which no chart may be pulled from;"
                    f" an administrator can allow it with --chart-address {address}"
                )
                continue
            try:
                return socket.create_connection((str(address), port), timeout)
            except OSError as error:
                failed = error
        raise failed or Unreachable(refused or f"the host {host} has no address")


def _addresses(host: str, port: int) -> list[Address]:
    found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    return [ip_address(entry[4][0]) for entry in found]


def _addresses_or_empty(host: str) -> list[Address]:
    try:
        return _addresses(host, 443)
    except OSError:  # a server whose name does not resolve has no address to block
        return []


class Web:
    """Sends GET requests over the connections that `reach` allows."""

    def __init__(self, reach: AddressFilter, limits: PullLimits) -> None:
        self._reach = reach
        self._limits = limits

    def get(
        self, url: str, bound: int, *, headers: Mapping[str, str] | None = None, authorization: tuple[Origin, str] | None = None
    ) -> HttpAnswer:
        """GET at most `bound` bytes, following redirects. `authorization` is sent only to its origin. Raises PullError."""
        for _ in range(self._limits.redirects + 1):
            parts, place = split(url)
            sent = dict(headers or {})
            if authorization is not None and _may_send_credentials(authorization[0], place):
                sent["Authorization"] = authorization[1]
            answer = self._request(parts, place, sent, bound)
            if answer.status not in REDIRECTS or "location" not in answer.headers:
                return answer
            url = join_url(url, answer.headers["location"])
            if place[0] == "https" and not url.lower().startswith("https://"):
                raise Unreachable(f"the host {place[1]} redirects from HTTPS to something else")
        raise Unreachable(f"more than {self._limits.redirects} redirects")

    def _request(self, parts: SplitResult, place: Origin, headers: Mapping[str, str], bound: int) -> HttpAnswer:
        scheme, host, port = place
        target = quote((parts.path or "/") + (f"?{parts.query}" if parts.query else ""), safe=AS_WRITTEN)
        connection = _KINDS[scheme](host, port, self._reach, self._limits.connection)
        try:
            connection.request("GET", target, headers={"User-Agent": USER_AGENT, "Accept": "*/*", **headers})
            return _read(connection.getresponse(), host, bound)
        except ssl.SSLError as error:
            why = getattr(error, "verify_message", "") or error.reason or "TLS failed"
            raise Unreachable(f"the host {host} cannot be trusted: {why}") from None
        except TimeoutError:
            raise Unreachable(f"the host {host} does not answer") from None
        except OSError as error:
            raise Unreachable(f"the host {host} cannot be reached: {error.strerror or type(error).__name__}") from None
        except (HTTPException, ValueError) as error:
            raise Unreachable(f"the host {host} sent an invalid HTTP response ({type(error).__name__})") from None
        finally:
            connection.close()


def _may_send_credentials(origin: Origin, place: Origin) -> bool:
    """Return True if credentials for `origin` may be sent to `place`: the same origin, or an HTTPS upgrade on the same host."""
    return place == origin or (place[1] == origin[1] and (origin[0], place[0]) == ("http", "https"))


class _Plain(HTTPConnection):
    def __init__(self, host: str, port: int, reach: AddressFilter, timeout: float) -> None:
        super().__init__(host, port, timeout=timeout)
        self._reach, self._connect_timeout = reach, timeout

    def connect(self) -> None:
        self.sock = self._reach.connect(self.host, self.port, self._connect_timeout)


class _Secure(HTTPSConnection):
    def __init__(self, host: str, port: int, reach: AddressFilter, timeout: float) -> None:
        super().__init__(host, port, timeout=timeout, context=_tls_context())
        self._reach, self._connect_timeout = reach, timeout

    def connect(self) -> None:
        bare = self._reach.connect(self.host, self.port, self._connect_timeout)
        try:
            self.sock = _tls_context().wrap_socket(bare, server_hostname=self.host)
        except BaseException:
            bare.close()
            raise


_KINDS: Final[Mapping[str, Callable[[str, int, AddressFilter, float], HTTPConnection]]] = {"http": _Plain, "https": _Secure}


@cache
def _tls_context() -> ssl.SSLContext:
    """Return a TLS context with the system's CAs, or those that SSL_CERT_FILE and SSL_CERT_DIR name."""
    return client_context()


def _read(response: HTTPResponse, host: str, bound: int) -> HttpAnswer:
    body = response.read(bound + 1)
    if len(body) > bound:
        raise InvalidChart(f"the host {host} sends more than {bound} bytes")
    if response.length:  # the body is shorter than its Content-Length, which http.client does not report
        raise Unreachable(f"the host {host} closed the connection during its response")
    # As in Go, the first of duplicate headers counts. Registries offer several ways to log in.
    return HttpAnswer(response.status, {name.lower(): value for name, value in reversed(response.getheaders())}, body)


def join_url(base: str, url: str) -> str:
    """Resolve a URL against a base URL. Raises InvalidChart."""
    try:
        return urljoin(base, url)
    except ValueError:
        raise InvalidChart(NO_URL) from None


def split(url: str) -> tuple[SplitResult, Origin]:
    """Return the parts of a URL, and its origin. Raises InvalidChart."""
    try:
        parts = urlsplit(url)
        port = parts.port
    except ValueError:
        raise InvalidChart(NO_URL) from None
    if parts.scheme not in PORTS or not parts.hostname:
        raise InvalidChart(
            "the URL of the repository, or one that it names, is not of the form https://HOST/PATH or http://HOST/PATH"
        )
    if parts.username is not None or parts.password is not None:
        raise InvalidChart(
            "the URL of the repository, or one that it names, contains credentials; put them into a Secret and name that"
        )
    return parts, (parts.scheme, parts.hostname, port or PORTS[parts.scheme])


def basic(username: str, password: str) -> str:
    """Return the Authorization header for basic authentication, or "" without credentials."""
    return f"Basic {b64encode(f'{username}:{password}'.encode()).decode()}" if username or password else ""


def unauthorized(status: int, *, given: bool) -> Unreachable:
    """Build the error for a 401 or 403 response."""
    remedy = (
        "the repository refuses the credentials; check the user name and the password"
        if given
        else "the repository requires credentials; put them into a Secret and name it in the Template"
    )
    return Unreachable(f"unauthorized ({status}): {remedy}")
