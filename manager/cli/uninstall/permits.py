"""Ends all temporary access before an uninstall, because nothing would revoke it afterwards.

A running controller is asked first, so that it emits the usual Events and notifications. After it has stopped, the command
revokes what is left with the administrator's permissions, and records that in the audit trail.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from time import monotonic

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.uninstall.steps import POLL_INTERVAL, Tell, UninstallFailure, every, served_resource, targets_of
from copyhold.manager.client.leftovers.search import search
from copyhold.manager.client.leftovers.unlock import MAX_ATTEMPTS, living
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.retries import retry_on
from copyhold.manager.permits.controller.binding_timers import delete_timers
from copyhold.manager.permits.controller.revoke import empty
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.reconcile.state.inventory import Inventory, without_inventory
from copyhold.manager.reconcile.write.executor import execute_one
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.policy.permits.end.leftovers import decide_leftover
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.status import reasons
from copyhold.policy.permits.status.actors import actor_of
from copyhold.policy.permits.status.fields import holds
from copyhold.policy.permits.status.trail import append
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.peers import Peer
from copyhold.policy.prune.cleanup import release_command
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.permit_marks import PermitMarks, permit_marks

MESSAGE = "Copyhold was uninstalled"
NOT_SEARCHED = "a deleted permit may have targets of this kind: fix the cause, or add --keep-permits if no permit has applied it"

CONTROLLER_TIMEOUT = 15.0
"""Seconds to wait for a running controller to revoke the permits."""


def grants(parent: Parent) -> bool:
    """Whether this is a permit with targets."""
    return parent.traits.temporary and holds(parent.status)


async def ask_controller(cluster: ApiCluster, tell: Tell) -> None:
    """Expire the permits as a user would, and wait a moment for their targets to be revoked."""
    patch = {"status": {"phase": str(Phase.EXPIRED), "review": {"message": MESSAGE}}}
    refused: set[str] = set()
    for permit in await every(cluster, lambda parent: grants(parent) and parent.status.get("phase") != Phase.EXPIRED):
        tell(f"expiring {permit}")
        resource = await cluster.resource(permit.kind.api_version, permit.kind.kind)
        try:
            await cluster.merge_patch(resource, permit.namespace, permit.name, patch, subresource="status")
        except Unavailable:
            return  # the webhook does not work; `end_access` does not need it
        except Problem:
            refused.add(permit.uid)  # `end_access` revokes it
    deadline = monotonic() + CONTROLLER_TIMEOUT
    while (left := await every(cluster, lambda one: grants(one) and one.uid not in refused)) and monotonic() < deadline:
        tell(f"waiting for the controller to revoke {left[0]}")
        await asyncio.sleep(POLL_INTERVAL)


async def end_access(cluster: ApiCluster, namespace: str, now: Callable[[], datetime], warn: Tell) -> list[UninstallFailure]:
    """Revoke the targets of all permits, including deleted ones, and return the failures. `namespace` is the controller's."""
    options = ExecuteOptions(cluster, now, (await living(cluster)).__contains__)
    failures: list[UninstallFailure] = []
    for permit in await every(cluster, grants):
        owner = Owner(permit.manager, permit.uid, "", temporary=True, as_controller=True, controller_namespace=namespace)
        try:
            records = (await targets_of(cluster, permit)).values()
            failed = [
                each
                for record in records
                for each in await _revoke(cluster, options, owner, record, partial(decide, owner=owner))
            ]
            failures += failed
            if not failed:
                await delete_timers(cluster, permit)
                await _record_end(cluster, permit, Keyring(cluster, namespace, now), now(), warn)
        except Gone:
            continue  # the permit was deleted, so the search finds its targets
        except Problem as problem:
            failures.append(UninstallFailure(str(permit), problem))
    reported = {failure.what for failure in failures}
    leftovers = await _revoke_leftovers(cluster, options, namespace)
    return failures + [failure for failure in leftovers if failure.what not in reported]


def _names_permit(manifest: Manifest) -> bool:
    return any(permit_marks(Ref.of(manifest).key, manifest["metadata"]))


