"""Uninstalls Copyhold, including its finalizers, labels, annotations and policies. If interrupted, it can be run again.

    --remove   0. refuse if a parent is known to outlast its deletion (`obstacles.py`)
               1. delete all parents, and wait until the running controller has pruned their targets and removed the finalizers;
                  export the retained permits (`retained.py`), and delete them; with --stop, scale the Deployment to zero
    --orphan   0. with --stop, scale the controller's Deployment to zero; end the permits (`permits.py`)
               1. for each parent: unlabel its targets, delete it, remove its finalizer, and delete its TargetRecords
    both       2. remove leftover labels and annotations, orphaned TargetRecords, admission policies and, if requested, CRDs

`--orphan` requires that no controller runs, because it would apply the targets again. The Leases show whether one does.
"""

import asyncio
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from time import monotonic

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, NATIVE, Kind, Parent, kinds, parents
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.admission.sync import remove as remove_policies
from copyhold.manager.client.leftovers.left_data import left_data_in
from copyhold.manager.client.leftovers.search import search
from copyhold.manager.client.leftovers.unlock import MAX_ATTEMPTS, Administrator, free, living, parents_of
from copyhold.manager.election.group import served_by
from copyhold.manager.election.liveness import alive as alive
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.finalizers import set_finalizers
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.resources import DEPLOYMENTS, LEASES, RBAC_RESOURCES
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.leftovers import is_of_library
from copyhold.manager.reconcile.state.recover import recover
from copyhold.manager.reconcile.state.target_records import API_VERSION, KIND, RECORD_OF, drop_shard
from copyhold.manager.stakater.cleanup import unhold
from copyhold.manager.stakater.handover import hand_over
from copyhold.policy.permits.lifecycle.controller_steps import kept_after_deletion
from copyhold.policy.permits.status.fields import is_finished
from copyhold.policy.plan.deletion import ORPHANING
from copyhold.policy.rbac import generated
from copyhold.policy.ssa.ownership import is_library

POLL_INTERVAL = 1.0
"""Seconds between two checks while waiting."""

STALL_TIMEOUT = 15.0
"""Seconds without progress after which a warning says that the controller may not be running."""

MAX_CONCURRENT_RELEASES = 16
"""The number of targets that are unlocked concurrently."""

OWNING = frozenset({Family.V1, Family.LEGACY})
"""The API groups whose instances own their targets through owner references.

That includes the targets that Template Operator has created, which are in no inventory.
"""


Tell = Callable[[str], None]
Only = Callable[[Parent], bool]


def everyone(_: Parent) -> bool:
    """A filter that accepts all parents."""
    return True


def of(families: frozenset[Family]) -> Only:
    """A filter for the parents of these API groups."""
    return lambda parent: parent.kind.family in families


@value_class
class UninstallFailure:
    """A step that failed, and its error. The other steps were still run."""

    what: str
    problem: Problem


# Detecting a running controller.


async def managers(cluster: ApiCluster, namespace: str, now: datetime, families: frozenset[Family] = NATIVE) -> list[str]:
    """The replicas that have a current Lease in the controller's namespace, and that serve one of these API groups."""
    leases = (await cluster.list(LEASES, namespace)).items
    return alive((lease for lease in leases if served_by(lease) & families), now)


async def stop(cluster: ApiCluster, namespace: str, name: str, tell: Tell, seconds: float) -> None:
    """Scale the controller's Deployment to zero, and wait until its Pods are deleted and their Leases have expired.

    It returns after `seconds` at the latest, so call `managers` afterwards to check. A missing Deployment counts as stopped.
    """
    started = monotonic()
    try:
        await cluster.merge_patch(DEPLOYMENTS, namespace, name, {"spec": {"replicas": 0}})
        while monotonic() - started < seconds:
            replicas = await _replicas(cluster, namespace, name)
            running = await managers(cluster, namespace, datetime.now(UTC))
            if not replicas and not running:
                return
            tell(f"waiting for the controller to stop: {replicas} replicas, Leases of {', '.join(running) or 'none'}")
            await asyncio.sleep(POLL_INTERVAL)
    except Gone:
        return


