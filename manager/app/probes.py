"""Collects the health checks of a replica, and serves them as probes and metrics."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

import structlog

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.informers import NOT_STARTED
from copyhold.manager.telemetry.health import Exposition, Health
from copyhold.manager.telemetry.metrics import CONTENT_TYPE, Metrics
from copyhold.policy.election.checks import LIVENESS, READINESS, Check, Findings, failures

log = structlog.get_logger("copyhold")


@dataclass(slots=True)
class Probes:
    """What the process reports. It outlives the replica, which is built again after a restore of etcd.

    A scrape calls `checks` and `measure` from another thread.
    """

    metrics: Metrics = field(default_factory=Metrics)
    checks: dict[Check, Callable[[], list[str]]] = field(default_factory=lambda: {Check.RUNNING: lambda: [NOT_STARTED]})
    measure: Callable[[], None] = lambda: None
    restores: int = 0

    def findings(self) -> Findings:
        """Run all checks. They send no request."""
        return {check: ask() for check, ask in tuple(self.checks.items())}

    def stopping(self) -> None:
        """Replace all checks with one that reports the shutdown."""
        self.checks = {Check.RUNNING: lambda: ["the replica is stopping"]}

    def restored(self) -> None:
        """Drop the series of the previous replica, whose objects may no longer exist."""
        self.restores += 1
        self.metrics, self.measure = Metrics(), lambda: None
        self.metrics.restores.inc(self.restores)

    def text(self) -> bytes:
        """The current metrics."""
        self.measure()
        findings = self.findings()
        for check in Check:
            self.metrics.health_check.labels(check).set(not findings.get(check))
        return self.metrics.text()

    async def report(self, period: float, changed: Callable[[Findings], None]) -> None:
        """Until cancelled, log the checks that fail or recover, and then call `changed`."""
        before: set[Check] = set()
        while True:
            await asyncio.sleep(period)
            findings = self.findings()
            failing = {check for check, lines in findings.items() if lines}
            for check in failing - before:
                log.warning("health check failed", check=str(check), causes=findings[check])
            for check in before - failing:
                log.info("health check recovered", check=str(check))
            if failing != before:
                changed(findings)
            before = failing


@asynccontextmanager
async def serve_probes(address: str) -> AsyncIterator[Probes]:
    """Serve the probes and metrics within the block, unless `address` is empty. Raises Invalid if it cannot be bound."""
    probes = Probes()
    health = Health(
        lambda: failures(probes.findings(), READINESS),
        Exposition(probes.text, CONTENT_TYPE),
        live=lambda: failures(probes.findings(), LIVENESS),
    )
    if address:
        host, _, port = address.rpartition(":")
        try:
            log.info("listening", address=f"{host}:{await health.start(host.strip('[]'), int(port))}")
        except OSError as error:
            why = error.strerror or type(error).__name__
            raise Invalid(Reason.INVALID, f"cannot listen on {address} ({why}): choose another address with --listen") from error
    try:
        yield probes
    finally:
        await health.stop()
