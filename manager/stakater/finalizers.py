"""Decides whether a Template needs Copyhold's finalizer, and adds or removes it."""

from copyhold.apis.instance_keys import STRICT
from copyhold.apis.kind import Kind
from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Cluster


def desired_finalizers(template: Manifest, finalizer: str, *, used: bool) -> list[str] | None:
    """The finalizers that a Template should have, or None if no change is needed. Pure."""
    metadata = template["metadata"]
    present: list[str] = metadata.get("finalizers") or []
    if "deletionTimestamp" not in metadata:
        return None if finalizer in present else [*present, finalizer]
    if used or finalizer not in present:
        return None
    return [one for one in present if one != finalizer]


async def write(cluster: Cluster, kind: Kind, template: Manifest, finalizers: list[str]) -> Manifest:
    """Set a Template's finalizers, and return the updated Template. Raises Stale if it has changed since it was read."""
    metadata = template["metadata"]
    resource = await cluster.resource(kind.api_version, kind.kind)
    patch = {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"], "finalizers": finalizers}
    proof = metadata["uid"] if STRICT in (metadata.get("labels") or {}) else ""  # set if a strict Template rendered this one
    return await cluster.merge_patch(
        resource, metadata.get("namespace") or "", metadata["name"], {"metadata": patch}, proof=proof
    )
