"""One apply, and what goes before it: the body is read where the manner of a target needs it, and the way is cleared."""

from dataclasses import replace

import orjson

from apis.intent import Identity
from apis.problems import Stale
from manager.kube.interfaces import Actor, Applied, Cluster, Resource
from manager.reconcile.live import read_metadata, resource_of
from policy.plan.decide import Decision, Owner, to_apply
from policy.plan.write_options import PreparedApply, looks, prepare_apply
from policy.ssa.ownership import field_manager, without_finalizer


def actor_for(owner: Owner) -> Actor | None:
    """Who acts: the account, or the manager itself."""
    if owner.itself:
        return None
    namespace, _, name = owner.account.partition("/")
    return Actor(Identity(namespace, name), owner.parent)


def resource_for(decision: Decision) -> Resource:
    """Where the target lives, from what is desired or, when nothing is, from memory alone."""
    source = decision.item.desired or decision.item.record
    assert source is not None  # noqa: S101 - an item is desired, recorded or both
    return resource_of(source)


async def prepare(cluster: Cluster, owner: Owner, decision: Decision) -> PreparedApply:
    """What is sent for a Create, Adopt or Apply; the object is read, as the account, only where its manner needs that.

    Raises Blocked (ControllerTaken), Stale when the object is not the one that was decided on, and the problems of reading.
    """
    if not looks(decision):
        return PreparedApply(decision, to_apply(decision, owner, pinned=True))
    key, live = decision.key, decision.item.live
    found = await cluster.get(resource_for(decision), key.namespace, key.name, actor=actor_for(owner))
    if found is None or live is None or found["metadata"]["uid"] != live.uid:
        raise Stale(f"{key} is not what it was")
    return prepare_apply(decision, owner, found)


async def send(cluster: Cluster, owner: Owner, writing: PreparedApply) -> Applied:
    """Clear the way, then apply. Raises what `Cluster.apply` raises."""
    body, key = writing.body, writing.decision.key
    if writing.before:
        resource, actor = resource_for(writing.decision), actor_for(owner)
        cleared = await cluster.json_patch(resource, key.namespace, key.name, list(writing.before), actor=actor)
        version = cleared["metadata"]["resourceVersion"]
        body = body | {"metadata": body["metadata"] | {"resourceVersion": version}}
    return await _apply(cluster, owner, replace(writing, body=body), dry_run=False)


async def dry_run(cluster: Cluster, owner: Owner, decision: Decision) -> None:
    """The same apply as a dry run, without what goes before it. Raises what it would raise."""
    await _apply(cluster, owner, await prepare(cluster, owner, decision), dry_run=True)


async def _apply(cluster: Cluster, owner: Owner, writing: PreparedApply, *, dry_run: bool) -> Applied:
    desired = writing.decision.item.desired
    assert desired is not None  # noqa: S101 - the table applies only what is desired
    return await cluster.apply(
        resource_for(writing.decision),
        desired.ref.namespace,
        desired.ref.name,
        orjson.dumps(writing.body),
        manager=field_manager(owner.manager),
        force=desired.policy.force,
        actor=actor_for(owner),
        dry_run=dry_run,
        sensitive=desired.write_options.secret,
    )


async def let_loose(cluster: Cluster, owner: Owner, decision: Decision) -> bool:
    """Take our finalizer off what is going away; True when nothing is left that holds it."""
    resource, key, actor = resource_for(decision), decision.key, actor_for(owner)
    found = await read_metadata(cluster, resource, key, actor)
    if found is None or decision.item.live is None or found["metadata"]["uid"] != decision.item.live.uid:
        return True
    if "deletionTimestamp" not in found["metadata"]:
        raise Stale(f"{key} is not going away any more")
    operations = without_finalizer(found, owner.finalizer)
    if operations:
        found = await cluster.json_patch(resource, key.namespace, key.name, operations, actor=actor)
    metadata = found["metadata"]
    return bool(operations) and not metadata.get("finalizers") and not metadata.get("deletionGracePeriodSeconds")
