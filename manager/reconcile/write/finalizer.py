"""Adds Copyhold's finalizer to a parent, and removes it."""

from copyhold.apis.instance_keys import STRICT
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Gone, Stale, Unavailable
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.parent_state import ParentState

MAX_ATTEMPTS = 3
"""How many times a patch is sent to a parent that keeps changing concurrently."""


async def finish(ctx: ReconcileContext, state: ParentState) -> Result:
    """Delete the empty inventory of a deleted parent, and then remove the finalizer."""
    state.inventory.catch_up_with(state.parent)
    await state.inventory.forget()
    state.use_saved_parent()
    await set_finalizer(ctx, state, present=False)
    return Result(finished=True)


async def set_finalizer(ctx: ReconcileContext, state: ParentState, *, present: bool) -> None:
    """Add or remove Copyhold's finalizer on the parent. A concurrent spec change is left to the next reconcile."""
    state.use(await patch_finalizer(ctx.cluster, state.parent, present=present))


async def patch_finalizer(cluster: Cluster, known: Parent, *, present: bool) -> Parent:
    """Add or remove the finalizer, and return the parent in its known generation. Raises Gone if it is too late to add it."""
    parent = known
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    # Admission protects permits and the targets of strict Templates. The proof identifies the controller to it.
    proof = parent.uid if parent.traits.signed_status or STRICT in parent.labels else ""
    for _ in range(MAX_ATTEMPTS):
        others = [name for name in parent.finalizers if name != parent.kind.finalizer]
        wanted = [*others, parent.kind.finalizer] if present else others
        if present and parent.deleting:
            raise Gone(f"{parent} is being deleted")
        metadata = {"resourceVersion": parent.resource_version, "uid": parent.uid, "finalizers": wanted}
        try:
            changed = await cluster.merge_patch(resource, parent.namespace, parent.name, {"metadata": metadata}, proof=proof)
        except Stale:
            found = await cluster.get(resource, parent.namespace, parent.name)
            if found is None or found["metadata"]["uid"] != parent.uid:
                return known
            parent = Parent(parent.kind, found)
            continue
        if parent.generation != known.generation:  # hide the newer spec from the running reconcile
            changed = known.object | {"metadata": known.object["metadata"] | {"finalizers": wanted}}
        return Parent(parent.kind, changed)
    raise Unavailable(f"{parent} changes faster than its finalizer can be set")
