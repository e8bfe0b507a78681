"""Sends a user's decision to a parent, as an annotation."""

from collections.abc import Mapping

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Rejected, Stale
from copyhold.manager.kube.client import ApiCluster


async def annotate(
    cluster: ApiCluster, parent: Parent, annotations: Mapping[str, str | None], manager: str, *, pinned: bool = False
) -> Parent:
    """The parent with these annotations. None removes one. Raises Gone if another parent has taken its name.

    A `pinned` patch raises Stale if the parent has changed in any way.
    """
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    patch: Manifest = {"metadata": {"uid": parent.uid, "annotations": dict(annotations)}}
    if pinned:
        patch["metadata"]["resourceVersion"] = parent.resource_version
    try:
        return Parent(parent.kind, await cluster.merge_patch(resource, parent.namespace, parent.name, patch, manager=manager))
    except (Stale, Rejected) as problem:
        if pinned and isinstance(problem, Stale):
            raise
        if isinstance(problem, Rejected) and "metadata.uid" not in problem.fields:
            raise
        raise Gone(f"{parent} was deleted or replaced, so nothing was changed: check it, and try again") from None
