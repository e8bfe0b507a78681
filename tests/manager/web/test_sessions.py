"""The end of the shared console's sessions."""

import asyncio
import ssl

import pytest

from copyhold.manager.cli.console.oidc import Token
from copyhold.manager.cli.console.sessions import Sessions
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.transport.endpoint import Bearer, Endpoint
from tests.support.timeouts import scaled


async def test_only_the_shutdown_waits_until_an_ended_session_is_closed(monkeypatch: pytest.MonkeyPatch) -> None:
    async def user_info(_cluster: ApiCluster) -> dict[str, str]:
        return {"username": "reviewer"}

    monkeypatch.setattr(ApiCluster, "user_info", user_info)
    endpoint = Endpoint("127.0.0.1", 1, tls=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), credentials=Bearer(""))
    sessions = Sessions(endpoint, [], "keys", 1, lambda: 0)
    session = await sessions.open(Token("token", expires=1))
    started, release, closed = asyncio.Event(), asyncio.Event(), asyncio.Event()

    async def close_slowly(_grace: float) -> None:
        started.set()
        await release.wait()
        closed.set()

    monkeypatch.setattr(session.viewer.cluster.client, "close", close_slowly)
    session.end()
    sessions.sweep()
    await asyncio.wait_for(started.wait(), scaled(10))

    release.set()
    await sessions.close()
    assert closed.is_set()
