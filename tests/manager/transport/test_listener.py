"""Listening and connecting with IPv4 and IPv6."""

import errno
import socket
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from copyhold.manager.admission.certificates import LocalCertificates
from copyhold.manager.admission.server import Server
from copyhold.manager.kube.config import in_cluster
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.listener import all_addresses


@pytest.mark.skipif(not socket.has_dualstack_ipv6(), reason="this host has no IPv6")
def test_one_socket_serves_both_ip_families() -> None:
    """Both families therefore have the same port, even if the system chooses it."""
    with all_addresses(0) as bound:
        assert bound.getsockname()[0] == "::"
        assert not bound.getsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY)


@pytest.mark.parametrize("supported", [False, True], ids=["no IPv6 in the kernel", "IPv6 is disabled"])
def test_a_host_without_ipv6_listens_on_ipv4(monkeypatch: pytest.MonkeyPatch, *, supported: bool) -> None:
    """If IPv6 is disabled, the error may occur only when the socket is bound."""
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


async def test_a_pod_reaches_a_server_at_an_ipv6_address(tmp_path: Path) -> None:
    """KUBERNETES_SERVICE_HOST has no brackets, and the certificate is checked against the address."""
    certificates = LocalCertificates(["::1"], lambda: datetime.now(UTC))
    await certificates.refresh()
    (tmp_path / "ca.crt").write_text(certificates.bundle)
    (tmp_path / "token").write_text("token")
    server = Server({}, certificates)
    try:
        port = await server.start("::1", 0)
    except OSError:
        pytest.skip("this host has no IPv6 loopback address")
    client = Client(in_cluster("::1", port, tmp_path))
    try:
        assert (await client.request("GET", "/healthz")).status == 200
    finally:
        await client.close()
        await server.stop(0)
