"""Decides whether a Template needs Copyhold's finalizer, and adds or removes it."""

from apis.kind import Kind
from apis.meta import Manifest
from apis.stakater.marks import STRICT
from manager.kube.interfaces import Cluster


def desired_finalizers(template: Manifest, finalizer: str, *, used: bool) -> list[str] | None:
    """The finalizers that a Template should have; None when it has them. Pure."""
    metadata = template["metadata"]
    present: list[str] = metadata.get("finalizers") or []
    if "deletionTimestamp" not in metadata:
        return None if finalizer in present else [*present, finalizer]
    if used or finalizer not in present:
        return None
    return [one for one in present if one != finalizer]


async def write(cluster: Cluster, kind: Kind, template: Manifest, finalizers: list[str]) -> Manifest:
    """Give a Template these finalizers; answers it as it is then. Raises Stale unless it is the very state that was looked at."""
    metadata = template["metadata"]
    resource = await cluster.resource(kind.api_version, kind.kind)
    patch = {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"], "finalizers": finalizers}
    proof = metadata["uid"] if STRICT in (metadata.get("labels") or {}) else ""  # a strict Template has rendered this one
    return await cluster.merge_patch(
        resource, metadata.get("namespace") or "", metadata["name"], {"metadata": patch}, proof=proof
    )
