"""Previews the targets of one parent: on the API server if possible, and otherwise from the predicted objects."""

import asyncio
from dataclasses import replace

from copyhold.apis.intent import Creation, Deletion, Family
from copyhold.apis.meta import Key, text_at
from copyhold.apis.problems import Gone, ImpersonationDenied, Invalid, Problem, Rejected
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.access import with_subjects
from copyhold.manager.client.planner.deleted_targets import deleted_target
from copyhold.manager.client.planner.plan_report import CONFIRMATION, Omission, PlannedTarget
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.client.planner.predicted_cluster import Foresight
from copyhold.manager.client.planner.prediction import Prediction
from copyhold.manager.client.planner.waits import waiting
from copyhold.manager.dryrun.preview import APPLIES, DryRun, Preview, preview_of
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.write.recreation import check_contents
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.ssa.ownership import observe

MAX_CONCURRENT_PREVIEWS = 16
"""The number of targets that are previewed concurrently."""

BAR_WIDTH = 20


def progress_bar(done: int, total: int) -> str:
    """For example `[#####...............] 250 of 1,000`."""
    total = max(total, done, 1)
    return f"[{'#' * (BAR_WIDTH * done // total):.<{BAR_WIDTH}}] {done:,} of {total:,}"


class TargetPreviews:
    """The previews for one proposal. `notes` collects their limits."""

    def __init__(self, planner: Planner, foresight: Foresight, prediction: Prediction, proposal: Proposal) -> None:
        self._planner = planner
        self._foresight = foresight
        self._prediction = prediction
        self._owner = proposal.plan.owner
        self._slots = asyncio.Semaphore(MAX_CONCURRENT_PREVIEWS)
        self._may_impersonate = True
        creates = (each for each in proposal.plan.decisions if each.verb == Verb.CREATE)
        self._new_namespaces = {each.key.name: each for each in creates if each.key[:2] == ("", "Namespace")}
        self._created: dict[str, bool] = {}  # by namespace
        self._checking_namespace = asyncio.Lock()
        self.reads_secrets = any(_is_secret(source.resource.group, source.resource.kind) for source in proposal.sources)
        self.notes: list[str] = []
        self._total = len(proposal.plan.decisions)
        self._done: set[Key] = set()

    async def look(self, decision: Decision) -> PlannedTarget:
        """The changes of one decision, or its problem."""
        if self._planner.only_renders:
            return PlannedTarget(decision, Preview())
        if isinstance(decision.item.condition, Unreadable) and decision.item.desired is None:
            decision = _by_record(decision)
        try:
            async with self._slots:
                return await self._target(decision)
        except Problem as problem:
            if isinstance(problem, Unreadable) and self._planner.omit:
                self._planner.omit(Omission(problem.kind, "you may not read all its objects: ask an administrator for get", True))
            return PlannedTarget(decision, Preview(problem=problem))
        finally:
            self._done.add(decision.key)
            self._planner.progress(f"{progress_bar(len(self._done), self._total)} targets of {self._prediction.parent}")

    async def _target(self, decision: Decision) -> PlannedTarget:
        if deleted := self._with_namespace(decision):
            return deleted
        if isinstance(decision.item.condition, Unreadable):
            raise decision.item.condition
        await self._check_namespace(decision)
        await self._check_delete(decision)
        preview = await self._preview(decision)
        target = PlannedTarget(decision, preview)
        if target.recreates:
            prediction = self._prediction
            await check_contents(
                prediction.plan_ctx, prediction.parent, prediction.records, self._owner, decision.key, prediction.now
            )
        if target.reason == Reason.RECREATE_BLOCKED:
            return waiting(target, [CONFIRMATION], PlannedTarget(decision, Preview(recreated=True)))
        if target.succeeds:
            target = waiting(target, self._foresight.waits(decision))
        return await with_subjects(self._foresight, self._owner, target)

    def _with_namespace(self, decision: Decision) -> PlannedTarget | None:
        """The deletion of an existing target, if another parent deletes its namespace."""
        record = decision.item.record
        deletion = self._foresight.deletion(Key("", "Namespace", "", decision.key.namespace))
        if deletion is None or record is None or not record.uid or record.gone:
            return None
        return waiting(deleted_target(record, with_namespace=True), deletion.waits)

    async def _check_namespace(self, decision: Decision) -> None:
        """Raise Gone if neither the cluster, the files nor a plan has the namespace of a new target."""
        name = decision.key.namespace
        if decision.verb != Verb.CREATE or not name or not isinstance(self._planner.preview, DryRun):
            return
        if name in self._prediction.plan_ctx.tenancy.namespaces:
            return
        if not await self._is_created(name):
            remedy = "create it, pass its file with -f, or correct the target's metadata.namespace"
            raise Gone(f"namespace {name} does not exist: {remedy}", what="namespace")

    async def _check_delete(self, decision: Decision) -> None:
        """Raise Forbidden for a deletion that RBAC would deny. The garbage collector needs no permission."""
        parent, server = self._prediction.parent, self._planner.preview
        is_collected = parent.deleting and parent.kind.family in (Family.V1, Family.LEGACY)
        if decision.verb == Verb.REMOVE and not is_collected and isinstance(server, DryRun):
            await server.check_delete(decision, self._owner, self._owner.argument)

    async def _is_created(self, namespace: str) -> bool:
        async with self._checking_namespace:
            create = self._new_namespaces.get(namespace)
            if namespace not in self._created:
                self._created[namespace] = create is not None and not (await self._preview(create)).problem
        return self._created[namespace]

    async def _preview(self, decision: Decision) -> Preview:
        if decision.writes and self._foresight.differs(decision.key):
            await self._validate(decision)
            return await self._simulated(decision)
        if self._may_impersonate:
            preview = await self._planner.preview(decision, self._owner)
            if not isinstance(preview.problem, ImpersonationDenied):
                return await self._simulated(decision) if _is_of_other_version(preview, decision) else preview
            self._may_impersonate = False
            self.notes.append(
                f"the API server has not checked these changes, because you may not impersonate {self._owner.account}"
            )
        return await self._simulated(decision)

    async def _simulated(self, decision: Decision) -> Preview:
        if not decision.writes or decision.verb in (Verb.CREATE, Verb.REMOVE, Verb.ORPHAN):
            return preview_of(decision, self._owner, None)
        key = decision.key
        live = await self._foresight.get(resource_for(decision), key.namespace, key.name, actor=actor_for(self._owner))
        return preview_of(decision, self._owner, live)

    async def _validate(self, decision: Decision) -> None:
        """Raise if the manifest is invalid. The server has another version of the object, so no other answer counts."""
        if decision.item.desired is None or decision.metadata_only:
            return
        key = decision.key
        stored = await read_metadata(self._planner.reader, resource_for(decision), key, actor_for(self._owner))
        if stored is None and decision.item.live is not None and decision.source.policy.creation is Creation.MERGE:
            return  # the manifest need not be a complete object
        desired = replace(decision.item.desired, policy=replace(decision.source.policy, force=True))
        item = Item(key, desired, None if stored is None else observe(stored), decision.item.record)
        trial = Decision(item, Verb.CREATE if stored is None else Verb.APPLY, Reason.CHANGED, created=decision.created)
        problem = (await self._planner.preview(trial, self._owner)).problem
        is_immutable = isinstance(problem, Rejected) and problem.immutable
        if isinstance(problem, Invalid) and not (is_immutable and decision.verb == Verb.CREATE):
            raise problem


def _by_record(decision: Decision) -> Decision:
    """The likely removal of a withdrawn target that the user may not read."""
    record = decision.item.record
    if record is None or not record.uid:
        return decision
    pruning = Verb.REMOVE if record.created else Verb.RELEASE
    return replace(decision, verb=Verb.ORPHAN if record.policy.deletion is Deletion.ORPHAN else pruning)


def _is_secret(group: str, kind: str) -> bool:
    return (group, kind) == ("", "Secret")


def _is_of_other_version(preview: Preview, decision: Decision) -> bool:
    """Whether the dry run has not seen the planned object, because the files create or change it."""
    live = decision.item.live
    if (
        live is None
        or decision.verb not in APPLIES
        or preview.problem
        or preview.recreated
        or (preview.taken and not preview.result)
    ):
        return False
    return text_at(preview.result or {}, "metadata", "resourceVersion") != live.version
