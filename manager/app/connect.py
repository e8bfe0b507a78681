"""Connects a command to the cluster of a kubeconfig, or starts an embedded cluster for it."""

import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from urllib.parse import urlsplit

from copyhold.manager.kube.config import load, log_once
from copyhold.manager.transport.endpoint import Bearer, Endpoint


@asynccontextmanager
async def connect(kubeconfig: str | None, context: str | None, warn: Callable[[str], None] = log_once) -> AsyncIterator[Endpoint]:
    """Yield the endpoint of the given kubeconfig or context. If neither is given, run an embedded cluster within the block."""
    if kubeconfig is not None or context is not None:
        yield await load(kubeconfig, context, warn=warn)
        return
    from copyhold.manager.embedded.cluster import Embedded

    async with Embedded() as cluster:
        yield endpoint(cluster.url, cluster.ca, cluster.token)


def endpoint(url: str, ca: str, token: str) -> Endpoint:
    """The endpoint of a server at `url`, with its CA as PEM and a bearer token."""
    where = urlsplit(url)
    return Endpoint(where.hostname or "", where.port or 443, ssl.create_default_context(cadata=ca), credentials=Bearer(token))
