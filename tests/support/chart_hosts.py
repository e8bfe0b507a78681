"""Fixtures for what is pulled in a test: the real helm, and hosts of charts over TLS that it trusts."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from ipaddress import ip_network
from pathlib import Path
from ssl import SSLContext

import pytest

from manager.render.helm.charts import Charts
from manager.transport.pki import authority, issue, serving
from tests.helm.assets import find as find_3
from tests.helm4.assets import find as find_4
from tests.support.charts import Host, Registry, Repository, served
from tests.support.required_programs import found

Start = Callable[[], Charts]
"""Makes what renders charts, in the loop of a manager."""

Serve = Callable[[Repository | Registry], Host]
"""Serves charts until the test is over."""


def _over(program: Path) -> Start:
    return lambda: Charts([str(program)], allowed=[ip_network("127.0.0.0/8")])


@pytest.fixture
def helm(pytestconfig: pytest.Config) -> Start:
    """Charts over a real helm, which may be pulled from loopback."""
    return _over(found(pytestconfig, find_3))


@pytest.fixture
def helm4(pytestconfig: pytest.Config) -> Start:
    """The same over helm of version 4."""
    return _over(found(pytestconfig, find_4))


@pytest.fixture
def tls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> SSLContext:
    """A certificate of loopback that pulls trust."""
    now = datetime.now(UTC)
    ca = authority("registry", now, timedelta(days=1))
    pair = issue(ca, "chart host", ["127.0.0.1"], now, timedelta(days=1))
    (tmp_path / "ca.pem").write_text(ca.certificate)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
    return serving(pair.certificate, pair.key)


@pytest.fixture
def serve(tls: SSLContext) -> Iterator[Serve]:
    """Serve something over TLS until the test is over."""
    with ExitStack() as stack:
        yield lambda handle: stack.enter_context(served(handle, tls))
