"""Checks at start-up that the controller may impersonate the extra `copyhold.dev/parent`, which every request for a parent has.

Only a ClusterRoleBinding grants that permission. Which ServiceAccounts it may impersonate is reported by each parent instead.
"""

import structlog

from copyhold.apis.meta import PARENT_EXTRA, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import is_allowed

log = structlog.get_logger("copyhold")

EXTRA: Manifest = {"verb": "impersonate", "group": "authentication.k8s.io", "resource": "userextras", "subresource": PARENT_EXTRA}

REFUSED = (
    f"the controller cannot reconcile any parent: it needs the verb impersonate on userextras/{PARENT_EXTRA} in group "
    "authentication.k8s.io, by a ClusterRoleBinding (a RoleBinding is not enough): apply its roles "
    "(kubectl apply -k deploy/manager)"
)


async def check(cluster: Cluster) -> None:
    """Raise Forbidden if the controller may not impersonate the extra."""
    try:
        allowed = await is_allowed(cluster, EXTRA)
    except Forbidden as problem:  # a cluster may refuse reviews; the first reconcile then reports a missing permission
        log.info("the controller's permissions could not be checked", message=str(problem))
        return
    if not allowed:
        raise Forbidden(REFUSED)
