"""Predicts what a call of the library would write. Only reads."""

from collections.abc import Sequence
from datetime import datetime

from copyhold.apis.intent import Group
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.client.planner.prediction import Prediction
from copyhold.manager.dryrun.preview import Preview, preview_of
from copyhold.manager.library import cascade
from copyhold.manager.library.cluster import DATA_KEPT, OwnerCluster
from copyhold.manager.library.expiry import note_ends, without_kept_data
from copyhold.manager.library.loading import NOT_INSTALLED, is_large, load
from copyhold.manager.library.protection import is_installed
from copyhold.manager.reconcile.plan.checks import check_templates
from copyhold.manager.reconcile.plan.planner import propose
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.coercion import Schemas
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.prune.expiry import never_orphaned, stated_keys


async def plan_owner(
    cluster: OwnerCluster, schemas: Schemas, parent: Parent, groups: Sequence[Group], now: datetime, *, orphaning: bool
) -> tuple[list[PlannedTarget], list[tuple[Ref, Problem]]]:
    """The planned targets, and the problems. `orphaning` is True if the caller's copy of the owner has that finalizer."""
    try:
        plan_ctx, state = await load(cluster, schemas, parent, groups)
        ended = await note_ends(plan_ctx, state, groups, now)
        state.put_all((await cascade.orphaned(cluster, parent, state.records, seen=orphaning)).records)
        ended = await without_kept_data(plan_ctx, state, ended, now)
    except (Blocked, Invalid) as problem:
        return [], [(parent.ref, problem)]
    removals = [await _preview(cluster, each, ended.owner) for each in ended.decisions]
    for decision in ended.decisions:
        state.put(decision.key, None)
    targets, problems = await _predict(cluster, plan_ctx, state, now)
    return [await _unless_outdated(cluster, target) for target in (*removals, *targets)], problems


async def _unless_outdated(cluster: OwnerCluster, target: PlannedTarget) -> PlannedTarget:
    if target.deletes_data and await cluster.has_newer_spec():
        return PlannedTarget(target.decision.postponed(Reason.STALE, DATA_KEPT), Preview())
    return target


async def _predict(
    cluster: OwnerCluster, plan_ctx: PlanContext, state: ParentState, now: datetime
) -> tuple[list[PlannedTarget], list[tuple[Ref, Problem]]]:
    parent = state.parent
    try:
        prediction = await Prediction.of(plan_ctx, parent, state.records, now)
        if parent.deleting:
            records = {**prediction.records, **never_orphaned(prediction.records)}
            proposal = await propose_nothing(plan_ctx, parent, records, PlanRequest(now))
        else:
            await check_templates(plan_ctx, parent, parent.intent())
            proposal = await propose(plan_ctx, parent, prediction.records, PlanRequest(now))
    except (Blocked, Invalid) as problem:
        return [], [(parent.ref, problem)]
    if not parent.deleting and is_large(stated_keys(parent.intent().groups)) and not await is_installed(cluster):
        return [], [(parent.ref, Blocked(Reason.KIND_UNKNOWN, NOT_INSTALLED))]
    targets, _ = await prediction.targets(proposal, lambda each: _preview(cluster, each, proposal.plan.owner))
    return targets, [(each.ref or parent.ref, each.problem) for each in proposal.problems]


async def _preview(cluster: OwnerCluster, decision: Decision, owner: Owner) -> PlannedTarget:
    if decision.verb not in (Verb.ADOPT, Verb.APPLY, Verb.RELEASE):
        return PlannedTarget(decision, Preview())
    try:
        live = await cluster.get(resource_for(decision), decision.key.namespace, decision.key.name, actor=actor_for(owner))
    except Forbidden as problem:
        return PlannedTarget(decision, Preview(problem=problem))
    return PlannedTarget(decision, preview_of(decision, owner, live))
