"""Connects Copyhold's own client to a test server."""

from copyhold.manager.app.connect import endpoint
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access


def connect(server: Access, *, timeout: float = 30.0) -> ApiCluster:
    """An administrator's cluster client with its own connections. The caller must close its `client`."""
    return ApiCluster(Client(endpoint(server.url, server.ca.read_text(), server.token)), timeout=timeout)
