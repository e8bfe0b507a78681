"""Opens a connection to an endpoint, directly or through its proxy, and enables TCP keep-alive on it."""

import asyncio
import contextlib
import socket
import ssl
from dataclasses import replace
from typing import cast

from copyhold.apis.problems import Unavailable
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.manager.transport.proxy import Proxy
from copyhold.manager.transport.tunnel import Handshake, Refused, open_tunnel, socks_tunnel

KEEP_ALIVE = {"TCP_KEEPIDLE": 30, "TCP_KEEPALIVE": 30, "TCP_KEEPINTVL": 10, "TCP_KEEPCNT": 3}
"""Probes start after 30 s of silence, and detect a dead peer after 60 s. TCP_KEEPALIVE is TCP_KEEPIDLE on macOS."""


async def dial(endpoint: Endpoint, protocol: asyncio.Protocol, label: str, deadline: float) -> None:
    """Connect `protocol` before `deadline`, a time of the running loop. Raises Unavailable, with `label` as the request.

    If the server's certificate is not trusted, the CA is read again, because it may have been rotated.
    """
    if (renewal := endpoint.tls_renewal) is None:
        await _dial(endpoint, protocol, label, deadline)
        return
    tls = renewal.context()
    try:
        await _dial(replace(endpoint, tls=tls), protocol, label, deadline)
    except Unavailable as problem:
        if not isinstance(problem.__cause__, ssl.SSLCertVerificationError) or renewal.context(reread=True) is tls:
            raise
        await _dial(replace(endpoint, tls=renewal.context()), protocol, label, deadline)


async def _dial(endpoint: Endpoint, protocol: asyncio.Protocol, label: str, deadline: float) -> None:
    proxy = endpoint.proxy
    peer = endpoint.authority if proxy is None else str(proxy)
    name = (endpoint.server_name or endpoint.host) if endpoint.tls is not None else None
    try:
        async with asyncio.timeout_at(deadline):
            if proxy is None:
                await _connect(protocol, endpoint.host, endpoint.port, endpoint.tls, name)
            elif endpoint.forwarded:
                await _connect_proxy(protocol, proxy)
            elif proxy.socks:
                tunnel = await socks_tunnel(proxy, endpoint.host, endpoint.port)
                _keep_alive(tunnel)
                peer = f"{endpoint.authority} through {proxy}"
                await asyncio.get_running_loop().create_connection(
                    lambda: protocol, sock=tunnel, ssl=endpoint.tls, server_hostname=name
                )
            else:
                handshake = Handshake()
                transport = await _connect_proxy(handshake, proxy)
                peer = f"{endpoint.authority} through {proxy}"
                transport = await _tunnel(transport, handshake, proxy, endpoint, name)
                transport.set_protocol(protocol)
                protocol.connection_made(transport)
    except Refused as error:
        raise Unavailable(f"{label}: no connection to {endpoint.authority}: {proxy} {error}") from error
    except ssl.SSLCertVerificationError as error:
        why = f"{error.verify_message}; check the certificate authority"
        raise Unavailable(f"{label}: the certificate of {peer} is not trusted: {why}") from error
    except TimeoutError as error:
        raise Unavailable(f"{label}: {peer} does not accept a connection in time") from error
    except OSError as error:
        raise Unavailable(f"{label}: no connection to {peer}: {error.strerror or type(error).__name__}") from error


async def _connect(
    protocol: asyncio.Protocol, host: str, port: int, tls: ssl.SSLContext | None, name: str | None
) -> asyncio.Transport:
    transport, _ = await asyncio.get_running_loop().create_connection(lambda: protocol, host, port, ssl=tls, server_hostname=name)
    if not transport.is_closing():
        _keep_alive(transport.get_extra_info("socket"))
    return transport


async def _connect_proxy(protocol: asyncio.Protocol, proxy: Proxy) -> asyncio.Transport:
    return await _connect(protocol, proxy.url.host, proxy.url.port, proxy.tls, proxy.url.host if proxy.tls else None)


def _keep_alive(connection: socket.socket | None) -> None:
    if connection is None:
        return  # the peer has closed it already
    with contextlib.suppress(OSError):  # some sandboxes lack these options, and the connection works without them
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in KEEP_ALIVE.items():
            if hasattr(socket, option):
                connection.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)


async def _tunnel(
    transport: asyncio.Transport, handshake: Handshake, proxy: Proxy, endpoint: Endpoint, name: str | None
) -> asyncio.Transport:
    """Turn a connection to the proxy into a connection to the server, or close it."""
    try:
        await open_tunnel(proxy, transport, handshake.reader, endpoint.host, endpoint.port)
        if endpoint.tls is not None and not handshake.closed:
            secured = await asyncio.get_running_loop().start_tls(transport, handshake, endpoint.tls, server_hostname=name)
            transport = cast(asyncio.Transport, secured)
        if handshake.closed:
            raise Refused("closed the tunnel; check that the proxy allows and can reach the server")
    except BaseException:
        transport.abort()
        raise
    return transport
