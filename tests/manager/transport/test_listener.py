"""The choice of the socket for `:PORT`. The sockets are only bound, and nothing connects to them."""

import errno
import socket
from typing import Any

import pytest

from manager.transport.listener import all_addresses


@pytest.mark.skipif(not socket.has_dualstack_ipv6(), reason="this host has no IPv6")
def test_one_socket_serves_both_ip_families() -> None:
    """Both families therefore have the same port, even if the system chooses it."""
    with all_addresses(0) as bound:
        assert bound.getsockname()[0] == "::"
        assert not bound.getsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY)


@pytest.mark.parametrize("supported", [False, True], ids=["no IPv6 in the kernel", "IPv6 is disabled"])
def test_a_host_without_ipv6_listens_on_ipv4(monkeypatch: pytest.MonkeyPatch, *, supported: bool) -> None:
    """A disabled IPv6 may show only when the socket is bound."""
    create = socket.create_server

    def only_ipv4(address: tuple[str, int], **options: Any) -> socket.socket:
        if options:
            raise OSError(errno.EADDRNOTAVAIL, "no such address")
        return create(address)

    monkeypatch.setattr(socket, "has_dualstack_ipv6", lambda: supported)
    monkeypatch.setattr(socket, "create_server", only_ipv4)
    with all_addresses(0) as bound:
        assert bound.getsockname()[0] == "0.0.0.0"


def test_a_port_that_is_taken_is_an_error() -> None:
    """The server does not fall back to one family in that case."""
    with socket.create_server(("127.0.0.1", 0)) as other, pytest.raises(OSError, match="in use"):
        all_addresses(other.getsockname()[1])
