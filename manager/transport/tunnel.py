"""Asks a proxy for a tunnel to a server, with HTTP CONNECT or with SOCKS5 (RFC 1928 and RFC 1929)."""

import asyncio
import re
from ipaddress import ip_address

from manager.transport.agent import USER_AGENT
from manager.transport.proxy import Proxy, Url, authority

MAX_RESPONSE = 1 << 16  # bytes
_LOGIN = "requires a valid user name and password; set them in the proxy's URL"
_NO_LOGIN, _PASSWORD = b"\x00", b"\x02"
"""The authentication methods of SOCKS5."""


class Refused(Exception):
    """The proxy opened no tunnel. The message continues a sentence that starts with the proxy's name."""


class Handshake(asyncio.Protocol):
    """Reads the proxy's responses, until the connection is handed to the protocol that uses the tunnel."""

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
    """Return when the connection leads to the server. The proxy resolves the host name. Raises Refused."""
    try:
        if proxy.socks:
            await _socks_login(proxy.url, transport, reader)
            await _socks_connect(transport, reader, host, port)
        else:
            await _http_connect(proxy, transport, reader, authority(host, port))
    except (asyncio.IncompleteReadError, asyncio.LimitOverrunError):
        raise Refused("sent no valid response; check the scheme and the port in the proxy's URL") from None


async def _http_connect(proxy: Proxy, transport: asyncio.Transport, reader: asyncio.StreamReader, server: str) -> None:
    transport.write(f"CONNECT {server} HTTP/1.1\r\nHost: {server}\r\nUser-Agent: {USER_AGENT}\r\n{proxy.login}\r\n".encode())
    status = re.match(rb"HTTP/1\.\d (\d{3})", await reader.readuntil(b"\n"))
    if status is None:
        raise Refused("is not an HTTP proxy; check the scheme and the port in the proxy's URL")
    if status[1] == b"407":
        raise Refused(_LOGIN)
    if not status[1].startswith(b"2"):
        raise Refused(f"responded with status {int(status[1])}; {_remedy(proxy)}")
    while (await reader.readuntil(b"\n")).strip():
        pass  # the headers are not needed


def _remedy(proxy: Proxy) -> str:
    bypass = ", or add the server to NO_PROXY" if proxy.source.lower().endswith("_proxy") else ""
    return f"check that the proxy allows and can reach the server{bypass}"


async def _socks_login(url: Url, transport: asyncio.Transport, reader: asyncio.StreamReader) -> None:
    methods = _NO_LOGIN + (_PASSWORD if url.username else b"")
    transport.write(b"\x05" + _counted(methods))
    choice = await reader.readexactly(2)
    if choice[0] != 5:
        raise Refused("is not a SOCKS5 proxy; check the scheme and the port in the proxy's URL")
    if choice[1:] not in methods:
        raise Refused(_LOGIN)
    if choice[1:] == _PASSWORD:
        transport.write(b"\x01" + _counted(url.username) + _counted(url.password))
        if (await reader.readexactly(2))[1]:
            raise Refused(_LOGIN)


async def _socks_connect(transport: asyncio.Transport, reader: asyncio.StreamReader, host: str, port: int) -> None:
    try:
        address = ip_address(host)
        server = (b"\x01" if address.version == 4 else b"\x04") + address.packed
    except ValueError:  # it is a name
        server = b"\x03" + _counted(host.encode())
    transport.write(b"\x05\x01\x00" + server + port.to_bytes(2))
    _, error, _, kind = await reader.readexactly(4)
    if error:
        raise Refused(f"responded with SOCKS error {error}; check that the proxy allows and can reach the server")
    length = {1: 4, 4: 16}.get(kind) or (await reader.readexactly(1))[0]
    await reader.readexactly(length + 2)  # the address and the port that the proxy connects from


def _counted(value: bytes) -> bytes:
    if len(value) > 255:
        raise Refused("cannot be used: SOCKS5 allows 255 bytes for a user name, a password or a host name")
    return bytes([len(value)]) + value