async def _replicas(cluster: ApiCluster, namespace: str, name: str) -> int:
    """The number of replicas in a Deployment's status. Raises Gone if it does not exist."""
    found = await cluster.get(DEPLOYMENTS, namespace, name)
    if found is None:
        raise Gone(f"Deployment {namespace}/{name} does not exist")
    replicas: int = (found.get("status") or {}).get("replicas") or 0
    return replicas


# Parents.


async def every(cluster: ApiCluster, only: Only = everyone) -> list[Parent]:
    """All parents that Copyhold manages, sorted by kind, namespace and name."""
    found = [Parent(kind, manifest) for kind in parents(EVERY) for manifest in await _all(cluster, kind)]
    ours = (parent for parent in found if _is_managed(parent) and only(parent))
    return sorted(ours, key=lambda parent: (parent.kind.kind, parent.namespace, parent.name))


def _is_managed(parent: Parent) -> bool:
    """Whether Copyhold has ever reconciled a parent. Template Operator does not write `status.size` on its instances."""
    return parent.kind.family is Family.NATIVE or "size" in parent.status


async def _all(cluster: ApiCluster, kind: Kind) -> list[Manifest]:
    resource = await _find_resource(cluster, kind.api_version, kind.kind)
    return [] if resource is None else await _list(cluster, resource)


async def _list(cluster: ApiCluster, resource: Resource, labels: str = "", *, metadata: bool = False) -> list[Manifest]:
    try:
        return (await cluster.list(resource, labels=labels, metadata=metadata)).items
    except Gone:
        return []  # a terminating CRD is deleted after its last object


