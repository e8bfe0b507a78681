"""Detects API servers without ValidatingAdmissionPolicy (before Kubernetes 1.30), where a webhook enforces the policies."""

from apis.problems import Blocked
from apis.reasons import Reason
from manager.admission.policies import API_VERSION, POLICY
from manager.kube.client import ApiCluster
from manager.kube.interfaces import Cluster, Resource

OLDEST = (1, 29)
"""The first version whose webhooks support the conditions of `match_conditions.py`."""


async def kind_of(cluster: Cluster, kind: str) -> Resource | None:
    """Return the resource of an admissionregistration kind, or None if it is not served. Raises API errors."""
    try:
        return await cluster.resource(API_VERSION, kind)
    except Blocked as problem:
        if problem.reason != Reason.KIND_UNKNOWN:
            raise
        return None


async def supports_policies(cluster: Cluster) -> bool:
    """Whether the API server serves ValidatingAdmissionPolicy. Raises API errors."""
    return await kind_of(cluster, POLICY) is not None


async def check(cluster: ApiCluster, *, served: bool) -> None:
    """Raise Blocked if the webhook cannot replace the policies. `served` is true if this process runs the webhook."""
    if not served:
        what = "the API server has no ValidatingAdmissionPolicy, so the targets would be unprotected"
        remedy = "serve admission (--admission-service or --admission-url), or use Kubernetes 1.30 or newer"
        raise Blocked(Reason.KIND_UNKNOWN, f"{what}: {remedy}")
    version = await cluster.version()
    if version < OLDEST:
        told, needed = ".".join(map(str, version)), ".".join(map(str, OLDEST))
        raise Blocked(
            Reason.KIND_UNKNOWN,
            f"the API server is Kubernetes {told}, whose webhooks have no matchConditions: use Kubernetes {needed} or newer",
        )
