"""A forward proxy for tests that speaks HTTP and SOCKS5. Whatever host a client asks for, it connects to 127.0.0.1."""

import asyncio
import contextlib
import re
from base64 import b64decode
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from ipaddress import ip_address
from ssl import SSLContext


@dataclass
class ForwardProxy:
    """`login` is the `user:password` that it requires. `asked` has the method and the host of each accepted request."""

    login: bytes = b""
    port: int = 0
    asked: list[str] = field(default_factory=list)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serve one connection."""
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):  # a client may disconnect at any time
            first = await reader.readexactly(1)
            port, pending = await (self._socks(reader, writer) if first == b"\x05" else self._http(first, reader, writer))
            if port:
                upstream_reader, upstream = await asyncio.open_connection("127.0.0.1", port)
                upstream.write(pending)
                await asyncio.gather(_copy(reader, upstream), _copy(upstream_reader, writer))

    async def _http(self, first: bytes, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[int, bytes]:
        head = first + await reader.readuntil(b"\r\n\r\n")
        login = re.search(rb"Proxy-Authorization: Basic (\S+)", head)
        if (b64decode(login[1]) if login else b"") != self.login:
            writer.write(b"HTTP/1.1 407 " + head.replace(b"\r\n", b" ") + b"\r\nContent-Length: 0\r\n\r\n")
            return 0, b""
        request = re.match(rb"(\w+) (?:http://)?([^/ ]+):(\d+)", head)
        assert request is not None
        self.asked.append(f"{request[1].decode()} {request[2].decode().strip('[]')}")
        if request[1] != b"CONNECT":
            return int(request[3]), request[1] + b" " + head[request.end() :]
        writer.write(b"HTTP/1.1 200 Connection established\r\nVia: test\r\n\r\n")
        return int(request[3]), b""

    async def _socks(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[int, bytes]:
        async def counted() -> bytes:
            return await reader.readexactly((await reader.readexactly(1))[0])

        method = b"\x02" if self.login else b"\x00"
        if method not in await counted():
            writer.write(b"\x05\xff")
            return 0, b""
        writer.write(b"\x05" + method)
        if self.login:
            await reader.readexactly(1)
            wrong = await counted() + b":" + await counted() != self.login
            writer.write(bytes([1, wrong]))
            if wrong:
                return 0, b""
        kind = (await reader.readexactly(4))[3]
        host = (await counted()).decode() if kind == 3 else ip_address(await reader.readexactly(4 if kind == 1 else 16))
        self.asked.append(f"SOCKS {host}")
        port = int.from_bytes(await reader.readexactly(2))
        writer.write(b"\x05\x00\x00\x01" + bytes(6))
        return port, b""


async def _copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    with contextlib.closing(sink), contextlib.suppress(OSError):  # either side may disconnect at any time
        while data := await source.read(1 << 16):
            sink.write(data)


@contextlib.asynccontextmanager
async def forward_proxy(login: bytes = b"", tls: SSLContext | None = None) -> AsyncIterator[ForwardProxy]:
    """A proxy on loopback for the duration of the block. Its clients must close their connections before the block ends."""
    proxy, connections = ForwardProxy(login), []

    def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        async def serve() -> None:
            await proxy.serve(reader, writer)
            with contextlib.suppress(OSError):  # the client may have reset the connection
                await writer.wait_closed()

        connections.append(asyncio.create_task(serve()))

    async with await asyncio.start_server(accept, "127.0.0.1", 0, ssl=tls) as server:
        proxy.port = server.sockets[0].getsockname()[1]
        yield proxy
        await asyncio.gather(*connections)
