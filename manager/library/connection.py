"""Finds the API server and the credentials for the arguments of `connect`."""

import os
from typing import TypeAlias

from manager.kube.config import load
from manager.library.errors import ConfigError, InvalidInput, translated
from manager.transport.endpoint import Endpoint

ConfigSource: TypeAlias = str | os.PathLike[str] | None
"""What `connect` accepts as `kubeconfig`."""


async def endpoint_of(kubeconfig: object, context: object) -> Endpoint:
    """Raises InvalidInput, ConfigError, and Unavailable if a credential plugin fails."""
    if not isinstance(kubeconfig, str | os.PathLike | None) or not isinstance(context, str | None):
        raise InvalidInput("connect: pass the path of a file as kubeconfig, and a name as context")
    with translated(ConfigError):
        return await load(None if kubeconfig is None else os.fspath(kubeconfig), context, allow_as=True)
