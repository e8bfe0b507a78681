"""Makes the garbage collector wait for the finalizer of a v1 or legacy instance, as it does in a deletion in the background."""

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent, kinds
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone
from copyhold.manager.admission.responses import ALLOWED, deny
from copyhold.manager.controller.handlers import resource_of
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.stakater.webhook_configurations import COLLECTOR
from copyhold.policy.ssa.ownership import controller_of


class CollectionWebhook:
    """Reviews the garbage collector's deletions of the objects of one API group. The garbage collector retries a denied one."""

    def __init__(self, reader: ClusterReader, family: Family) -> None:
        self._reader = reader
        self._kinds = {(kind.api_version, kind.kind): kind for kind in kinds(frozenset({family}))}

    async def review(self, request: Manifest) -> Manifest:
        """Return the `response` to the `request`. Raises if the instance cannot be read."""
        target = request["oldObject"]
        # After a conflict, the garbage collector repeats its delete without a resourceVersion, so it can miss a move.
        # Under the user name of the whole kube-controller-manager, another controller may have sent the request.
        is_collector = request["userInfo"]["username"] == COLLECTOR
        outdated = deny("the owner of this object has changed: read the object again") if is_collector else ALLOWED
        if not target["metadata"].get("ownerReferences"):
            return outdated

        owner = await self._controller(target)
        if owner is None:
            return ALLOWED
        if not owner.deleting:
            return outdated
        if owner.kind.finalizer not in owner.finalizers:
            return ALLOWED
        return deny(f"{owner} may still hand this object over: wait until Copyhold has removed its finalizer")

    async def _controller(self, target: Manifest) -> Parent | None:
        """The existing instance or Template that controls the object."""
        reference = controller_of(target)
        kind = self._kinds.get((reference["apiVersion"], reference["kind"])) if reference else None
        if reference is None or kind is None:
            return None
        namespace = target["metadata"].get("namespace", "") if kind.namespaced else ""
        try:
            found = await self._reader.get(resource_of(kind), namespace, reference["name"], metadata=True)
        except Gone:  # its CRD is deleted
            return None
        return Parent(kind, found) if found and found["metadata"]["uid"] == reference["uid"] else None