async def _revoke_leftovers(cluster: ApiCluster, options: ExecuteOptions, namespace: str) -> list[UninstallFailure]:
    found = await search(cluster, wanted=_names_permit)
    failures = [UninstallFailure(what, problem.reworded(f"{problem}; {NOT_SEARCHED}")) for what, problem in found.failures]
    for resource, manifest in found.objects:
        permits = permit_marks(Ref.of(manifest).key, manifest["metadata"])
        failures += await _end_now(cluster, options, resource, manifest, permits, namespace)
    return failures


async def end_exceptions(
    cluster: ApiCluster, resource: Resource, manifest: Manifest, uids: Collection[str]
) -> list[UninstallFailure]:
    """Put back the earlier values of those permits among the `uids` that have recorded any, and return the failures."""
    permits = permit_marks(Ref.of(manifest).key, manifest["metadata"])
    chosen = (permit for permit in permits if permit.uid in uids and permit.has_record)
    return await _end_now(cluster, ExecuteOptions(cluster, partial(datetime.now, UTC)), resource, manifest, chosen)


async def _end_now(
    cluster: ApiCluster,
    options: ExecuteOptions,
    resource: Resource,
    manifest: Manifest,
    permits: Iterable[PermitMarks],
    namespace: str = "",
) -> list[UninstallFailure]:
    record = Record(Ref.of(manifest), resource.plural, not resource.namespaced, "", "", uid=manifest["metadata"]["uid"])
    ended = sorted((replace(one, until="") for one in permits), key=lambda one: not one.created)
    failures = []
    for permit in ended:
        owner = Owner(permit.manager, permit.uid, "", temporary=True, as_controller=True)
        rule = partial(decide_leftover, permit=permit, deleted=ended, now=options.now(), controller_namespace=namespace)
        failures += await _revoke(cluster, options, owner, record, rule)
    return failures


Rule = Callable[[Item], Decision]


async def _revoke(
    cluster: ApiCluster, options: ExecuteOptions, owner: Owner, record: Record, rule: Rule
) -> list[UninstallFailure]:
    """Revoke one target, and return the failure if there is one."""
    try:
        await retry_on(Stale, partial(_attempt, cluster, options, owner, record, rule), MAX_ATTEMPTS)
    except Problem as problem:
        return [UninstallFailure(f"revoking {record.key}", problem)]
    return []


async def _attempt(cluster: ApiCluster, options: ExecuteOptions, owner: Owner, record: Record, rule: Rule) -> None:
    key, resource = record.key, await served_resource(cluster, record)
    found = None if resource is None else await cluster.get(resource, key.namespace, key.name, metadata=True)
    if found is None:
        return
    live = observe(found)
    peers = () if record.created else tuple(map(Peer, live.others(owner.manager)))
    decision = rule(Item(key, None, live, record, peers=peers))
    if decision.verb == Verb.CONFLICT:
        raise Blocked(decision.reason, f"{decision.message} with: {release_command(key)}")
    if decision.writes and (problem := (await execute_one(options, owner, decision)).problem) is not None:
        raise problem
    if decision.verb == Verb.REMOVE or decision.reason == Reason.TERMINATING:
        await empty(cluster, replace(record, uid=live.uid), owner)


async def _record_end(cluster: ApiCluster, permit: Parent, keyring: Keyring, now: datetime, warn: Tell) -> None:
    """Store the permit as Expired and without targets, so that a new installation does not grant the access again."""
    status: Manifest = without_inventory(permit.status)
    if status.get("phase") != Phase.EXPIRED:
        if signed := await keyring.there():
            await keyring.refresh()
        else:
            warn(f"{permit}: the last entry of its audit trail is not signed, because the signing keys were deleted")
        actor = actor_of(await cluster.user_info())
        status, step = controller_steps.expire(status, reasons.expired_by(actor), now, MESSAGE, actor=actor)
        status = append(status, permit.uid, step, now, keyring.sign if signed else None)
    await (await Inventory.unread(cluster, permit)).write({}, controller_steps.retain(status, now))
