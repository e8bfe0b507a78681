"""Sends one server-side apply, including the read and the JSON patch that its `WriteOptions` may require first."""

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
    """The ServiceAccount to impersonate, or None if the controller acts itself."""
    if owner.itself:
        return None
    namespace, _, name = owner.account.partition("/")
    return Actor(Identity(namespace, name), owner.parent)


def resource_for(decision: Decision) -> Resource:
    """The resource of a target, from its manifest or else from its record."""
    source = decision.item.desired or decision.item.record
    assert source is not None  # noqa: S101 - an item is desired, recorded or both
    return resource_of(source)


async def prepare(cluster: Cluster, owner: Owner, decision: Decision) -> PreparedApply:
    """Build the request for a Create, Adopt or Apply. The object is read only if the write options require it.

    Raises Blocked (ControllerTaken), Stale if the object was replaced since planning, and the problems of reading.
    """
    if not looks(decision):
        return PreparedApply(decision, to_apply(decision, owner, pinned=True))
    key, live = decision.key, decision.item.live
    found = await cluster.get(resource_for(decision), key.namespace, key.name, actor=actor_for(owner))
    if found is None or live is None or found["metadata"]["uid"] != live.uid:
        raise Stale(f"{key} is not what it was")
    return prepare_apply(decision, owner, found)


async def send(cluster: Cluster, owner: Owner, writing: PreparedApply) -> Applied:
    """Send the preparatory patch, if any, and then the apply. Raises the problems of `Cluster.apply`."""
    body, key = writing.body, writing.decision.key
    if writing.before:
        resource, actor = resource_for(writing.decision), actor_for(owner)
        cleared = await cluster.json_patch(resource, key.namespace, key.name, list(writing.before), actor=actor)
        version = cleared["metadata"]["resourceVersion"]
        body = body | {"metadata": body["metadata"] | {"resourceVersion": version}}
    return await _apply(cluster, owner, replace(writing, body=body), dry_run=False)


async def dry_run(cluster: Cluster, owner: Owner, decision: Decision) -> None:
    """Send the apply as a server-side dry run, without the preparatory patch."""
    await _apply(cluster, owner, await prepare(cluster, owner, decision), dry_run=True)


async def _apply(cluster: Cluster, owner: Owner, writing: PreparedApply, *, dry_run: bool) -> Applied:
    desired = writing.decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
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
    """Remove Copyhold's finalizer from a terminating target. Returns whether the target is now deleted."""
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
