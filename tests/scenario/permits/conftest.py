"""Permits with real admission, real impersonation and real RBAC, on both servers."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.realserver.access import Access
from tests.support.console import Console, running
from tests.support.names import fresh
from tests.support.permits import Permits, PermitWebhook, serve_webhook
from tests.support.permits import permits as in_force
from tests.support.stage import Stage


@pytest.fixture(scope="session")
def webhook(manager_access: Access) -> Iterator[PermitWebhook]:
    """Copyhold's admission webhook, running as the controller's ServiceAccount."""
    with serve_webhook(manager_access) as made:
        yield made


@pytest.fixture
def permits(stage: Stage, webhook: PermitWebhook) -> Iterator[Permits]:
    """Admission for one test, with the requester alice and the reviewer bob. No controller runs yet."""
    with in_force(stage, webhook) as found:
        yield found


@pytest.fixture
def console(permits: Permits, server: Access, tmp_path: Path) -> Iterator[Callable[..., Console]]:
    """Starts `copyhold console` for a user, or for the administrator, in the namespace of the permits."""
    with ExitStack() as stack:

        def start(user: str | None = None) -> Console:
            kubeconfig = server.kubeconfig(tmp_path / fresh("kubeconfig"), as_user=user, namespace=permits.home)
            return stack.enter_context(running(kubeconfig))

        yield start
