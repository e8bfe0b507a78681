"""Finds the targets of permits that no longer exist, counts those permits as overdue, and revokes the targets at their end.

A permit that has ended and is only kept as a record counts as deleted, and its targets are due at once. So are restored targets.

Roles and bindings are always watched. Another kind is watched if a parent uses it, or if a periodic list finds a target.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import nullcontext
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from itertools import chain, repeat
from time import monotonic

import structlog

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import MANAGED, RBAC, Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden, Problem, Stale
from copyhold.apis.record import Record
from copyhold.manager.controller.controller import Controller
from copyhold.manager.controller.temporary import TemporaryTarget, TemporaryTargets
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.kube.permissions import is_allowed
from copyhold.manager.permits.controller.context import PermitObserver
from copyhold.manager.permits.controller.revoke import empty, removing_finalizers_if_refused
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.write.executor import execute_one
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.policy.account import account_of, resolve_account
from copyhold.policy.kube.velero import is_restored_by_velero
from copyhold.policy.permits.activation.succession import grants_access
from copyhold.policy.permits.end.leftovers import awaits_entries, decide_leftover, has_ended, with_actual_end
from copyhold.policy.permits.permissions.roles import BINDINGS, ROLES
from copyhold.policy.permits.status.fields import is_finished
from copyhold.policy.permits.status.schedule import standby_delay
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.peers import Peer, Proof
from copyhold.policy.prune.cleanup import release_command
from copyhold.policy.ssa.ownership import Live, observe
from copyhold.policy.ssa.permit_marks import PermitMarks, permit_marks

log = structlog.get_logger("copyhold")

LEFTOVERS = "leftovers"
"""Used instead of a parent's UID to choose the one replica that runs this loop."""

TICK = 1.0
"""Seconds between two comparisons of the known targets with the time. A comparison sends no request unless one is due."""

RETRY_DELAY = 10.0
"""Seconds until a target that is still there is tried again, unless it changes earlier."""

FIRST_LIST = 30.0
LIST_PERIOD = 120.0
"""Seconds until the first list of the kinds that are not watched, and between two lists."""

REVIEW_PERIOD = 1800.0
"""Seconds until the controller asks again whether it may watch a kind."""

NOT_SEARCHED = "the controller may not list or watch them: add each kind that a permit applies to the chart value watch.kinds"

RBAC_KINDS = tuple(Resource(RBAC, "v1", kind, f"{kind.lower()}s", not kind.startswith("Cluster")) for kind in (*ROLES, *BINDINGS))