async def _find_resource(cluster: ApiCluster, api_version: str, kind: str) -> Resource | None:
    try:
        return await cluster.resource(api_version, kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return None
        raise


async def _delete(cluster: ApiCluster, parent: Parent, *, orphan: bool = False) -> None:
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    try:
        await cluster.delete(resource, parent.namespace, parent.name, uid=parent.uid, resource_version="", orphan=orphan)
    except Stale:
        return  # it is already deleted, or was replaced by another object with the same name


# --remove


async def remove(cluster: ApiCluster, only: Only, tell: Tell, warn: Tell, seconds: float) -> list[UninstallFailure]:
    """Delete all parents, and wait up to `seconds` until only retained permits are left. Returns the others that remain."""
    found = await every(cluster, only)
    for parent in found:
        if not parent.deleting:
            await _delete(cluster, parent)
    started = changed = monotonic()
    left, warned = found, False
    while left:
        tell(f"{len(left)} parents left; the first is {left[0]}")
        await asyncio.sleep(POLL_INTERVAL)
        now, before = monotonic(), {parent.uid: parent.resource_version for parent in left}
        left = [parent for parent in await every(cluster, only) if parent.uid in before and not is_retained(parent)]
        if {parent.uid: parent.resource_version for parent in left} != before:
            changed, warned = now, False

        if left and now - started > seconds:
            remedy = "check that the controller runs, and run this command again"
            return [UninstallFailure(str(parent), Unavailable(f"still exists: {_state(parent)}; {remedy}")) for parent in left]
        if left and now - changed > STALL_TIMEOUT and not warned:
            warned = True
            warn(
                f"nothing has happened for {STALL_TIMEOUT:g} s: the controller must run to finalize the parents; "
                f"{_state(left[0])}"
            )
    return []


def is_retained(parent: Parent) -> bool:
    """Whether this is a deleted permit that has revoked its access, and stays for its `keepFor`."""
    if not (parent.traits.temporary and parent.deleting and is_finished(parent.status)):
        return False
    now = datetime.now(UTC)
    until = kept_after_deletion(parent.object, now)
    return until is not None and until > now


def _state(parent: Parent) -> str:
    finalizers = ", ".join(parent.finalizers) or "none"
    ready = [one.get("message") for one in parent.status.get("conditions") or () if one.get("type") == "Ready"]
    return f"{parent} reports: {(ready or [''])[0] or 'no Ready message'} (finalizers: {finalizers})"


# --orphan


async def keep(cluster: ApiCluster, administrator: Administrator, only: Only, tell: Tell) -> list[UninstallFailure]:
    """Unlock all targets, delete the parents, and return the failures. A parent stays if one of its targets failed."""
    found = await every(cluster, only)
    left = {parent.uid for parent in await every(cluster)}
    failures: list[UninstallFailure] = []
    for number, parent in enumerate(found, 1):
        tell(f"{number} of {len(found)}: {parent}")
        failed = await _unlock_targets(cluster, administrator, parent, left - {parent.uid})
        failures += failed
        if not failed:
            await drop_parent(cluster, parent)
            left.discard(parent.uid)
    return failures


async def _unlock_targets(
    cluster: ApiCluster, administrator: Administrator, parent: Parent, others: set[str]
) -> list[UninstallFailure]:
    """Remove a parent's labels and annotations from its targets. Those that it shares with `others` stay."""
    slots = asyncio.Semaphore(MAX_CONCURRENT_RELEASES)

    async def one(record: Record) -> UninstallFailure | None:
        async with slots:
            try:
                resource = await served_resource(cluster, record)
                if resource is not None:
                    place = record.key.namespace
                    await free(cluster, administrator, resource, place, record.key.name, {parent.uid}, others.__contains__)
            except Gone:
                return None
            except Problem as problem:
                return UninstallFailure(f"{record.ref} of {parent}", problem)
        return None

    try:
        records = await targets_of(cluster, parent)
    except Problem as problem:
        return [UninstallFailure(str(parent), problem)]
    outcomes = await asyncio.gather(*(one(record) for record in records.values() if record.uid or record.pending))
    return [outcome for outcome in outcomes if outcome is not None]


async def targets_of(cluster: ApiCluster, parent: Parent) -> dict[Key, Record]:
    """The inventory of a parent. If that is damaged, the targets are found by their labels and managedFields."""
    try:
        return dict((await Inventory.load(cluster, parent)).records)
    except Gone:
        return {}
    except Blocked as problem:
        if problem.reason not in (Reason.UNRESOLVED, Reason.KIND_UNKNOWN):
            raise
    return await recover(cluster, parent)


async def served_resource(cluster: ApiCluster, record: Record) -> Resource | None:
    """The resource of a target in a served version. None if its kind was removed, which also deleted the target."""
    resource = resource_of(record)
    try:
        served = await cluster.any_version(resource.group, resource.kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return None
        raise
    return replace(served, verbs=resource.verbs)


async def drop_parent(cluster: ApiCluster, parent: Parent) -> None:
    """Delete a parent, remove its finalizer, and delete its TargetRecords. After an interruption, the sweep finds those.

    The deletion uses orphan propagation, so that a controller that still runs prunes nothing. Only a parent that owns its targets
    through owner references has to wait for the garbage collector.
    """
    if not parent.deleting:
        await _delete(cluster, parent, orphan=True)
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    unwanted = {parent.kind.finalizer} if parent.kind.family in OWNING else {parent.kind.finalizer, ORPHANING}
    await unfinalize(cluster, resource, parent.ref.key, parent.uid, unwanted)
    await _drop_shards(cluster, parent.uid)


async def unfinalize(cluster: ApiCluster, resource: Resource, key: Key, uid: str, unwanted: Collection[str]) -> None:
    """Remove these finalizers from the object with this UID, if it exists. Raises Stale if it keeps changing."""
    for _ in range(MAX_ATTEMPTS):
        found = await cluster.get(resource, key.namespace, key.name, metadata=True)
        if found is None or found["metadata"]["uid"] != uid:
            return
        with suppress(Stale):  # it changed or was deleted: read it again
            await set_finalizers(cluster, resource, found["metadata"], unwanted, present=False)
            return
    raise Stale(f"{key} changes faster than its finalizer can be removed: run this command again")


async def _drop_shards(cluster: ApiCluster, uid: str) -> None:
    resource = await _find_resource(cluster, API_VERSION, KIND)
    if resource is None:
        return
    for shard in await _list(cluster, resource, f"{RECORD_OF}={uid}", metadata=True):
        await drop_shard(cluster, resource, shard["metadata"])


# The cleanup after the parents.


async def clean(
    cluster: ApiCluster, administrator: Administrator, tell: Tell, warn: Tell = lambda _text: None
) -> list[UninstallFailure]:
    """After the last parent is deleted, remove leftover labels, Template finalizers, TargetRecords and admission policies."""
    tell("removing the remaining labels and annotations")
    failures = await _remove_leftover_labels(cluster, administrator, warn)
    tell("removing Copyhold's finalizer from Templates")
    failures += [UninstallFailure(what, problem) for what, problem in await unhold(cluster, lambda: datetime.now(UTC))]
    failures += await release_generated_roles(cluster)
    tell("deleting the inventories")
    records = await _find_resource(cluster, API_VERSION, KIND)
    owners = [record["parent"] for record in await _list(cluster, records)] if records is not None else []
    for uid in {owner["uid"] for owner in owners if not is_of_library(owner)} - (await living(cluster)).keys():
        await _drop_shards(cluster, uid)
    tell("deleting the admission policies")
    await remove_policies(cluster)
    return failures


async def release_generated_roles(cluster: ApiCluster) -> list[UninstallFailure]:
    """Remove the finalizer from the output of `copyhold rbac`."""
    failures = []
    for resource in RBAC_RESOURCES.values():
        try:
            for role in await _list(cluster, resource, metadata=True):
                if generated.FINALIZER in (role["metadata"].get("finalizers") or ()):
                    await unfinalize(cluster, resource, Ref.of(role).key, role["metadata"]["uid"], {generated.FINALIZER})
        except Problem as problem:
            failures.append(UninstallFailure(f"the finalizer {generated.FINALIZER} on {resource.plural}", problem))
    return failures


async def clean_up_after(cluster: ApiCluster, families: frozenset[Family]) -> list[UninstallFailure]:
    """After the last instance of these API groups is deleted, remove their admission rules and their Templates' finalizers."""
    failures = [*await hand_over(cluster, families), *await unhold(cluster, lambda: datetime.now(UTC), families)]
    return [UninstallFailure(what, problem) for what, problem in failures]


async def _remove_leftover_labels(cluster: ApiCluster, administrator: Administrator, warn: Tell) -> list[UninstallFailure]:
    found = await search(cluster)
    for each in left_data_in(found, "").objects:  # without its labels, no command finds it later
        warn(f"{each.key} stays, because its deletion was not confirmed: if you do not need it, delete it with kubectl")
    failures = [UninstallFailure(*failure) for failure in found.failures]
    for resource, manifest in found.objects:
        ref = Ref.of(manifest)
        uids = [uid for uid, holder in parents_of(manifest).items() if not is_library(holder)]  # those need no controller
        try:
            await free(cluster, administrator, resource, ref.namespace, ref.name, uids, _never_exists)
        except Gone:
            continue
        except Problem as problem:
            failures.append(UninstallFailure(str(ref), problem))
    return failures


def _never_exists(_: str) -> bool:
    return False


# CRDs.


async def check_crds_unused(cluster: ApiCluster) -> None:
    """Raise Blocked while an owner of the Python library has TargetRecords."""
    records = await _find_resource(cluster, API_VERSION, KIND)
    for record in (await cluster.list(records)).items if records is not None else ():
        if is_of_library(owner := record["parent"]):
            name = Key(owner["group"], owner["kind"], owner.get("namespace", ""), owner["name"])
            message = f"TargetRecord {record['metadata']['name']} is the inventory of {name}: delete that first, or omit --crds"
            raise Blocked(Reason.WAITING, message)


async def delete_crds(cluster: ApiCluster) -> tuple[str, ...]:
    """Delete Copyhold's CRDs, and return their names. That also deletes the remaining objects, such as Tenants."""
    resource = await cluster.resource("apiextensions.k8s.io/v1", "CustomResourceDefinition")
    deleted = []
    for kind in kinds():
        found = await cluster.get(resource, "", kind.crd_name, metadata=True)
        if found is not None:
            await cluster.delete(resource, "", kind.crd_name, uid=found["metadata"]["uid"], resource_version="")
            deleted.append(kind.crd_name)
    return tuple(deleted)


def farewell(namespace: str, *, crds: bool) -> Sequence[str]:
    """The kubectl commands that delete what remains: the CRDs, and the controller's namespace."""
    definitions = f"kubectl delete customresourcedefinitions {' '.join(kind.crd_name for kind in kinds())}"
    return (*([definitions] if crds else []), f"kubectl delete namespace {namespace}")
