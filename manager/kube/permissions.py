"""Asks the API server what the client's own user may do."""

from apis.meta import Manifest
from manager.kube.interfaces import Cluster, Resource

REVIEW = Resource("authorization.k8s.io", "v1", "SelfSubjectAccessReview", "selfsubjectaccessreviews", namespaced=False)


async def is_allowed(cluster: Cluster, attributes: Manifest) -> bool:
    """The result of a SelfSubjectAccessReview with these `resourceAttributes`. Raises a Problem if the request fails."""
    review = {"apiVersion": REVIEW.api_version, "kind": REVIEW.kind, "spec": {"resourceAttributes": attributes}}
    return bool(((await cluster.create(REVIEW, "", review)).get("status") or {}).get("allowed"))
