"""Refuses an API server that is older than the oldest supported Kubernetes."""

from copyhold.apis.problems import Blocked, Forbidden, Gone
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.client import ApiCluster

OLDEST = (1, 31)
"""The first version that has both ValidatingAdmissionPolicies and selectable fields for custom resources."""


async def check_version(cluster: ApiCluster) -> None:
    """Raise Blocked if the API server reports an older version. Raises Unavailable."""
    try:
        version = await cluster.version()
    except Forbidden, Gone:  # a proxy may hide the version; the next request reports bad credentials with its own remedy
        return
    if (0, 0) < version < OLDEST:  # a server that was built without a version reports none
        found, needed = (".".join(map(str, each)) for each in (version, OLDEST))
        raise Blocked(
            Reason.REFUSED, f"the API server is Kubernetes {found}, and Copyhold needs {needed} or newer: upgrade the cluster"
        )
