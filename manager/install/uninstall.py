"""Uninstalls Copyhold, including its finalizers, labels, annotations and policies. If interrupted, it can be run again.

    --remove   1. delete all parents, and wait until the running controller has pruned their targets and removed the finalizers
                  and then, with --stop, scale the controller's Deployment to zero
    --keep     0. with --stop, scale the controller's Deployment to zero; end the permits (`permits.py`)
               1. for each parent: unlabel its targets, delete it, remove its finalizer, and delete its TargetRecords
    both       2. remove leftover labels and annotations, orphaned TargetRecords, admission policies and, if requested, CRDs

`--keep` requires that no controller runs, because it would apply the targets again. The Leases show whether one does.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from time import monotonic

from apis.intent import Family
from apis.kind import EVERY, NATIVE, Kind, Parent, kinds, parents
from apis.meta import FINALIZER, Key, Manifest, Ref
from apis.problems import Blocked, Gone, Problem, Stale, Unavailable
from apis.reasons import Reason
from apis.record import Record
from manager.admission.sync import remove as remove_policies
from manager.election.group import served_by
from manager.install.release import MAX_ATTEMPTS, Administrator, free, living, parents_of
from manager.install.search import search
from manager.kube.client import ApiCluster
from manager.kube.interfaces import Resource
from manager.kube.resources import DEPLOYMENTS, LEASES
from manager.reconcile.inventory import API_VERSION, KIND, RECORD_OF, Inventory, is_of_library
from manager.reconcile.live import resource_of
from manager.reconcile.recover import recover
from manager.stakater.cleanup import unhold
from manager.stakater.handover import hand_over
from policy.election.leases import MEMBER_PREFIX, SHARD_PREFIX
from policy.kube.timestamps import format_time
from policy.permits.schedule import is_finished, is_old_denial, kept_until
from policy.plan.deletion import ORPHANING
from policy.ssa.ownership import is_library

POLL_INTERVAL = 1.0
"""Seconds between two looks at what is left."""

STALL_TIMEOUT = 15.0
"""Seconds without progress after which it is said that the manager may not be running."""

SKEW = 30.0
"""Seconds by which the clocks of this machine and of the manager's may differ."""

MAX_CONCURRENT_RELEASES = 16
"""Targets that are let go side by side."""

OWNING = frozenset({Family.V1, Family.LEGACY})
"""The families whose instances own what they make, and what their original has made, of which nothing is on record."""


Tell = Callable[[str], None]
Only = Callable[[Parent], bool]


def everyone(_: Parent) -> bool:
    """All parents."""
    return True


def of(families: frozenset[Family]) -> Only:
    """The parents of these families."""
    return lambda parent: parent.kind.family in families


@dataclass(frozen=True, slots=True)
class UninstallFailure:
    """Something that could not be done, and why. The rest was done."""

    what: str
    problem: Problem


# Is a manager running?


async def managers(cluster: ApiCluster, namespace: str, now: datetime, families: frozenset[Family] = NATIVE) -> list[str]:
    """The replicas whose Leases in the manager's namespace are alive, and which serve one of the families."""
    leases = (await cluster.list(LEASES, namespace)).items
    return alive((lease for lease in leases if served_by(lease) & families), now)


def alive(leases: Iterable[Manifest], now: datetime) -> list[str]:
    """The holders of our Leases that were renewed within their duration (and the skew of clocks). Pure."""
    found = set()
    for lease in leases:
        spec = lease.get("spec") or {}
        if not lease["metadata"]["name"].startswith((SHARD_PREFIX, MEMBER_PREFIX)) or not spec.get("holderIdentity"):
            continue
        renewed = spec.get("renewTime")
        bound = timedelta(seconds=(spec.get("leaseDurationSeconds") or 0) + SKEW)
        if renewed and now - datetime.fromisoformat(renewed) <= bound:
            found.add(spec["holderIdentity"])
    return sorted(found)


async def stop(cluster: ApiCluster, namespace: str, name: str, tell: Tell, seconds: float) -> None:
    """Scale the manager's Deployment to zero, and wait until its replicas are gone and their Leases have run out.

    Waits at most so many seconds: `managers` says afterwards whether it was enough. A Deployment that is gone runs nothing.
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
    """How many replicas a Deployment still has, as its controller says. Raises Gone when it does not exist."""
    found = await cluster.get(DEPLOYMENTS, namespace, name)
    if found is None:
        raise Gone(f"Deployment {namespace}/{name} does not exist")
    replicas: int = (found.get("status") or {}).get("replicas") or 0
    return replicas


# Parents.


async def every(cluster: ApiCluster, only: Only = everyone) -> list[Parent]:
    """The parents that are there and ours, by kind, namespace and name."""
    found = [Parent(kind, manifest) for kind in parents(EVERY) for manifest in await _all(cluster, kind)]
    ours = (parent for parent in found if _is_ours(parent) and only(parent))
    return sorted(ours, key=lambda parent: (parent.kind.kind, parent.namespace, parent.name))


def _is_ours(parent: Parent) -> bool:
    """Have we ever looked after it? Instances of Template Operator may be the original's, which remembers nothing in `size`."""
    return parent.kind.family is Family.NATIVE or "size" in parent.status


