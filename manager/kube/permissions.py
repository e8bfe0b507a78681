"""Asks the API server what the client's own user, or a ServiceAccount, may do."""

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.common.logs import logger
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.policy.account import groups_of

REVIEW = Resource("authorization.k8s.io", "v1", "SelfSubjectAccessReview", "selfsubjectaccessreviews", namespaced=False)
REVIEWS = Resource("authorization.k8s.io", "v1", "SubjectAccessReview", "subjectaccessreviews", namespaced=False)
LOCAL_REVIEWS = Resource("authorization.k8s.io", "v1", "LocalSubjectAccessReview", "localsubjectaccessreviews", namespaced=True)
RULES = Resource("authorization.k8s.io", "v1", "SelfSubjectRulesReview", "selfsubjectrulesreviews", namespaced=False)


async def names_allowed(cluster: Cluster, namespace: str, verb: str, group: str, plural: str) -> list[str]:
    """The `resourceNames` in the rules of the client's own user for a verb and a resource. An authorizer may omit rules."""
    review = {"apiVersion": RULES.api_version, "kind": RULES.kind, "spec": {"namespace": namespace}}
    try:
        rules = ((await cluster.create(RULES, "", review)).get("status") or {}).get("resourceRules") or ()
    except Forbidden:  # a cluster may refuse the review, which then names nothing
        return []
    wanted = {"verbs": verb, "apiGroups": group, "resources": plural}
    matching = (rule for rule in rules if all(value in (rule.get(field) or ()) for field, value in wanted.items()))
    return sorted({name for rule in matching for name in rule.get("resourceNames") or ()})


async def is_allowed(cluster: Cluster, attributes: Manifest) -> bool:
    """The result of a SelfSubjectAccessReview with these `resourceAttributes`. Raises a Problem if the request fails."""
    review = {"apiVersion": REVIEW.api_version, "kind": REVIEW.kind, "spec": {"resourceAttributes": attributes}}
    return bool(((await cluster.create(REVIEW, "", review)).get("status") or {}).get("allowed"))


async def is_allowed_for(cluster: Cluster, account: Identity, attributes: Manifest) -> bool:
    """The same for a ServiceAccount, with a SubjectAccessReview."""
    return bool((await review_for(cluster, account, attributes)).get("allowed"))


async def review_for(cluster: Cluster, account: Identity, attributes: Manifest) -> Manifest:
    """The status of a SubjectAccessReview for a ServiceAccount. RBAC never sets `denied` in it."""
    spec = {"user": account.user, "groups": groups_of(account.user), "resourceAttributes": attributes}
    return await review_status(cluster, spec)


async def review_status(cluster: Cluster, spec: Manifest) -> Manifest:
    """The status of a SubjectAccessReview with this spec. Raises a Problem if the request fails."""
    review = await cluster.create(REVIEWS, "", {"apiVersion": REVIEWS.api_version, "kind": REVIEWS.kind, "spec": spec})
    return review.get("status") or {}


async def is_allowed_in(cluster: Cluster, identity: Manifest, attributes: Manifest) -> bool:
    """The result of a LocalSubjectAccessReview for a `user` or `groups`, which a namespace admin may create. Raises a Problem."""
    namespace, spec = attributes["namespace"], identity | {"resourceAttributes": attributes}
    review = {"apiVersion": LOCAL_REVIEWS.api_version, "kind": LOCAL_REVIEWS.kind, "metadata": {"namespace": namespace}}
    return bool(((await cluster.create(LOCAL_REVIEWS, namespace, review | {"spec": spec})).get("status") or {}).get("allowed"))


def impersonating(account: Identity) -> Manifest:
    """The `resourceAttributes` of the permission to impersonate a ServiceAccount."""
    return {"verb": "impersonate", "resource": "serviceaccounts", "namespace": account.namespace, "name": account.name}


async def may_impersonate(cluster: Cluster, account: Identity) -> bool:
    """Whether the client's own user may impersonate a ServiceAccount. Raises Unavailable."""
    try:
        return await is_allowed(cluster, impersonating(account))
    except Forbidden as problem:  # a cluster may refuse access reviews; the first impersonated request then reports a denial
        logger().info("the controller's permissions could not be checked", message=str(problem))
        return True
