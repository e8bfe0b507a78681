"""Checks whether a ServiceAccount could create an object that exists."""

import orjson

from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.interfaces import Actor, Cluster, Resource
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.policy.read.denials import denial_in
from copyhold.policy.ssa.entries import UNKNOWN


async def check_creation(cluster: Cluster, resource: Resource, manifest: Manifest, *, actor: Actor, sensitive: bool) -> None:
    """Like `Cluster.check_create`, but for an apply. RBAC checks that with the object's name, which a POST lacks."""
    metadata = manifest["metadata"]
    namespace = metadata.get("namespace", "")
    name = metadata["name"]
    try:
        await cluster.check_create(resource, manifest, actor=actor, sensitive=sensitive)
        return
    except Forbidden as problem:
        action = {"verb": "create", "group": resource.group, "resource": resource.plural, "namespace": namespace, "name": name}
        if denial_in(problem) is None or not await is_allowed_for(cluster, actor.identity, action):
            raise

    # The server checks a role or a binding for an escalation only if the request changes it.
    body = orjson.dumps(manifest | {"metadata": metadata | {"annotations": {f"{GROUP}/dry-run": "true"}}})
    await cluster.apply(
        resource, namespace, name, body, manager=UNKNOWN, force=True, actor=actor, dry_run=True, sensitive=sensitive
    )
