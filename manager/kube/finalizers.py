"""Adds and removes finalizers without overwriting those of other controllers."""

from collections.abc import Collection

from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.policy.ssa.entries import version_test


async def set_finalizers(
    cluster: Cluster, resource: Resource, metadata: Manifest, names: Collection[str], *, present: bool
) -> None:
    """Add or remove these finalizers, if necessary. Raises Stale if the object has changed since `metadata` was read."""
    before = metadata.get("finalizers") or []
    after = list(dict.fromkeys([*before, *names])) if present else [name for name in before if name not in names]
    if after != before:
        # In a merge patch of a role, an outdated resourceVersion would count as an escalation, and be forbidden.
        operations = [version_test(metadata["resourceVersion"]), {"op": "add", "path": "/metadata/finalizers", "value": after}]
        await cluster.json_patch(resource, metadata.get("namespace", ""), metadata["name"], operations)
