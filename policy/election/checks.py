"""The health checks of a replica, and the consequence of each failure."""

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
"""The checks that only a restart repairs. An outage of the API server never makes them fail."""

READINESS = frozenset(Check) - {Check.WEBHOOK}
"""The checks of the readiness probe. A webhook whose configuration cannot be updated may still work, so it is left out."""

SHARD_HOLDING = LIVENESS | {Check.API, Check.WATCHES}
"""While one of these fails, the replica leaves its shards to the others."""


def failures(findings: Findings, checks: Collection[Check]) -> list[str]:
    """The failure messages of these checks."""
    return [line for check in Check if check in checks for line in findings.get(check, ())]
