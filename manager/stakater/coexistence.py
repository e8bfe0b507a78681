"""Detects a running Stakater Template Operator, because two controllers of one kind undo each other's work.

It is recognised by the names of its Deployments, in any namespace, and by Leases held by their Pods (its Lease names are not
documented). Copyhold may replace it in Deployments of the same names. Deployments that run `copyhold run` and Copyhold's own
Leases are therefore ignored, but a Lease that an older Pod of such a Deployment still holds counts.
"""

from collections.abc import Callable, Iterable, Iterator
from datetime import datetime, timedelta

from copyhold.apis.intent import Family
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.apis.reasons import Reason
from copyhold.manager.election.group import PART_OF
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import DEPLOYMENTS, LEASES

NAMES = {
    Family.V1: "template-operator-manager",
    Family.LEGACY: "template-operator-old-manager",
    Family.V2: "template-operator-v2-controller-manager",
}
"""The name of Template Operator's Deployment for each API group."""

SKEW = timedelta(seconds=5)
"""The tolerated difference between two clocks."""


async def check(cluster: Cluster, families: frozenset[Family], now: Callable[[], datetime]) -> None:
    """Raise Blocked with a remedy while Template Operator serves one of these API groups.

    Raises Forbidden with a remedy if that cannot be checked.
    """
    wanted = {family: name for family, name in NAMES.items() if family in families}
    if not wanted:
        return
    try:
        deployments = (await cluster.list(DEPLOYMENTS)).items
        leases = (await cluster.list(LEASES)).items
    except Forbidden as problem:
        remedy = "let the controller list deployments.apps and leases.coordination.k8s.io cluster-wide, or start with --take-over"
        raise Forbidden(f"cannot check whether Template Operator runs ({problem}): {remedy}") from problem
    for family, name in wanted.items():
        found = [*running(deployments, name), *fresh(leases, name, now())]
        if found:
            raise Blocked(
                Reason.ORIGINAL_ALIVE,
                f"{family}: Template Operator is running ({'; '.join(found)}): scale Deployment {name} to zero "
                "and wait for its Leases, or start with --take-over",
            )


def running(deployments: Iterable[Manifest], name: str) -> Iterator[str]:
    """Describe the Deployments of this name that have or want replicas, except those that run Copyhold. Pure.

    An unavailable Pod counts too, for example during a node drain, because it will return and run beside Copyhold.
    """
    for deployment in deployments:
        metadata, spec, status = deployment["metadata"], deployment["spec"], deployment.get("status") or {}
        replicas = spec.get("replicas", 1) or status.get("replicas")
        if metadata["name"] == name and replicas and not _runs_copyhold(spec["template"]["spec"]):
            yield f"Deployment {metadata['namespace']}/{metadata['name']} has replicas"


def _runs_copyhold(pod: Manifest) -> bool:
    """Whether a container runs `copyhold run`. Template Operator's command line does not contain the word `run`."""
    words = (" ".join([*(each.get("command") or ()), *(each.get("args") or ())]).split() for each in pod["containers"])
    return any("run" in said for said in words)


def fresh(leases: Iterable[Manifest], name: str, now: datetime) -> Iterator[str]:
    """Describe the unexpired Leases that a Pod of the Deployment of this name holds, by the local clock. Pure."""
    for lease in leases:
        metadata, spec = lease["metadata"], lease.get("spec") or {}
        ours = PART_OF.items() <= (metadata.get("labels") or {}).items()
        renewed, holder = spec.get("renewTime"), spec.get("holderIdentity") or ""
        if ours or not renewed or not holder.startswith(f"{name}-"):
            continue
        if now - datetime.fromisoformat(renewed) <= timedelta(seconds=spec.get("leaseDurationSeconds") or 0) + SKEW:
            yield f"Lease {metadata['namespace']}/{metadata['name']} is held by {holder}"
