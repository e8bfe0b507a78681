"""Adds and removes finalizers without overwriting those of other controllers."""

from collections.abc import Collection

from apis.meta import Manifest
from manager.kube.interfaces import Cluster, Resource


async def set_finalizers(
    cluster: Cluster, resource: Resource, metadata: Manifest, names: Collection[str], *, present: bool
) -> None:
    """Add or remove these finalizers, if necessary. Raises Stale if the object has changed since `metadata` was read."""
    before = metadata.get("finalizers") or []
    after = list(dict.fromkeys([*before, *names])) if present else [name for name in before if name not in names]
    if after != before:
        patch = {"resourceVersion": metadata["resourceVersion"], "uid": metadata["uid"], "finalizers": after}
        await cluster.merge_patch(resource, metadata.get("namespace", ""), metadata["name"], {"metadata": patch})
