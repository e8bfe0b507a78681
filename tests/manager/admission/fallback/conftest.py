"""Fixtures that enforce Copyhold's policies with webhooks, on API servers without ValidatingAdmissionPolicy.

Every fixture that depends on `server` is redefined here. Otherwise pytest would reuse the instance for the other server.
"""

from collections.abc import Iterator

import pytest

from apis.kind import Kind
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually
from tests.support.controller_rbac import manager_access
from tests.support.crds import crds
from tests.support.fallback import FallbackWebhook, older_embedded, older_real
from tests.support.policies import canary, obeyed
from tests.support.servers import REAL

__all__ = ["crds", "manager_access"]


@pytest.fixture(scope="session", params=["embedded", REAL])
def server(request: pytest.FixtureRequest) -> Iterator[Access]:
    """A separate API server without ValidatingAdmissionPolicy."""
    real = request.param == "realserver"
    with older_real(request.getfixturevalue("kubectl").parent) if real else older_embedded() as running:
        yield running.access


@pytest.fixture(scope="session")
def admin(server: Access) -> Iterator[Api]:
    with Api(server.url, server.ca, server.token) as api:
        yield api


@pytest.fixture(scope="session")
def webhook(admin: Api, manager_access: Access, crds: tuple[Kind, ...]) -> Iterator[FallbackWebhook]:
    """The running webhook that enforces all policies."""
    for manifest in canary():
        eventually(lambda manifest=manifest: admin.apply(manifest, force=True).expect(200, 201))  # type: ignore[misc]
    standing = FallbackWebhook.begin(admin, manager_access)
    obeyed(admin)
    yield standing
    standing.webhook.close()


@pytest.fixture(scope="session")
def policies(webhook: FallbackWebhook) -> tuple[Manifest, ...]:
    """The webhook configuration that replaces the policies."""
    return (webhook.configuration,)
