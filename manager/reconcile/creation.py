"""Checks whether a ServiceAccount could create an object that exists."""

import orjson

from apis.meta import GROUP, Manifest
from apis.problems import Forbidden
from manager.kube.interfaces import Actor, Cluster, Resource
from policy.plan.denials import denial_in
from policy.ssa.entries import UNKNOWN

REVIEWS = Resource("authorization.k8s.io", "v1", "SubjectAccessReview", "subjectaccessreviews", namespaced=False)


async def check_creation(cluster: Cluster, resource: Resource, manifest: Manifest, *, actor: Actor, sensitive: bool) -> None:
    """Like `Cluster.check_create`, but for an apply. RBAC checks that with the object's name, which a POST lacks."""
    metadata = manifest["metadata"]
    namespace = metadata.get("namespace", "")
    name = metadata["name"]
    try:
        await cluster.check_create(resource, manifest, actor=actor, sensitive=sensitive)
        return
    except Forbidden as problem:
        if denial_in(problem) is None or not await _may_create(cluster, resource, namespace, name, actor):
            raise

    # The server checks a role or a binding for an escalation only if the request changes it.
    body = orjson.dumps(manifest | {"metadata": metadata | {"annotations": {f"{GROUP}/dry-run": "true"}}})
    await cluster.apply(
        resource, namespace, name, body, manager=UNKNOWN, force=True, actor=actor, dry_run=True, sensitive=sensitive
    )


async def _may_create(cluster: Cluster, resource: Resource, namespace: str, name: str, actor: Actor) -> bool:
    account = actor.identity
    groups = ["system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{account.namespace}"]
    action = {"verb": "create", "group": resource.group, "resource": resource.plural, "namespace": namespace, "name": name}
    spec = {"user": account.user, "groups": groups, "resourceAttributes": action}
    review = await cluster.create(REVIEWS, "", {"apiVersion": REVIEWS.api_version, "kind": REVIEWS.kind, "spec": spec})
    return bool(review["status"].get("allowed"))
