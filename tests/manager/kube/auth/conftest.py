"""Fixtures that run the same test with Copyhold's client and, in `make soak`, with kubectl."""

import json
import os
import ssl
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from copyhold.manager.kube.config import load
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.pki import serving
from tests.manager.kube.auth.setting import INTERMEDIATE, ROOT, SERVER, Ask, Setting, ask_kubectl, echo
from tests.support.charts import Host, served


@pytest.fixture(scope="session")
def tls() -> ssl.SSLContext:
    """The TLS context of the servers. A client certificate is optional."""
    context = serving(SERVER.certificate + INTERMEDIATE.certificate, SERVER.key)
    context.load_verify_locations(cadata=ROOT.certificate)
    context.verify_mode = ssl.CERT_OPTIONAL
    return context


@pytest.fixture(scope="module")
def echo_host(tls: ssl.SSLContext) -> Iterator[Host]:
    """The server that replaces the API server."""
    with served(echo, tls) as host:
        yield host


@pytest.fixture
def setting(tmp_path: Path, echo_host: Host, monkeypatch: pytest.MonkeyPatch) -> Setting:
    """No proxy variable is set, and the system's roots are the file `roots`, which does not exist yet."""
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "roots"))
    return Setting(tmp_path, echo_host.port)


@pytest.fixture
def copyhold() -> Ask:
    """Send the request with Copyhold's client."""

    async def ask(paths: str) -> dict[str, Any]:
        client = Client(await load(paths, allow_as=True))
        try:
            return dict(json.loads((await client.request("GET", "/echo")).body))
        finally:
            await client.close()

    return ask


@pytest.fixture(params=["copyhold", pytest.param("kubectl", marks=pytest.mark.soak)])
def ask(request: pytest.FixtureRequest, copyhold: Ask) -> Ask:
    """Send the request with each of the two clients."""
    return copyhold if request.param == "copyhold" else partial(ask_kubectl, request.getfixturevalue("kubectl"))
