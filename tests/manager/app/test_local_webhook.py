"""Waiting until the API server calls a webhook that runs in the local process."""

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.app import local_webhook
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access
from tests.support.controller import endpoint


@pytest.mark.usefixtures("crds", "policies")
async def test_error_names_the_flag_if_the_api_server_does_not_call_the_webhook(
    server: Access, namespace: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No webhook is registered for this namespace, so a permit would be stored without a verified requester."""
    monkeypatch.setattr(local_webhook, "REGISTRATION_TIMEOUT", 0.2)
    client = Client(endpoint(server))
    try:
        with pytest.raises(Unavailable, match=r"cannot reach Copyhold's webhook .*pass an address .* with --admission-url"):
            await local_webhook.wait_for_webhook(DynamicClient(ApiCluster(client)), namespace)
    finally:
        await client.close()
