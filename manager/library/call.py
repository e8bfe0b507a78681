"""One call of the library: reads the owner, and runs the controller's planner or reconciler with the caller's groups."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from copyhold.apis.intent import CALLER, Deletion, Group, Identity, Intent, Scope, ScopeKind
from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Key, Manifest, Model, Ref
from copyhold.apis.problems import Blocked, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.kube.addressing import object_path
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Actor, Resource
from copyhold.manager.library import cascade, errors, report
from copyhold.manager.library.cluster import OwnerCluster
from copyhold.manager.library.expiry import note_ends, prune_ended
from copyhold.manager.library.groups import Group as GivenGroup
from copyhold.manager.library.groups import lower, lower_valid
from copyhold.manager.library.loading import NOT_INSTALLED, NOT_PERMITTED, context_of, is_lost, load, stored_records
from copyhold.manager.library.objects import GivenOwner
from copyhold.manager.library.planning import plan_owner
from copyhold.manager.library.protection import find_protection, for_pruning
from copyhold.manager.library.references import resolvable
from copyhold.manager.library.revocation import Revocation
from copyhold.manager.library.scheduler import SingleCall
from copyhold.manager.reconcile.context import Clock, Observer, ReconcileContext, Result
from copyhold.manager.reconcile.hooks import Hooks
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.reconciler import reconcile
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.finalizer import set_finalizer
from copyhold.manager.reconcile.write.step import Save
from copyhold.manager.render.coercion import Schemas
from copyhold.policy.kube.contents import grants_access, has_data
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.owner_status import ITEMS, READY, ready_in
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.expiry import has_ended, never_orphaned, revocable, seconds_left, with_ends
from copyhold.policy.render.source_hints import health_hints
from copyhold.policy.ssa.ownership import library_prefix

OUTDATED = "a newer generation has been reconciled: read the owner again, and rebuild the groups"


def _now() -> datetime:
    return datetime.now(UTC)


@dataclass(slots=True)
class Report:
    """The results of a reconcile. They are kept if an attempt must be repeated."""

    ready: bool = False
    reason: str = ""
    message: str = ""
    records: Sequence[Record] = ()
    writes: list[Outcome] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    hints: Sequence[str] = ()  # further warnings, which follow from the records
    requeue_after: float | None = None
    finalized: bool = False
    unrevoked: Sequence[str] = ()  # the failures of `Revocation`

    @contextmanager
    def noting_unrevoked(self) -> Iterator[None]:
        """Add the access that remains to the notes of an exception."""
        try:
            yield
        except Exception as error:
            for failure in self.unrevoked:
                error.add_note(failure)
            raise

    def show(self, condition: Manifest) -> None:
        """Report a Ready condition."""
        self.ready, self.reason, self.message = condition["status"] == "True", condition["reason"], condition["message"]

    def finish(self, message: str, *, ready: bool) -> None:
        """Report that the owner needs no further call."""
        self.ready, self.reason, self.message = ready, str(Reason.DELETING), message
        self.records, self.finalized = (), True


@value_class
class Call:
    """The arguments of a call."""

    shared: ApiCluster
    schemas: Schemas
    given: GivenOwner
    groups: tuple[GivenGroup, ...] = ()
    identity: Identity = CALLER
    condition_type: str = READY
    deferred: list[Exception] = field(default_factory=list)  # the errors of the arguments

    @contextmanager
    def deferring_errors(self) -> Iterator[None]:
        """Keep the error of an argument, so that `reconcile` can end the expired access before it raises that error."""
        try:
            yield
        except Exception as error:  # the caller's generator can raise anything
            self.deferred.append(error)

    def _check_arguments(self) -> None:
        if self.deferred:
            raise self.deferred[0]

    async def plan(self) -> tuple[list[PlannedTarget], list[tuple[Ref, Problem]]]:
        """The planned targets, and the problems that keep a target or the owner from being planned."""
        self._check_arguments()
        cluster, now = OwnerCluster(self.shared, self.given, self.condition_type), _now()
        resource, live = await cluster.open()
        if self._is_deleted(live):
            return [], []
        if live is not None and self._is_outdated(live):
            return [], [(self.given.ref, Stale(f"{self.given.ref}: {OUTDATED}"))]
        new = {"name": self.given.ref.name, "namespace": self.given.ref.namespace, "uid": "new"}
        parent, groups, _ = await self._parent(cluster, resource, cluster.parent if live else {"metadata": new}, now)
        return await plan_owner(cluster, self.schemas, parent, groups, now, orphaning=self.given.orphaning)

    async def reconcile(self, done: Report) -> None:
        """Fill in the report. Raises Stale if another client has changed the inventory, and Unavailable."""
        cluster = OwnerCluster(self.shared, self.given, self.condition_type)
        done.unrevoked = ()
        try:
            has_ended_access = await self._attempt(cluster, done)
        except Exception:
            await self._end_access(cluster, done)
            raise
        if not has_ended_access:
            await self._end_access(cluster, done)

    async def _end_access(self, cluster: OwnerCluster, done: Report) -> None:
        """Revoke the ended targets, with those parts of the arguments and of the owner that can be read."""
        if cluster.opened is None:
            return
        resource, live = cluster.opened
        if self._is_deleted(live):
            live = None
        namespace = self.given.ref.namespace if resource.namespaced else ""
        metadata = {"name": self.given.ref.name, "namespace": namespace, "uid": self.given.uid}
        parent = Parent(self._kind(resource, (), origins=False), cluster.parent if live else {"metadata": metadata})
        if not parent.uid:
            return

        now = _now()
        current = () if live and self._is_outdated(live) else self.groups
        groups = [lower_valid(group, index, namespace) for index, group in enumerate(current)]
        revocation = Revocation(cluster, parent, now)
        records = await stored_records(cluster, parent)
        if records is None:
            records = await revocation.find(groups, Actor(self.identity, parent.uid))
        if ended := revocable(with_ends(records, groups, now), now):
            path = object_path(resource, namespace, parent.name)
            cluster.protection = await for_pruning(self.shared, self.identity, parent.uid, path)
            assumed = {key.namespace: {"metadata": {"name": key.namespace}} for key in ended if key.namespace}
            await revocation.revoke(context_of(cluster, self.schemas, parent, assumed), ended)
        done.writes += revocation.writes
        done.unrevoked = sorted(revocation.failures)
        if done.unrevoked and done.requeue_after is None:
            done.requeue_after = report.poll_delay(0)

    async def _attempt(self, cluster: OwnerCluster, done: Report) -> bool:
        """Returns False if the reconciler has not run, or waits for the deletion of an ended role or binding."""
        ref = self.given.ref
        try:
            resource, live = await cluster.open()
        except Exception:
            self._check_arguments()
            raise
        self._check_arguments()
        if self._is_deleted(live):
            done.finish(f"{ref} no longer exists", ready=self.given.deleting)
        elif live is None:
            raise errors.InvalidOwner(f"{ref} does not exist: create it first, and pass the object that the API server returns")
        elif self._is_outdated(live):
            done.reason, done.requeue_after = str(Reason.STALE), 1.0
            done.message = f"{ref}: {OUTDATED}"
        else:
            return await self._reconcile_current(cluster, resource, done)
        return False

    async def _reconcile_current(self, cluster: OwnerCluster, resource: Resource, done: Report) -> bool:
        start = _now()
        parent, groups, done.warnings = await self._parent(cluster, resource, cluster.parent, start)
        attempt = report.attempts(parent, start)
        try:
            plan_ctx, state = await load(cluster, self.schemas, parent, groups)
            ended = await note_ends(plan_ctx, state, groups, start)
            result = await self._reconcile(cluster, plan_ctx, state, ended, done, attempt)
        except (Blocked, Invalid) as problem:
            done.show(await _halt(cluster, parent, problem))
            done.records, delay = (), report.poll_delay(attempt)
            has_ended_access = False
        else:
            if result.finished:
                done.finish(report.finalized_message(done.warnings), ready=True)
                return True
            terminating = (record for record in done.records if record.reason == Reason.TERMINATING)
            has_ended_access = not any(grants_access(record.key) and has_ended(record.policy, start) for record in terminating)
            delay = report.requeue_after(result, done.records, report.attempts(parent, _now(), is_ready=done.ready))
        end = seconds_left([*(group.policy for group in groups), *(record.policy for record in done.records)], start, _now())
        done.requeue_after = min((each for each in (delay, end) if each is not None), default=None)
        return has_ended_access

    def _is_deleted(self, live: Manifest | None) -> bool:
        """Whether the caller's owner has a UID, and has since been deleted or replaced."""
        return bool(self.given.uid) and (live is None or live["metadata"]["uid"] != self.given.uid)

    def _is_outdated(self, live: Manifest) -> bool:
        """Whether the groups would undo those of a newer spec."""
        observed = (ready_in(live.get("status") or {}, self.condition_type) or {}).get("observedGeneration")
        newer = isinstance(observed, int) and 0 < self.given.generation < observed <= live["metadata"]["generation"]
        return newer and "deletionTimestamp" not in live["metadata"]

    async def _parent(
        self, cluster: OwnerCluster, resource: Resource, manifest: Manifest, now: datetime
    ) -> tuple[Parent, tuple[Group, ...], list[str]]:
        """The owner as a parent with the groups and policies that take effect, all groups, and warnings about the difference."""
        ref, metadata = self.given.ref, manifest["metadata"]
        namespace, deleting = ref.namespace if resource.namespaced else "", "deletionTimestamp" in metadata
        try:
            given = tuple(lower(group, index, namespace) for index, group in enumerate(self.groups))
        except errors.InvalidInput:
            if not deleting:
                raise
            # Finalizing needs only the inventory, and the groups with Orphan.
            orphaning = (pair for pair in enumerate(self.groups) if pair[1].policy.deletion == Deletion.ORPHAN.value)
            given = tuple(lower(group, index, namespace) for index, group in orphaning)
        given = tuple(group for group in given if group.rendered)
        groups, warnings = await resolvable(cluster, tuple(one for one in given if not has_ended(one.policy, now)), metadata)
        found = await find_protection(self.shared, self.identity, metadata["uid"], object_path(resource, namespace, ref.name))
        cluster.protection = found
        if found.warning and any(group.policy.protect for group in groups):
            warnings.append(found.warning)
        if not found.protects:
            groups = tuple(replace(group, policy=replace(group.policy, protect=False)) for group in groups)
        return Parent(self._kind(resource, groups, origins=found.origins), manifest), given, [] if deleting else warnings

    def _kind(self, resource: Resource, groups: tuple[Group, ...], *, origins: bool) -> Kind:
        ref = self.given.ref
        return Kind(
            *(ref.group, ref.version, ref.kind, resource.plural, ref.kind.lower(), resource.namespaced, Model),
            sharing_group="library",  # no kind of the controller has this value, so `creation: Owner` shares no target
            field_manager=library_prefix(ref.group, ref.kind),
            lower=lambda _model, _object: Intent(groups, Scope(ScopeKind.NONE), self.identity),
            prune_budget=False,
            library=True,
            origins=origins,
        )

    async def _reconcile(
        self, cluster: OwnerCluster, plan_ctx: PlanContext, state: ParentState, ended: Plan, done: Report, attempt: int
    ) -> Result:
        parent = state.parent
        cluster.has_data = lambda key: has_data(state.records.get(key))
        if cluster.protection.locked and any(record.policy.protect for record in state.records.values()):
            done.warnings = [cluster.protection.locked, *(each for each in done.warnings if each != cluster.protection.warning)]
        wanted: dict[Key, Ref] = {}

        def settled(_state: ParentState, outcome: Outcome) -> None:
            if outcome.decision.item.desired is not None:
                wanted[outcome.decision.key] = outcome.decision.source.ref
            if outcome.wrote:
                done.writes.append(outcome)

        def event(_parent: Parent, _type: str, reason: Reason, note: str) -> None:
            if reason in (Reason.TARGETS_LEFT_BEHIND, Reason.CONTAINS_ORPHAN):
                done.warnings.append(note)

        def status(facts: StatusInput) -> Manifest:
            records = report.with_skipped(facts.records, wanted)
            done.hints = health_hints(state.records)
            ready = report.ready_condition(replace(facts, records=records, hints=(*done.warnings, *done.hints)))
            done.show(ready)
            done.records = [records[key] for key in sorted(records)]
            return {"conditions": [ready]}

        async def finalize(_ctx: ReconcileContext, _state: ParentState, save: Save) -> Result:
            state.put_all(never_orphaned(state.records))
            orphans = await cascade.orphaned(cluster, state.parent, state.records, seen=self.given.orphaning)
            if orphans.records:
                state.put_all(orphans.records)
                done.warnings += orphans.warnings
                await save()  # before the first write, because a later call may find no evidence
            return await prune_all(ctx, state, save)

        ctx = ReconcileContext(cluster, Clock(_now), SingleCall(plan_ctx), Observer(event=event, settled=settled))
        state.retries.attempts = {WHOLE: attempt, "": attempt}
        retries = await prune_ended(ctx, state, ended)
        state.retries.attempts[""] = attempt  # that step has incremented or reset the count
        if parent.deleting:
            await self._before_finalizing(state)
        elif parent.kind.finalizer not in parent.finalizers:
            await set_finalizer(ctx, state, present=True)
        result = await reconcile(ctx, state, hooks=Hooks(report=status, finalize=finalize))
        result.merge(retries)
        return result

    async def _before_finalizing(self, state: ParentState) -> None:
        """Start the wait for missing ServiceAccounts at the deletion, and delete the TargetRecords that a crash has left."""
        accounts = {f"{self.identity.namespace}/{self.identity.name}", *(record.account for record in state.records.values())}
        state.note_missing_accounts(accounts, parse_time(state.parent.object["metadata"]["deletionTimestamp"]))
        if state.parent.kind.finalizer in state.parent.finalizers:
            with suppress(Blocked):  # without their CRD or the permission, the caller has created no TargetRecords
                await state.inventory.drop_unused()


async def _halt(cluster: OwnerCluster, parent: Parent, problem: Problem) -> Manifest:
    """The inventory cannot be loaded or saved. Write and return the Ready condition, and leave the stored records unchanged."""
    if problem.reason == Reason.KIND_UNKNOWN:
        problem = problem.reworded(NOT_INSTALLED)
    elif isinstance(problem, Blocked) and problem.reason != Reason.UNRESOLVED:
        problem = problem.reworded(f"{NOT_PERMITTED} ({problem})")
    latest = Parent(parent.kind, cluster.parent)
    ready = report.ready_condition(StatusInput(latest, {}, format_time(_now()), parent_problem=problem))
    new = ITEMS not in latest.status and not is_lost(parent)
    await (await Inventory.unread(cluster, latest)).amend({"conditions": [ready]} | ({ITEMS: []} if new else {}))
    return ready
