"""Asks a proxy for a tunnel to a server, with HTTP CONNECT or with SOCKS5."""

import asyncio
import re
import socket
from typing import Any

from copyhold.manager.transport.agent import USER_AGENT
from copyhold.manager.transport.proxy import Proxy, authority

MAX_RESPONSE = 1 << 16  # bytes
_LOGIN = "requires a valid user name and password; set them in the proxy's URL"


class Refused(Exception):
    """The proxy opened no tunnel. The message continues a sentence that starts with the proxy's name."""


class Handshake(asyncio.Protocol):
    """Reads the response of an HTTP proxy, until the connection is handed to the protocol that uses the tunnel."""

    def __init__(self) -> None:
        self.reader = asyncio.StreamReader(MAX_RESPONSE)
        self.closed = False

    def data_received(self, data: bytes) -> None:
        """Buffer the data."""
        self.reader.feed_data(data)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - the protocol's signature
        """End a pending read."""
        self.closed = True
        self.reader.feed_eof()


async def open_tunnel(proxy: Proxy, transport: asyncio.Transport, reader: asyncio.StreamReader, host: str, port: int) -> None:
    """Return when the connection to an HTTP proxy leads to the server. Raises Refused."""
    server = authority(host, port)
    transport.write(f"CONNECT {server} HTTP/1.1\r\nHost: {server}\r\nUser-Agent: {USER_AGENT}\r\n{proxy.login}\r\n".encode())
    status = re.match(rb"HTTP/1\.\d (\d{3})", await _read_line(reader))
    if status is None:
        raise Refused("is not an HTTP proxy; check the scheme and the port in the proxy's URL")
    if status[1] == b"407":
        raise Refused(_LOGIN)
    if not status[1].startswith(b"2"):
        raise Refused(f"responded with status {int(status[1])}; {_remedy(proxy)}")
    while (await _read_line(reader)).strip():
        pass  # the headers are not needed


async def _read_line(reader: asyncio.StreamReader) -> bytes:
    try:
        return await reader.readuntil(b"\n")
    except asyncio.IncompleteReadError, asyncio.LimitOverrunError:
        raise Refused("sent no valid response; check the scheme and the port in the proxy's URL") from None


def _remedy(proxy: Proxy) -> str:
    bypass = ", or add the server to NO_PROXY" if proxy.source.lower().endswith("_proxy") else ""
    return f"check that the proxy allows and can reach the server{bypass}"


class _Octets(str):
    """A user name or password for python-socks, which would refuse one that is empty or not ASCII. RFC 1929 allows any bytes."""

    def __bool__(self) -> bool:
        return True

    def encode(self, *_args: Any, **_kwargs: Any) -> bytes:
        return super().encode("latin-1")


def socks_options(proxy: Proxy) -> dict[str, Any]:
    """The arguments for python-socks. The proxy resolves the host name. Raises Refused."""
    from python_socks import ProxyType  # few commands need it

    url = proxy.url
    if max(len(url.username), len(url.password)) > 255:
        raise Refused("cannot be used: SOCKS5 allows 255 bytes for a user name or a password")
    login = {"username": _Octets(url.username, "latin-1"), "password": _Octets(url.password, "latin-1")} if url.username else {}
    return {"proxy_type": ProxyType.SOCKS5, "host": url.host, "port": url.port, "rdns": True, **login}


async def socks_tunnel(proxy: Proxy, host: str, port: int) -> socket.socket:
    """A socket that leads to the server through a SOCKS5 proxy. Raises Refused, and OSError if the proxy is unreachable."""
    from python_socks import ProxyError
    from python_socks.async_.asyncio import Proxy as Socks

    try:
        return await Socks(**socks_options(proxy)).connect(host, port)
    except ProxyError as error:
        raise socks_refusal(proxy, error.error_code, str(error)) from None


def socks_refusal(proxy: Proxy, code: int | None, text: str) -> Refused:
    """Translate an error of python-socks, which has a code only for a refused connection."""
    if code is not None:
        return Refused(f"responded with SOCKS error {int(code)}; {_remedy(proxy)}")
    return Refused(_LOGIN if "auth" in text else "is not a SOCKS5 proxy; check the scheme and the port in the proxy's URL")
