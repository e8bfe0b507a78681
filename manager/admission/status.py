"""The state of a replica's webhook, for the health checks, the metrics and the shutdown."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime

from copyhold.manager.admission.certificates import Certificates
from copyhold.manager.admission.server import Server
from copyhold.policy.kube.timestamps import format_time


@dataclass(slots=True)
class WebhookStatus:
    """The state of the webhook, which `serve` updates. `reviewed` receives the path and the result of each review."""

    reviewed: Callable[[str, str], None] = lambda _path, _result: None
    server: Server | None = None
    certificates: Certificates | None = None
    tasks: list[asyncio.Task[None]] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)  # from the last update of the certificate and the configurations

    @property
    def expires(self) -> datetime | None:
        """When the served certificate or its CA expires."""
        return None if self.certificates is None else self.certificates.expires

    def expired(self, now: datetime) -> list[str]:
        """One line if the served certificate has expired."""
        if self.expires is None or now < self.expires:
            return []
        return [f"the webhook certificate expired at {format_time(self.expires)}: renew it"]
