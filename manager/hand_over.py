"""Reads the Capsule replication that a parent names in the annotation `copyhold.dev/succeeds`."""

from copyhold.apis import capsule
from copyhold.apis.kind import Parent
from copyhold.apis.meta import SUCCEEDS
from copyhold.apis.problems import Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.reconcile.plan.hooks import ReadHooks
from copyhold.policy.capsule.replications import listed_targets, manager_prefix
from copyhold.policy.ssa.predecessor import Predecessor


class HandOverReads(ReadHooks):
    """The reads of a TenantResource or GlobalTenantResource with that annotation."""

    async def read_predecessor(self, reader: ClusterReader, parent: Parent) -> Predecessor:
        """Read the replication, whose status lists its targets."""
        return await read_predecessor(reader, parent)


async def read_predecessor(reader: ClusterReader, parent: Parent) -> Predecessor:
    """The predecessor, which has the same kind, namespace and name. Raises Invalid, and the problems of reading."""
    kind = parent.kind
    prefix = manager_prefix(parent.namespace, parent.name)
    if parent.annotations[SUCCEEDS] != prefix:
        fault = f"the annotation {SUCCEEDS} does not name Capsule's {kind.kind} of the same name ({prefix})"
        raise Invalid(Reason.INVALID, f"{parent}: {fault}: remove it, and run `copyhold import capsule --hand-over`")

    resource = Resource(capsule.GROUP, capsule.VERSION, kind.kind, kind.plural, kind.namespaced)
    try:
        found = await reader.get(resource, parent.namespace, parent.name)
    except Gone:  # without its CRD, the replication does not exist either
        found = None
    return Predecessor(prefix, None if found is None else listed_targets(found))