async def _all(cluster: ApiCluster, kind: Kind) -> list[Manifest]:
    resource = await _served(cluster, kind.api_version, kind.kind)
    return [] if resource is None else await _list(cluster, resource)


async def _list(cluster: ApiCluster, resource: Resource, labels: str = "") -> list[Manifest]:
    try:
        return (await cluster.list(resource, labels=labels)).items
    except Gone:
        return []  # a terminating CRD is deleted after its last object


async def _served(cluster: ApiCluster, api_version: str, kind: str) -> Resource | None:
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
        return  # gone, or replaced by a namesake that was not there when we looked


# --remove


async def remove(cluster: ApiCluster, only: Only, tell: Tell, warn: Tell, seconds: float) -> list[UninstallFailure]:
    """Delete all parents and wait until the manager has taken them down, at most so many seconds. Answers what is left."""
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
        left = [parent for parent in await every(cluster, only) if parent.uid in before]
        if {parent.uid: parent.resource_version for parent in left} != before:
            changed, warned = now, False
        if left and (now - started > seconds or all(map(_retained_until, left))):
            return [UninstallFailure(str(parent), _stuck(parent)) for parent in left]
        if left and now - changed > STALL_TIMEOUT and not warned:
            warned = True
            warn(
                f"nothing has happened for {STALL_TIMEOUT:g} s: the controller must run to finalize the parents; "
                f"{_state(left[0])}"
            )
    return []


def _retained_until(parent: Parent) -> str:
    """Until when the controller keeps an ended permit as a record. Empty for every other parent."""
    retained = parent.kind.gated and is_finished(parent.status) and not is_old_denial(parent.object)
    until = kept_until(parent.status, deleting=True) if retained else None
    return format_time(until) if until is not None and until > datetime.now(UTC) else ""


def _stuck(parent: Parent) -> Problem:
    if until := _retained_until(parent):
        remedy = "save it with `copyhold permit export`, and then run `copyhold uninstall --keep --stop copyhold`"
        return Blocked(Reason.WAITING, f"its access is revoked, but its keepFor retains it until {until}: {remedy}")
    return Unavailable(f"still exists: {_state(parent)}; check that the controller runs, and run this command again")


def _state(parent: Parent) -> str:
    finalizers = ", ".join(parent.finalizers) or "none"
    ready = [one.get("message") for one in parent.status.get("conditions") or () if one.get("type") == "Ready"]
    return f"{parent} says: {(ready or [''])[0] or 'nothing'} (finalizers: {finalizers})"


# --keep


async def keep(cluster: ApiCluster, administrator: Administrator, only: Only, tell: Tell) -> list[UninstallFailure]:
    """Let every target go and drop the parents. A parent of which a target could not be let go stays; it is in the answer."""
    found = await every(cluster, only)
    left = {parent.uid for parent in await every(cluster)}
    failures: list[UninstallFailure] = []
    for number, parent in enumerate(found, 1):
        tell(f"{number} of {len(found)}: {parent}")
        failed = await _let_go(cluster, administrator, parent, left - {parent.uid})
        failures += failed
        if not failed:
            await _forget(cluster, parent)
            left.discard(parent.uid)
    return failures


async def _let_go(cluster: ApiCluster, administrator: Administrator, parent: Parent, others: set[str]) -> list[UninstallFailure]:
    """Our marks off every target of a parent; marks that it shares with others stay for them."""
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
    """What memory says; where memory is damaged, what bears the parent's label and proof."""
    try:
        return dict((await Inventory.load(cluster, parent)).records)
    except Gone:
        return {}
    except Blocked as problem:
        if problem.reason not in (Reason.UNRESOLVED, Reason.KIND_UNKNOWN):
            raise
    return await recover(cluster, parent)


