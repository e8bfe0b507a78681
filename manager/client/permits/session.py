"""A user's connection to the API server. `--help` imports this module, so it loads no models."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime
from typing import TYPE_CHECKING

from copyhold.apis.values import value_class

if TYPE_CHECKING:
    from copyhold.apis.problems import Problem
    from copyhold.manager.kube.client import ApiCluster


PROGRAM = "copyhold permit"

HOME = "default"
"""The namespace if neither an option nor the context names one, as in kubectl."""


@value_class
class Session:
    """A connection to a server, the selected namespace, and the server's clock."""

    cluster: ApiCluster
    namespace: str
    now: Callable[[], datetime]
    program: str = PROGRAM  # the command that messages suggest
    on_retry: Callable[[Problem], None] = lambda _problem: None  # called when a watch is interrupted

    def paused(self) -> None:
        """Drop idle connections after waiting for the user. They may have been closed, and a write is not retried."""
        self.cluster.client.forget_idle()
