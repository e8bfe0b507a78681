"""Checks whether a ServiceAccount could create an object that exists."""

import orjson

from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.interfaces import Actor, Cluster, Resource
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.policy.read.denials import denial_in
from copyhold.policy.ssa.entries import UNKNOWN


async def check_creation(cluster: Cluster, resource: Resource, manifest: Manifest, *, actor: Actor, sensitive: bool) -> None:
    """Raise the problem that the actor would get if it created this object with an apply. It sends only dry runs.

    The first dry run is a POST. RBAC sees no name in a POST, so a role with `resourceNames` denies it, although it allows the
    apply. In that case, a second dry run applies the manifest to the existing object.
    """
    metadata = manifest["metadata"]
    namespace = metadata.get("namespace", "")
    name = metadata["name"]
    try:
        await cluster.check_create(resource, manifest, actor=actor, sensitive=sensitive)
        return
    except Forbidden as problem:
        action = {"verb": "create", "group": resource.group, "resource": resource.plural, "namespace": namespace, "name": name}
        is_rbac_denial = denial_in(problem) is not None
        if not is_rbac_denial or not await is_allowed_for(cluster, actor.identity, action):
            raise

    # The server checks a role or a binding for an escalation only if the request changes it, so add an annotation.
    body = orjson.dumps(manifest | {"metadata": metadata | {"annotations": {f"{GROUP}/dry-run": "true"}}})
    await cluster.apply(
        resource, namespace, name, body, manager=UNKNOWN, force=True, actor=actor, dry_run=True, sensitive=sensitive
    )