async def served_resource(cluster: ApiCluster, record: Record) -> Resource | None:
    """Where a target lives now; None when its kind is gone, and its objects with it."""
    resource = resource_of(record)
    try:
        served = await cluster.any_version(resource.group, resource.kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return None
        raise
    return replace(served, verbs=resource.verbs)


async def _forget(cluster: ApiCluster, parent: Parent) -> None:
    """Delete a parent, remove its finalizer, and delete its TargetRecords. After an interruption, the sweep finds those.

    The deletion orphans, so that a controller that still runs prunes nothing. Only an owner has to wait for garbage collection.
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
        present = found["metadata"].get("finalizers") or [] if found is not None and found["metadata"]["uid"] == uid else []
        others = [name for name in present if name not in unwanted]
        if found is None or others == present:
            return
        metadata = {"resourceVersion": found["metadata"]["resourceVersion"], "uid": uid, "finalizers": others}
        with suppress(Stale):  # it changed or was deleted: read it again
            await cluster.merge_patch(resource, key.namespace, key.name, {"metadata": metadata})
            return
    raise Stale(f"{key} changes faster than its finalizer can be removed: run this command again")


async def _drop_shards(cluster: ApiCluster, uid: str) -> None:
    resource = await _served(cluster, API_VERSION, KIND)
    if resource is None:
        return
    for shard in await _list(cluster, resource, labels=f"{RECORD_OF}={uid}"):
        metadata = shard["metadata"]
        try:
            others = [name for name in metadata.get("finalizers") or () if name != FINALIZER]
            patch = {"metadata": {"resourceVersion": metadata["resourceVersion"], "finalizers": others}}
            await cluster.merge_patch(resource, "", metadata["name"], patch)
            await cluster.delete(resource, "", metadata["name"], uid=metadata["uid"], resource_version="")
        except Gone:
            continue


# What is left after the parents.


async def clean(cluster: ApiCluster, administrator: Administrator, tell: Tell) -> list[UninstallFailure]:
    """After the last parent is gone: marks that are still there, finalizers of Templates, TargetRecords, admission policies."""
    tell("removing the remaining labels and annotations")
    failures = await _unmark(cluster, administrator)
    tell("removing Copyhold's finalizer from Templates")
    failures += [UninstallFailure(what, problem) for what, problem in await unhold(cluster, lambda: datetime.now(UTC))]
    tell("deleting the inventories")
    records = await _served(cluster, API_VERSION, KIND)
    owners = [record["parent"] for record in await _list(cluster, records)] if records is not None else []
    for uid in {owner["uid"] for owner in owners if not is_of_library(owner)} - (await living(cluster)).keys():
        await _drop_shards(cluster, uid)
    tell("deleting the admission policies")
    await remove_policies(cluster)
    return failures


async def clean_up_after(cluster: ApiCluster, families: frozenset[Family]) -> list[UninstallFailure]:
    """After the last instance of these families is gone: our admission for them, and finalizers of their Templates."""
    failures = [*await hand_over(cluster, families), *await unhold(cluster, lambda: datetime.now(UTC), families)]
    return [UninstallFailure(what, problem) for what, problem in failures]


async def _unmark(cluster: ApiCluster, administrator: Administrator) -> list[UninstallFailure]:
    found = await search(cluster)
    failures = [UninstallFailure(*failure) for failure in found.failures]
    for resource, manifest in found.objects:
        ref = Ref.of(manifest)
        uids = [uid for uid, holder in parents_of(manifest).items() if not is_library(holder)]  # those need no controller
        try:
            await free(cluster, administrator, resource, ref.namespace, ref.name, uids, _nobody)
        except Gone:
            continue
        except Problem as problem:
            failures.append(UninstallFailure(str(ref), problem))
    return failures


def _nobody(_: str) -> bool:
    return False


# CRDs.


async def check_crds_unused(cluster: ApiCluster) -> None:
    """Raise Blocked while an owner of the Python library has TargetRecords."""
    records = await _served(cluster, API_VERSION, KIND)
    for record in (await cluster.list(records)).items if records is not None else ():
        if is_of_library(owner := record["parent"]):
            name = Key(owner["group"], owner["kind"], owner.get("namespace", ""), owner["name"])
            message = f"TargetRecord {record['metadata']['name']} is the inventory of {name}: delete that first, or omit --crds"
            raise Blocked(Reason.WAITING, message)


async def delete_crds(cluster: ApiCluster) -> tuple[str, ...]:
    """Delete the definitions of our kinds, and with them whatever objects are left (Tenants); answers their names."""
    resource = await cluster.resource("apiextensions.k8s.io/v1", "CustomResourceDefinition")
    deleted = []
    for kind in kinds():
        found = await cluster.get(resource, "", kind.crd_name, metadata=True)
        if found is not None:
            await cluster.delete(resource, "", kind.crd_name, uid=found["metadata"]["uid"], resource_version="")
            deleted.append(kind.crd_name)
    return tuple(deleted)


def farewell(namespace: str, *, crds: bool) -> Sequence[str]:
    """How to delete what is left: the definitions, and the namespace with whatever was installed into it."""
    definitions = f"kubectl delete customresourcedefinitions {' '.join(kind.crd_name for kind in kinds())}"
    return (*([definitions] if crds else []), f"kubectl delete namespace {namespace}")
