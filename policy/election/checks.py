"""The health checks of a replica, and what follows from the failure of each."""

from collections.abc import Collection, Mapping, Sequence
from enum import StrEnum


class Check(StrEnum):
    """The label `check` of the metric `copyhold_health_check`."""

    RUNNING = "running"
    API = "api"
    WATCHES = "watches"
    LEASES = "leases"
    TASKS = "tasks"
    WORKERS = "workers"
    CERTIFICATE = "certificate"
    WEBHOOK = "webhook"


Findings = Mapping[Check, Sequence[str]]
"""One line for each failure of a check."""

LIVENESS = frozenset({Check.TASKS, Check.WORKERS})
"""Only a restart repairs these. No outage of the API server makes them fail."""

READINESS = frozenset(Check) - {Check.WEBHOOK}
"""A webhook whose configuration cannot be updated may still work, so its replica stays in the Service."""

SHARD_HOLDING = LIVENESS | {Check.API, Check.WATCHES}
"""While one of these fails, the replica leaves its shards to the others."""


def failures(findings: Findings, checks: Collection[Check]) -> list[str]:
    """The lines of these checks."""
    return [line for check in Check if check in checks for line in findings.get(check, ())]
