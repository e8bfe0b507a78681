"""A proxy that sends the headers of a streamed response only together with the first part of its body."""

import asyncio

from tests.support.proxy import Proxy

CHUNKED, LAST_CHUNK = b"transfer-encoding: chunked", b"0\r\n\r\n"


class WithholdingProxy(Proxy):
    """Like a Go server that never flushed, it sends a stream without events as a response of length 0."""

    async def _between(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        write, head = writer.write, b""

        def withhold(data: bytes) -> None:
            nonlocal head
            if data.startswith(b"HTTP/") and CHUNKED in data.lower() and not data.partition(b"\r\n\r\n")[2]:
                head = data
            elif head and data == LAST_CHUNK:
                write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 0\r\n\r\n")
            else:
                write(head + data)
                head = b""

        writer.write = withhold
        await super()._between(reader, writer)
