"""Chooses the proxy for a server from `proxy-url` or from the environment, with the rules of Go's net/http."""

import re
import ssl
from base64 import b64encode
from collections.abc import Iterable, Mapping
from dataclasses import field
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from urllib.parse import quote, unquote_to_bytes, urlsplit

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class

PORTS = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}
_HOST = re.compile(r"[\w.:%-]+", re.ASCII)
_WITH_PORT = re.compile(r"\[(.*)\](?::(\d*))?|([^:]*):(\d*)")


@value_class
class Url:
    """The parts of a URL. `path` and `query` are percent-encoded."""

    scheme: str
    host: str
    port: int
    path: str = field(default="", repr=False)
    query: str = field(default="", repr=False)
    username: bytes = field(default=b"", repr=False)
    password: bytes = field(default=b"", repr=False)

    @property
    def basic(self) -> str:
        """The user name and the password as the value of an Authorization header; empty if there are none."""
        return basic(self.username, self.password) if self.username or self.password else ""


@value_class
class Proxy:
    """A proxy. `source` names the setting that selected it, for messages. `tls` verifies an https:// proxy.

    `lines` are header lines for an HTTP proxy. They precede the credentials of the URL.
    """

    url: Url
    source: str
    tls: ssl.SSLContext | None = None
    lines: str = field(default="", repr=False)

    @property
    def socks(self) -> bool:
        """Whether it is a SOCKS5 proxy and not an HTTP proxy."""
        return self.url.scheme.startswith("socks")

    @property
    def login(self) -> str:
        """The header lines with the credentials for an HTTP proxy; empty if there are none."""
        return self.lines + (f"Proxy-Authorization: {self.url.basic}\r\n" if self.url.basic else "")

    def __str__(self) -> str:
        return f"the proxy {authority(self.url.host, self.url.port)} (from {self.source})"


def authority(host: str, port: int) -> str:
    """`host:port`, with an IPv6 address in brackets."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def basic(username: bytes, password: bytes) -> str:
    """The value of an Authorization header for basic authentication."""
    return "Basic " + b64encode(username + b":" + password).decode()


def parse_url(text: str) -> Url | None:
    """The parts of a URL with a scheme of `PORTS`. None if it is invalid: urllib's own errors quote the URL."""
    try:
        parts = urlsplit(text.strip())
        host, port = (parts.hostname or "").encode("idna").decode(), parts.port
        path, query = (quote(each, safe="%/?:!$&'()*+,;=") for each in (parts.path, parts.query))
        login = unquote_to_bytes(parts.username or ""), unquote_to_bytes(parts.password or "")
    except ValueError:
        return None
    # An unescaped `/`, `?` or `#` in a password ends the host early, and a part of the password would be used as the address.
    if parts.scheme not in PORTS or not _HOST.fullmatch(host) or "@" in parts.path + parts.query + parts.fragment:
        return None
    return Url(parts.scheme, host, port or PORTS[parts.scheme], path, query, *login)


def parse_proxy(text: str, source: str) -> Proxy:
    """The proxy at a URL, or at `host:port`. Raises Invalid, which names `source` and never quotes the URL."""
    url = parse_url(text if "://" in text else f"http://{text.strip()}")
    if url is None:
        raise Invalid(
            Reason.INVALID,
            f"{source} is not a valid proxy URL; write it as http://HOST:PORT, https://HOST:PORT or socks5://HOST:PORT,"
            " and percent-encode special characters in a user name or password",
        )
    return Proxy(url, source)


def from_environment(server: Url, environment: Mapping[str, str]) -> Proxy | None:
    """The proxy that HTTPS_PROXY or HTTP_PROXY selects for a server, unless NO_PROXY excludes it. Raises Invalid."""
    name = _variable(f"{server.scheme}_proxy", environment)
    if not environment.get(name) or is_loopback(server.host):
        return None
    if is_excluded(server, environment.get(_variable("no_proxy", environment), "").split(",")):
        return None
    return parse_proxy(environment[name], name)


def is_excluded(server: Url, rules: Iterable[str]) -> bool:
    """Whether one of the entries of NO_PROXY matches the server."""
    return any(_excludes(rule.strip().lower(), server.host, server.port) for rule in rules)


def is_loopback(host: str) -> bool:
    """Whether the host is `localhost` or a loopback address."""
    address = _address(host)
    return host == "localhost" if address is None else address.is_loopback


def _variable(name: str, environment: Mapping[str, str]) -> str:
    return name.upper() if environment.get(name.upper()) else name


def _excludes(rule: str, host: str, port: int) -> bool:
    """Whether one entry of NO_PROXY matches. Names are not resolved: an address matches only a host that is an address."""
    address = _address(host)
    if rule == "*":
        return True
    if "/" in rule:
        try:
            return address is not None and address in ip_network(rule, strict=False)
        except ValueError:  # Go ignores a malformed entry too
            return False
    if split := _WITH_PORT.fullmatch(rule):
        rule = split[1] or split[3] or ""
        if (split[2] or split[4] or str(port)) != str(port):
            return False
    if address is not None or _address(rule) is not None:
        return address == _address(rule)
    if rule.startswith((".", "*.")):
        return host.endswith(rule.removeprefix("*"))
    return bool(rule) and f".{host}".endswith(f".{rule}")


def _address(host: str) -> IPv4Address | IPv6Address | None:
    try:
        address = ip_address(host)
    except ValueError:  # it is a name
        return None
    return getattr(address, "ipv4_mapped", None) or address
