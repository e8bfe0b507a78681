"""Fixtures for chart pulls: the real helm, and chart servers with a trusted TLS certificate."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from ipaddress import ip_network
from pathlib import Path
from ssl import SSLContext

import pytest

from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.transport.pki import authority, issue, serving
from tests.helm.assets import find as find_3
from tests.helm4.assets import find as find_4
from tests.support.charts import Host, Registry, Repository, served
from tests.support.required_programs import found

Start = Callable[[], Charts]
"""Creates the chart renderer in the event loop of a controller."""

Serve = Callable[[Repository | Registry], Host]
"""Serves charts until the test is over."""


def _over(program: Path) -> Start:
    return lambda: Charts([str(program)], allowed=[ip_network("127.0.0.0/8")])


@pytest.fixture
def helm(pytestconfig: pytest.Config) -> Start:
    """A chart renderer with the real helm, which may pull from loopback."""
    return _over(found(pytestconfig, find_3))


@pytest.fixture
def helm4(pytestconfig: pytest.Config) -> Start:
    """Like `helm`, with helm 4."""
    return _over(found(pytestconfig, find_4))


@pytest.fixture
def tls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> SSLContext:
    """A certificate for loopback that pulls trust."""
    now = datetime.now(UTC)
    ca = authority("registry", now, timedelta(days=1))
    pair = issue(ca, "chart host", ["127.0.0.1"], now, timedelta(days=1))
    (tmp_path / "ca.pem").write_text(ca.certificate)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
    return serving(pair.certificate, pair.key)


@pytest.fixture
def serve(tls: SSLContext) -> Iterator[Serve]:
    """Serve a repository or a registry over TLS until the test ends."""
    with ExitStack() as stack:
        yield lambda handle: stack.enter_context(served(handle, tls))
