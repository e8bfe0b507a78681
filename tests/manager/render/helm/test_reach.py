"""The addresses that a pull refuses, and the certificates that it does not trust."""

import socket
import threading
from collections.abc import Callable
from ipaddress import ip_network
from pathlib import Path
from typing import Any

import pytest

from copyhold.manager.render.helm.charts import ChartRef, Charts, Release
from copyhold.manager.render.helm.pull.__main__ import answer
from copyhold.manager.render.helm.pull.job import PullJob
from tests.manager.render.helm.refusals import RIGHT, refused
from tests.support.charts import Answer, Host, Registry, Repository, chart, served

Hello = Callable[..., Release]
Start = Callable[..., Charts]
Serve = Callable[[Registry], Any]


SCHEMES = pytest.mark.parametrize("scheme", ["http", "https", "oci"])


@pytest.mark.e2e
@SCHEMES
@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "[::1]", "2130706433", "[::ffff:127.0.0.1]"])
async def test_a_loopback_address_is_not_reached(start: Start, scheme: str, host: str) -> None:
    problem = await refused(start(allowed=[]), ChartRef(f"{scheme}://{host}:1/charts", "hello", "1.0.0"))
    assert "a loopback address" in problem.message
    assert "--chart-address" in problem.message


@pytest.mark.e2e
async def test_an_api_server_is_not_reached(start: Start) -> None:
    problem = await refused(start(allowed=[], servers=["127.0.0.2"]), ChartRef("https://127.0.0.2:1/charts", "hello", "1.0.0"))
    assert "the address of an API server" in problem.message


@pytest.fixture
def dialled(monkeypatch: pytest.MonkeyPatch) -> list[tuple[Any, ...]]:
    """The addresses that this thread tries to connect to. Every attempt fails before a packet is sent."""
    addresses, thread = [], threading.current_thread()

    def connect(_socket: socket.socket, address: tuple[Any, ...]) -> None:
        if threading.current_thread() is thread:  # the servers of session fixtures run in other threads
            addresses.append(address)
        raise ConnectionRefusedError

    monkeypatch.setattr(socket.socket, "connect", connect)
    return addresses


def failure(url: str, folder: Path) -> str:
    """Pull in this process, where `dialled` replaces the connection, and return the error message."""
    return str(answer(PullJob(url, "hello", "1.0.0", str(folder / "chart.tgz"), servers=("192.0.2.7",)))["unreachable"])


@SCHEMES
@pytest.mark.parametrize(
    ("host", "what"),
    [
        ("169.254.169.254", "a cloud's metadata address"),
        ("0.0.0.0", "an unspecified address"),
        ("[fe80::1]", "a link-local address"),
        ("192.0.2.7", "the address of an API server"),
    ],
)
def test_a_refused_address_is_not_dialled(dialled: list[Any], tmp_path: Path, scheme: str, host: str, what: str) -> None:
    message = failure(f"{scheme}://{host}:1/charts", tmp_path)
    assert what in message
    assert "--chart-address" in message
    assert dialled == []


@SCHEMES
def test_the_stand_in_sees_every_connection(dialled: list[Any], tmp_path: Path, scheme: str) -> None:
    """An allowed address reaches the stand-in, so a broken guard would reach it too."""
    found = answer(
        PullJob(f"{scheme}://127.0.0.1:1/charts", "hello", "1.0.0", str(tmp_path / "chart.tgz"), allowed=("127.0.0.1",))
    )
    assert "cannot be reached" in found["unreachable"]
    assert dialled == [("127.0.0.1", 1)]


@pytest.mark.e2e
async def test_redirect_to_an_internal_address_is_not_followed(
    start: Start, repository: Repository, host: Host, hello: Hello
) -> None:
    with served(lambda _: Answer(body=b"credentials")) as inside:
        there = f"http://127.0.0.2:{inside.port}/"
        repository.special["/index.yaml"] = lambda _: Answer(302, headers={"Location": there})
        problem = await refused(start(allowed=[ip_network("127.0.0.1/32")]), hello().chart)
    assert "127.0.0.2, a loopback address" in problem.message
    assert inside.asked == []


@pytest.mark.e2e
async def test_internal_address_in_an_index_is_refused(start: Start, repository: Repository, host: Host, hello: Hello) -> None:
    repository.add(chart(), url="http://127.0.0.2:1/hello-1.0.0.tgz")
    problem = await refused(start(allowed=[ip_network("127.0.0.1/32")]), hello().chart)
    assert "127.0.0.2, a loopback address" in problem.message


@pytest.mark.e2e
async def test_redirect_loop_is_detected(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.special["/index.yaml"] = lambda _: Answer(302, headers={"Location": "/index.yaml"})
    assert "more than 5 redirects" in (await refused(charts, hello().chart)).message


@pytest.mark.e2e
async def test_a_redirect_never_leaves_tls(charts: Charts, registry_host: Serve, repository: Repository, tls: Any) -> None:
    repository.special["/index.yaml"] = lambda _: Answer(302, headers={"Location": "http://localhost:1/"})
    with served(repository, tls) as host:
        problem = await refused(
            charts, ChartRef(f"https://localhost:{host.port}", "hello", "1.0.0", *(RIGHT.username, RIGHT.password))
        )
    assert "redirects from HTTPS to something else" in problem.message


@pytest.mark.e2e
async def test_untrusted_certificate_is_reported(charts: Charts, registry_host: Serve, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SSL_CERT_FILE")
    with registry_host(Registry(RIGHT)) as host:
        problem = await refused(charts, ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0"))
    assert "cannot be trusted" in problem.message
    assert host.asked == []