@dataclass(slots=True)
class LeftoverLoop:
    """The loop that finds and revokes the targets of deleted permits."""

    elector: Elector
    observer: PermitObserver
    targets: TemporaryTargets = field(default_factory=TemporaryTargets)
    standby: bool = False  # whether other replicas exist; this one then revokes their overdue targets
    _deleted: set[str] = field(default_factory=set)  # the permits whose absence the API server has confirmed
    _finished: set[str] = field(default_factory=set)  # the permits that are only kept as a record
    _overdue: set[str] = field(default_factory=set)
    _allowed: dict[Resource, tuple[bool, float]] = field(default_factory=dict)  # the result, and its time
    _restored: set[str] = field(default_factory=set)  # the UIDs of the restored namespaces at the last search

    async def run(self, controller: Controller) -> None:
        """Work until cancelled."""
        await asyncio.gather(
            self._repeat(partial(self.revoke, controller), TICK, TICK, always=self.standby),
            self._repeat(partial(self.search, controller), FIRST_LIST, LIST_PERIOD),
        )

    async def _repeat(self, step: Callable[[], Awaitable[None]], first: float, period: float, *, always: bool = False) -> None:
        for delay in chain([first], repeat(period)):
            await asyncio.sleep(delay)
            leads = self.elector.holds(LEFTOVERS)
            if not leads:
                self._report_overdue(set())
            if not leads and not always:
                continue
            try:
                with self.elector.writing(LEFTOVERS) if leads else nullcontext():
                    await step()
            except Problem as problem:
                log.warning("targets of deleted permits not checked", reason=str(problem.reason), message=str(problem))
                await asyncio.sleep(RETRY_DELAY)
            except Exception:
                log.exception("check of the targets of deleted permits failed with an internal error")
                await asyncio.sleep(RETRY_DELAY)

    async def search(self, controller: Controller) -> None:
        """List each kind that is not watched, and start its watch if it has a target of a permit. Raises Unavailable."""
        forbidden = []
        for resource in await controller.cluster.served():
            group, kind = resource.group, resource.kind
            if not {"list", "watch", "delete"} <= resource.verbs or controller.index.synced(group, kind):
                continue
            try:
                if not await self._may_watch(controller.cluster, resource):
                    forbidden.append(f"{resource.plural}.{group}".rstrip("."))
                    continue
                listing = await controller.cluster.list(resource, labels=f"{MANAGED}=true", metadata=True)
            except Problem as problem:  # one unavailable API must not hide the other kinds
                log.warning("kind not listed", resource=resource.plural, reason=str(problem.reason), message=str(problem))
                continue
            found = (item["metadata"] for item in listing.items)
            if any(any(permit_marks(Key(group, kind, one.get("namespace", ""), one["name"]), one)) for one in found):
                controller.informers.begin([resource])
        self._warn_after_restore(controller, forbidden)

    def _warn_after_restore(self, controller: Controller, forbidden: list[str]) -> None:
        """Name the kinds that were not searched, if Velero has restored a namespace since the last search."""
        namespaces = (namespace["metadata"] for namespace in controller.cache.namespaces.values())
        restored = {metadata["uid"] for metadata in namespaces if is_restored_by_velero(metadata)}
        if forbidden and restored - self._restored:
            log.warning("kinds not searched for restored targets of permits", resources=sorted(forbidden), message=NOT_SEARCHED)
        self._restored = restored

    async def _may_watch(self, cluster: Cluster, resource: Resource) -> bool:
        """Check with an access review, because a refused list of each kind would raise alerts on the audit log."""
        known = self._allowed.get(resource)
        if known is None or monotonic() - known[1] >= REVIEW_PERIOD:
            kind = {"group": resource.group, "resource": resource.plural}
            allowed = await is_allowed(cluster, kind | {"verb": "list"}) and await is_allowed(cluster, kind | {"verb": "watch"})
            known = self._allowed[resource] = (allowed, monotonic())
        return known[0]

    async def revoke(self, controller: Controller) -> None:
        """Count the deleted permits that still have targets, and revoke the targets that are due. Raises Unavailable."""
        controller.informers.begin(RBAC_KINDS)
        await self._confirm_deleted(controller)
        left = [(key, target, self._deleted_permits(key, target.permits)) for key, target in self.targets.items()]
        leads = not self.standby or self.elector.holds(LEFTOVERS)
        if leads:
            self._report_overdue({permit.uid for _, _, deleted in left for permit in deleted if not permit.orphan})
        for key, target, deleted in left:
            due = any(has_ended(permit, controller.ctx.clock.now()) for permit in deleted)
            if due and not leads and not target.retry_at:
                target.retry_at = monotonic() + standby_delay(0)
            if due and monotonic() >= target.retry_at:
                await self._try_revoke(controller, key, target)

    async def _confirm_deleted(self, controller: Controller) -> None:
        """A permit that is not in the cache may just be new, so the permits are listed before one counts as deleted."""
        cache, named = controller.cache, {one.uid for target in self.targets.values() for one in target.permits}
        self._finished = {uid for uid in named if uid in cache.parents and is_finished(cache.parents[uid].status)}
        missing = {uid for uid in named if not cache.exists(uid)}
        if missing - self._deleted:
            listing = await controller.cluster.list(await controller.cluster.resource(KIND.api_version, KIND.kind), metadata=True)
            missing -= {item["metadata"]["uid"] for item in listing.items}
        self._deleted = missing

    def _deleted_permits(self, key: Key, permits: Iterable[PermitMarks]) -> list[PermitMarks]:
        deleted = (permit for permit in permits if permit.uid in self._finished or permit.uid in self._deleted)
        return [with_actual_end(permit, key, finished=permit.uid in self._finished) for permit in deleted]

    def _report_overdue(self, overdue: set[str]) -> None:
        """Report a deleted permit under its UID, because a restored permit may have its name."""
        for uid in overdue ^ self._overdue:
            permit: Manifest = {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": {"name": uid, "uid": uid}}
            self.observer.stands(permit, "", uid in overdue)
        for key, target in self.targets.items() if overdue - self._overdue else ():
            for one in target.permits:
                if one.uid in overdue - self._overdue:
                    log.warning("target of a deleted permit found", target=str(key), permit=one.title or one.uid, until=one.until)
        self._overdue = overdue

    async def _try_revoke(self, controller: Controller, key: Key, target: TemporaryTarget) -> None:
        target.retry_at = monotonic() + RETRY_DELAY
        try:
            await self._revoke_target(controller, key, target.resource)
        except Stale:
            target.retry_at = 0.0  # it changed concurrently: the next comparison decides again
        except Problem as problem:
            if target.problem != str(problem):
                target.problem = str(problem)
                log.warning("target of a deleted permit not revoked", target=str(key), message=target.problem)

    async def _revoke_target(self, controller: Controller, key: Key, resource: Resource) -> None:
        """Read the live object, and make at most one change. The resulting watch event triggers the next change."""
        found = await controller.cluster.get(resource, key.namespace, key.name, metadata=True)
        if found is None:
            return
        plan_ctx, live, now = controller.scheduler.plan_context(), observe(found), controller.ctx.clock.now()
        deleted = self._deleted_permits(key, permit_marks(key, found["metadata"]))
        ref = Ref(key.group, resource.version, key.kind, key.namespace, key.name)
        record = Record(ref, resource.plural, not resource.namespaced, "", "", uid=live.uid)
        item = Item(key, None, live, record, peers=await _successors(plan_ctx, key, live, now))
        decisions = {one: decide_leftover(item, one, deleted, now, plan_ctx.accounts.manager_namespace) for one in deleted}
        for permit, decision in decisions.items():
            if decision.writes and not awaits_entries(decision, found["metadata"], now):
                await _write(plan_ctx, permit, partial(_execute, controller.ctx, plan_ctx, decision))
                log.info("target of a deleted permit revoked", target=str(key), permit=permit.uid, verb=str(decision.verb))
                return
        if deleted and live.terminating and all(one.created and has_ended(one, now) for one in deleted):
            async with removing_finalizers_if_refused(controller.cluster, record, _as_controller(deleted[0])):
                await _write(plan_ctx, deleted[0], partial(empty, controller.cluster, record))
        for decision in decisions.values():
            if decision.verb == Verb.CONFLICT:
                raise Blocked(decision.reason, f"{decision.message} with: {release_command(key)}")


async def _successors(plan_ctx: PlanContext, key: Key, live: Live, now: datetime) -> tuple[Peer, ...]:
    """The first existing permit that grants access, manages the target, and has recorded that it must delete it."""
    for hold in live.holdings:
        other = plan_ctx.parent_of(hold.parent)
        if other is not None and grants_access(other, now) and await plan_ctx.created_by(hold.parent, key):
            return (Peer(hold, proofs=frozenset({Proof.SUCCESSOR})),)
    return ()


async def _execute(ctx: ReconcileContext, plan_ctx: PlanContext, decision: Decision, owner: Owner) -> None:
    outcome = await execute_one(ExecuteOptions(ctx.cluster, ctx.clock.now, plan_ctx.exists), owner, decision)
    if isinstance(outcome.problem, Forbidden):
        by_hand = f"remove the permit's fields and run: {release_command(decision.key)}"
        alternative = by_hand if decision.verb == Verb.RELEASE else "delete the object"
        remedy = f"add the kind to the chart value permits.kinds, or {alternative}"
        raise Forbidden(f"{outcome.problem}: {remedy}") from outcome.problem
    if outcome.problem is not None:
        raise outcome.problem


def _as_controller(permit: PermitMarks) -> Owner:
    return Owner(permit.manager, permit.uid, "", temporary=True, as_controller=True)


async def _write(plan_ctx: PlanContext, permit: PermitMarks, write: Callable[[Owner], Awaitable[None]]) -> None:
    """Write as the controller, and if that is forbidden as the permit's ServiceAccount. Raises the problem of the last attempt.

    Without an origin, the annotation of the ServiceAccount may be older than the admission policy that guards it.
    """
    try:
        await write(_as_controller(permit))
    except Forbidden:
        if not permit.title or (named := account_of(permit.user)) is None:
            raise
        account = resolve_account(named, "", plan_ctx.accounts, "spec.impersonation")
        await write(Owner(permit.manager, permit.uid, f"{account.namespace}/{account.name}", temporary=True))
