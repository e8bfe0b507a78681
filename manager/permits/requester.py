"""Checks that a user may request or approve a permit, without the bindings that do not count (`request.requester`).

Everything is read live, with the controller's permissions. Each function raises the errors of the API server.
"""

import asyncio

from copyhold.apis.copyhold import globaltenantresource
from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import OFFER, Manifest, text_at
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import review_status
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.permits.permissions.roles import Binding
from copyhold.policy.permits.request.requester import REQUEST, Permission, Standing, binders_of, bindings_of, refusal


async def request_refusal(cluster: Cluster, permit: Manifest) -> str:
    """Why the name and the groups in `spec.requester` may not create the permit. Empty if they may."""
    requester, template, metadata = permit["spec"]["requester"], permit["spec"]["template"], permit["metadata"]
    standing = await standing_of(cluster, requester, metadata["namespace"])
    if standing.may_request(template, metadata.get("name") or ""):
        return ""
    if await by_another_authorizer(cluster, permit, {"username": requester["name"]} | requester):
        return ""
    return refusal(permit, standing.other_offers(template))


async def by_another_authorizer(cluster: Cluster, permit: Manifest, user: Manifest, permission: Permission = REQUEST) -> bool:
    """Whether the group `system:masters` or a webhook grants a `userInfo` this permission on the permit.

    The answer of RBAC does not count, because it includes all bindings. Only the reason names the authorizer.
    """
    metadata = permit["metadata"]
    place = {"namespace": metadata["namespace"], "name": metadata.get("name") or ""}
    action = {field: value for field, value in permission._asdict().items() if value}
    status = await access_review(cluster, user, {"group": KIND.group, "resource": KIND.plural, **action, **place})
    return bool(status.get("allowed")) and not status.get("reason", "").startswith("RBAC:")


async def access_review(cluster: Cluster, user: Manifest, attributes: Manifest) -> Manifest:
    """The status of a SubjectAccessReview for a `userInfo`."""
    identity = {field: user[field] for field in ("uid", "groups", "extra") if user.get(field)}
    spec = {"user": user["username"], **identity, "resourceAttributes": attributes}
    return await review_status(cluster, spec)


async def standing_of(cluster: Cluster, user: Manifest, namespace: str) -> Standing:
    """The bindings that apply in a namespace to the user with this `name` and `groups`."""
    places = {"RoleBinding": namespace, "ClusterRoleBinding": "", "ClusterRole": ""}
    local, wide, shared = await asyncio.gather(*(cluster.list(RBAC_RESOURCES[kind], place) for kind, place in places.items()))
    bindings = bindings_of(user, [*local.items, *wide.items])
    names = {role.name for role in (Binding.of(each).role for each in bindings) if role.kind == "Role"}
    roles = await asyncio.gather(*(cluster.get(RBAC_RESOURCES["Role"], namespace, name) for name in names))
    binders = sorted({binder for each in bindings for binder in binders_of(each)})
    templates = await asyncio.gather(*(_offered_template(cluster, binder) for binder in binders))
    offers = {binder: template for binder, template in zip(binders, templates, strict=True) if template}
    return Standing(bindings, [*filter(None, roles), *shared.items], offers)


async def _offered_template(cluster: Cluster, binder: str) -> str:
    kind = globaltenantresource.KIND
    found = await cluster.get(await cluster.resource(kind.api_version, kind.kind), "", binder, metadata=True)
    return text_at(found or {}, "metadata", "annotations", OFFER)
