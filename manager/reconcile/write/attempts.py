"""Executes a Create, Adopt or Apply, with the second attempts that a conflict or a rejection may allow.

A conflict may only mean that the parent's managedFields entry was lost, as in a restore. The entry is then rebuilt.
A rejection may come from live fields that the manifest does not have, which are then taken over, or from an immutable field.
In that case the object is deleted and created again, if that is allowed and a dry run accepts the new one.
"""

from collections.abc import Awaitable, Callable
from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Conflict, Forbidden, QuotaExceeded, Rejected, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Applied, Cluster
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.manager.kube.resources import QUOTAS
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import list_objects
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.write.ssa import patch, prepare, read, repair_ownership, send, try_read
from copyhold.manager.reconcile.write.transfer import inherit
from copyhold.policy.kube.quota import fits_instead, may_exceed
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.read.denials import denial_in
from copyhold.policy.ssa.payload import payload
from copyhold.policy.write.lost_entries import may_have_lost_entry
from copyhold.policy.write.recreation import changes_role, check_confirmed, check_not_needed, is_secret_copy
from copyhold.policy.write.rejections import leftovers, recreates, take_leftovers_patch, with_remedy

OBSTACLES = 2
"""The number of failed attempts that one write can recover from: a conflict after lost managedFields, and then a rejection."""


@value_class
class RecreateGuard:
    """The checks of `policy.recreate` that need more than the target. `check` raises a Problem if the target must stay."""

    check: Callable[[Owner, Decision], Awaitable[None]] | None = None


UNGUARDED = RecreateGuard()
"""For the kinds of parents that have no `policy.recreate`."""


async def write(cluster: Cluster, owner: Owner, decision: Decision, guard: RecreateGuard = UNGUARDED) -> tuple[Decision, Applied]:
    """Execute a Create, Adopt or Apply. Returns the decision as it was executed. Raises the problems of the requests."""
    decision = await repair_ownership(cluster, owner, decision) or decision
    for _ in range(OBSTACLES):
        try:
            decision = await inherit(cluster, owner, decision)
            return await _attempt(cluster, owner, decision)
        except Conflict as problem:
            if not may_have_lost_entry(decision, problem):
                raise
            with_lost_entry = replace(decision, lost_entry_of=decision.lost_entry_of or owner.parent)
            next_attempt = await repair_ownership(cluster, owner, with_lost_entry)
            if next_attempt is None:
                raise
        except Rejected as problem:
            next_attempt = await _resolve_rejection(cluster, owner, decision, problem, guard)
            if next_attempt is None:
                raise with_remedy(decision, owner, problem) from problem
        decision = next_attempt
    return await _attempt(cluster, owner, await inherit(cluster, owner, decision))


async def _attempt(cluster: Cluster, owner: Owner, decision: Decision) -> tuple[Decision, Applied]:
    request = await prepare(cluster, owner, decision)
    return request.decision, await send(cluster, owner, request)


async def _resolve_rejection(
    cluster: Cluster, owner: Owner, decision: Decision, problem: Rejected, guard: RecreateGuard = UNGUARDED
) -> Decision | None:
    """Remove the cause of a rejected apply, and return the decision for the next attempt.

    - If live fields that the manifest lacks are the cause, the parent takes them over, so that the next apply removes them.
    - If the target may be recreated, it is deleted, and the result is its Create.
    - Otherwise the result is None, and the rejection stands.
    """
    if fields := leftovers(decision, problem):
        found = await read(cluster, owner, decision)
        return await patch(cluster, owner, decision, take_leftovers_patch(decision, owner, found, fields))

    live = decision.item.live
    key = decision.key
    resource = resource_for(decision)
    actor = actor_for(owner)
    if live is None or not recreates(decision, owner, problem):
        return None

    if guard.check is not None:
        await guard.check(owner, decision)
    create = await check_recreate(cluster, owner, decision, problem)
    is_gone = await cluster.delete(resource, key.namespace, key.name, uid=live.uid, resource_version=live.version, actor=actor)
    if not is_gone:
        raise Stale(f"{key} is being deleted, and is created again after that")
    return create


async def check_recreate(cluster: Cluster, owner: Owner, decision: Decision, problem: Rejected) -> Decision:
    """Return the Create that replaces the live object. Raises if the server would refuse it, or if a confirmation is missing."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    create = Decision(replace(decision.item, live=None), Verb.CREATE, Reason.CHANGED, created=True)
    body = payload(desired, owner.parent, owner.account, created=True, title=owner.title)

    # Some targets are recreated even without `policy.recreate`. In that case the live object must be read, to check that it is
    # not a binding that the ServiceAccount itself may need.
    live = await try_read(cluster, owner, decision, required=not desired.policy.recreate)
    if live is not None and not desired.policy.recreate:
        check_not_needed(decision, owner, live)

    try:
        await cluster.check_create(resource_for(decision), body, actor=actor_for(owner), sensitive=desired.write_options.secret)
    except QuotaExceeded as exceeded:  # the server checks quotas last, so all other checks have passed
        # The old object still counts against the quota, so the new one may fit once that is deleted.
        if live is None or not fits_instead(exceeded, live, body):
            raise
        await _check_quotas(cluster, owner, decision, live, body)
    except Forbidden as denied:
        # The dry run is a POST, which has no name in its URL, so a role with `resourceNames` never allows it. The real create
        # is an apply, which such a role does allow. For a binding, the rejected apply has already passed the check of `bind`.
        is_binding_or_copy = changes_role(decision, owner, problem) or is_secret_copy(decision)
        may_be_limited_to_names = is_binding_or_copy and denial_in(denied) is not None
        if not may_be_limited_to_names or not await _may_create_by_name(cluster, owner, decision):
            raise
    check_confirmed(decision, owner, problem, live)
    return create


async def _may_create_by_name(cluster: Cluster, owner: Owner, decision: Decision) -> bool:
    """Whether RBAC lets the ServiceAccount create an object with the target's name."""
    key = decision.key
    actor = actor_for(owner)
    target = {"group": key.group, "resource": decision.source.resource, "namespace": key.namespace, "name": key.name}
    return actor is not None and await is_allowed_for(cluster, actor.identity, {"verb": "create", **target})


async def _check_quotas(cluster: Cluster, owner: Owner, decision: Decision, old: Manifest, new: Manifest) -> None:
    """Raise Forbidden unless the new object fits into all quotas. The API server reports only the first exceeded one."""
    async for quota in list_objects(cluster, QUOTAS, decision.key.namespace, "", actor_for(owner), metadata=False):
        if names := may_exceed(quota, decision.source.resource, old, new):
            cause = f"the new object may exceed {', '.join(names)} of ResourceQuota {quota['metadata']['name']}"
            raise QuotaExceeded(
                advised(f"{decision.key} is not recreated, because {cause}", "raise the quota, or revert the change"), {}
            )
