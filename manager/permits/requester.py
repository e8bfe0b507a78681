"""Checks that a requester may create permits without access from another permit: at admission, and again at activation.

Everything is read live, with the controller's permissions. Each function raises the errors of the API server.
"""

import asyncio

from apis.copyhold.resourcepermit import KIND
from apis.meta import Manifest
from manager.kube.interfaces import Cluster
from manager.kube.permissions import review_status
from manager.kube.resources import RBAC_RESOURCES
from policy.permits.approval.requester import bindings_of, may_request
from policy.permits.permissions.roles import Binding


async def is_permitted(cluster: Cluster, permit: Manifest) -> bool:
    """Whether the name and the groups in `spec.requester` may create the permit."""
    requester = permit["spec"]["requester"]
    return await _allowed_by_rbac(cluster, permit) or await by_another_authorizer(
        cluster, permit, {"username": requester["name"]} | requester
    )


async def by_another_authorizer(cluster: Cluster, permit: Manifest, user: Manifest) -> bool:
    """Whether the group `system:masters` or a webhook allows a `userInfo` to create the permit.

    The answer of RBAC does not count, because it includes the bindings of permits. Only the reason names the authorizer.
    """
    metadata = permit["metadata"]
    place = {"namespace": metadata["namespace"], "name": metadata.get("name") or ""}
    status = await access_review(cluster, user, {"verb": "create", "group": KIND.group, "resource": KIND.plural, **place})
    return bool(status.get("allowed")) and not status.get("reason", "").startswith("RBAC:")


async def access_review(cluster: Cluster, user: Manifest, attributes: Manifest) -> Manifest:
    """The status of a SubjectAccessReview for a `userInfo`."""
    identity = {field: user[field] for field in ("uid", "groups", "extra") if user.get(field)}
    spec = {"user": user["username"], **identity, "resourceAttributes": attributes}
    return await review_status(cluster, spec)


async def _allowed_by_rbac(cluster: Cluster, permit: Manifest) -> bool:
    namespace = permit["metadata"]["namespace"]
    places = {"RoleBinding": namespace, "ClusterRoleBinding": "", "ClusterRole": ""}
    local, wide, shared = await asyncio.gather(*(cluster.list(RBAC_RESOURCES[kind], place) for kind, place in places.items()))
    bindings = bindings_of(permit["spec"]["requester"], [*local.items, *wide.items])
    names = {role.name for role in (Binding.of(each).role for each in bindings) if role.kind == "Role"}
    roles = await asyncio.gather(*(cluster.get(RBAC_RESOURCES["Role"], namespace, name) for name in names))
    return may_request(permit["metadata"].get("name") or "", bindings, [*filter(None, roles), *shared.items])
