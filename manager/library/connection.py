"""Finds the API server and the credentials for the arguments of `connect`."""

import inspect
import os
from collections.abc import Mapping
from typing import Protocol

from copyhold.manager.kube.config import load
from copyhold.manager.kube.official import from_official
from copyhold.manager.library.errors import ConfigError, InvalidInput, translated
from copyhold.manager.transport.endpoint import Endpoint


class Configuration(Protocol):
    """`kubernetes.client.Configuration`. That package is optional, so its classes are recognised by their attributes."""

    def auth_settings(self) -> Mapping[str, object]:
        """The current credentials."""


class ApiClient(Protocol):
    """`kubernetes.client.ApiClient` or `kubernetes.dynamic.DynamicClient`."""

    @property
    def configuration(self) -> Configuration:
        """The settings of the client."""


type ConfigSource = str | os.PathLike[str] | ApiClient | Configuration | None
"""The types that `connect` accepts as `kubeconfig`."""


async def endpoint_of(kubeconfig: object, context: object) -> Endpoint:
    """Raises InvalidInput, ConfigError, and Unavailable if a credential plugin fails."""
    if not isinstance(context, str | None):
        raise InvalidInput("connect: context is not a string: pass the name of a context")
    with translated(ConfigError):
        if isinstance(kubeconfig, str | os.PathLike | None):
            return await load(None if kubeconfig is None else os.fspath(kubeconfig), context, allow_as=True)
        return await from_official(*_official(kubeconfig, context))


def _official(source: object, context: str | None) -> tuple[object, object]:
    """The Configuration, and the ApiClient or None. Raises InvalidInput."""
    source = getattr(source, "client", source)  # a DynamicClient wraps an ApiClient
    client = source if hasattr(source, "default_headers") else None
    configuration = getattr(client, "configuration", source)
    auth_settings = getattr(configuration, "auth_settings", None)
    accepted = "pass the path of a file, or an ApiClient or a Configuration of kubernetes.client"
    if auth_settings is None or isinstance(source, type):
        raise InvalidInput(f"connect: kubeconfig has the type {type(source).__name__}: {accepted}")
    if inspect.iscoroutinefunction(auth_settings):
        raise InvalidInput(f"connect: the asynchronous clients kubernetes.aio and kubernetes_asyncio cannot be used: {accepted}")
    if context is not None:
        raise InvalidInput("connect: context applies only to a file: remove context, and pass it to config.load_kube_config()")
    return configuration, client
