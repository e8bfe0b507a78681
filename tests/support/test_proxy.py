"""The proxy of the tests leaves no socket open. One would fail whichever test runs at the next garbage collection."""

import asyncio
import socket
import threading
from asyncio.sslproto import SSLProtocol
from urllib.parse import urlsplit

import pytest

from tests.support.fault_proxy import FaultProxy
from tests.support.proxy import Proxy
from tests.support.timeouts import scaled


@pytest.mark.parametrize("kind", [Proxy, FaultProxy])
def test_a_connection_is_closed_if_the_proxy_stops_at_the_end_of_its_handshake(embedded, monkeypatch, kind):
    proxy = kind(embedded)
    complete = SSLProtocol._on_handshake_complete
    cancelled = threading.Event()
    sockets = []

    def cancelling(protocol, error):
        complete(protocol, error)
        if asyncio.get_running_loop() is proxy._loop:
            sockets.append(protocol._transport.get_extra_info("socket"))
            protocol._transport.pause_reading()  # like a server that is too busy to end TLS
            for task in proxy._busy:
                task.cancel()
            cancelled.set()

    monkeypatch.setattr(SSLProtocol, "_on_handshake_complete", cancelling)
    with socket.create_connection(("127.0.0.1", urlsplit(proxy.url).port)):
        cancelled.wait(scaled(10))
        proxy.close()
    assert [each.fileno() for each in sockets] == [-1]
