"""Builds the plan of one parent, in the order of the reconciler's steps."""

from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import replace
from functools import partial

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.client.planner.access import only_access, with_revocations
from copyhold.manager.client.planner.account_limit import limit_warnings
from copyhold.manager.client.planner.deleted_targets import with_deleted_targets
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlanReport, PlanState, Wait
from copyhold.manager.client.planner.plan_waves import with_waves
from copyhold.manager.client.planner.planner import Planner, acting, plan_context
from copyhold.manager.client.planner.predicted_cluster import Foresight
from copyhold.manager.client.planner.prediction import Prediction
from copyhold.manager.client.planner.target_previews import TargetPreviews
from copyhold.manager.client.planner.unknown_fields import unknown_fields, unknown_template_fields
from copyhold.manager.client.planner.waits import waiting, while_cordoned
from copyhold.manager.client.planner.withheld_changes import with_withheld_changes
from copyhold.manager.controller.cache import Cache
from copyhold.manager.reconcile.plan.checks import check_parent, check_templates
from copyhold.manager.reconcile.plan.planner import plan_units
from copyhold.manager.reconcile.plan.proposal import Proposal, with_delete_budget
from copyhold.manager.reconcile.plan.survey import Survey
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing, propose_outside
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.read.sources import Reads, Source
from copyhold.manager.reconcile.state.parent_state import pruned_of
from copyhold.policy.kube.contents import has_data, is_binding
from copyhold.policy.plan.ownership.takeovers import describe_notes
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.render.source_hints import source_hints
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.workloads import planned_interval_warnings
from copyhold.policy.stakater.frozen import left_by_template_operator
from copyhold.policy.stakater.v1deletion import leave
from copyhold.policy.wording.lists import some

COLLECTED = "by the garbage collector, after its owner is deleted"
"""The message for a target that the garbage collector deletes together with its parent."""

CORDONED = "cordoned: nothing is applied or deleted"


class ParentPlan:
    """One planning of one parent. `sources` collects the objects that it has read."""

    def __init__(self, planner: Planner, foresight: Foresight, parent: Parent) -> None:
        self._planner = planner
        self._foresight = foresight
        self._parent = parent
        self._notes = list(unknown_fields(parent))
        self._request = PlanRequest(planner.now, recent=pruned_of(parent))
        self.sources: set[Source] = set()

    async def report(self) -> PlanReport:
        """The plan. The problems of the parent are in the result."""
        planner, foresight, parent = self._planner, self._foresight, self._parent
        if parent.kind.family not in planner.settings.families:
            return PlanReport(
                parent, PlanState.PLANNED, notes=(f"the controller ignores it: {parent.kind.group} is not enabled",)
            )
        if parent.is_paused and planner.only_renders:
            return PlanReport(parent, PlanState.CORDONED, notes=(CORDONED,))
        try:
            records = await foresight.inventories.of(parent)
        except Problem as problem:
            return self._blocked(problem)

        plan_ctx = plan_context(acting(planner, parent, records), foresight.cache, foresight.inventories, self._notes.append)
        try:
            async with planner.listed.of(parent.uid, records.values()) if planner.listed else nullcontext():
                report = await self._uncordoned(await Prediction.of(foresight.context(plan_ctx), parent, records, planner.now))
        except Problem as problem:
            report = self._blocked(problem)
        report = replace(report, data=frozenset(key for key, record in records.items() if has_data(record) and not record.gone))
        return with_deleted_targets(_cordoned(report) if parent.is_paused else report, records, planner.reader)

    def _blocked(self, problem: Problem) -> PlanReport:
        return PlanReport(self._parent, PlanState.HELD, problem=problem, notes=tuple(self._notes))

    async def _uncordoned(self, prediction: Prediction) -> PlanReport:
        plan_ctx, parent, records = prediction.plan_ctx, self._parent, prediction.records
        if parent.deleting:
            nothing = await propose_nothing(plan_ctx, parent, records, self._request)
            return await self._previewed(prediction, PlanState.DELETING, _with_garbage_collection(nothing, parent))

        reads = Reads()
        try:
            self._notes += unknown_template_fields(parent, self._foresight.cache)
            unready = await _check(plan_ctx, self._foresight.cache, parent)
            if left := left_by_template_operator(parent, parent.intent(), plan_ctx.tenancy):
                self._notes.append(f"deletes the objects that Template Operator has created in {some(left)}")
            proposal = await self._propose(prediction, reads)
        except Problem as problem:
            return await self._despite(problem, prediction)
        self.sources.update(proposal.sources)
        self._notes += [f"waits until {name} is Ready" for name in unready]
        report = await self._rendered(prediction, replace(proposal, plan=plan_ctx.limit(proposal.plan)), reads)
        waits = [Wait(f"when {name} is Ready", is_indefinite=False) for name in unready]
        has_left = departures(parent.intent(), plan_ctx.tenancy, plan_ctx.reserved)
        targets = (waiting(each, waits) if waits and _needs_dependencies(each, has_left) else each for each in report.targets)
        return replace(report, targets=tuple(targets))

    async def _despite(self, problem: Problem, prediction: Prediction) -> PlanReport:
        """What a blocked parent still removes."""
        parent = self._parent
        can_render = problem.reason in (Reason.DEPENDENCY_NOT_READY, Reason.DEPENDENCY_CYCLE) and any(
            map(is_binding, prediction.records)
        )
        if can_render:
            try:
                rendered = await self._propose(prediction, Reads())
            except Problem as further:
                return await self._despite(further, prediction)
            proposal = await only_access(prediction, rendered, self._request, problem.reason)
        else:
            proposal = await propose_outside(prediction.plan_ctx, parent, prediction.records, self._request)
        if not proposal.plan.decisions:
            return self._blocked(problem)
        report = replace(await self._previewed(prediction, PlanState.HELD, proposal), problem=problem)
        if not can_render or parent.intent().rollout is None:
            return report
        waits = (Wait("with its wave at the latest", is_indefinite=False, is_rollout=True),)
        targets = (waiting(each, waits) if each.revoked else each for each in report.targets)
        return replace(report, targets=tuple(targets))

    async def _propose(self, prediction: Prediction, reads: Reads) -> Proposal:
        return await plan_units(
            prediction.plan_ctx, self._parent, self._parent.intent(), prediction.records, self._request, reads
        )

    async def _rendered(self, prediction: Prediction, proposal: Proposal, reads: Reads) -> PlanReport:
        parent, records = self._parent, prediction.records
        # Missing sources already have a note.
        unreported = (each for found in proposal.findings.values() for each in found if not each.missing)
        self._notes += [*proposal.hints.unexpected, *proposal.hints.unmatched, *source_hints(unreported)]
        self._notes += [
            f"the objects in {unit} stay unchanged: the Template is not rendered again" for unit in sorted(proposal.frozen)
        ]
        overridden = (decision.item for decision in proposal.plan.decisions if decision.item.overrides)
        self._notes += [
            f"{item.key} is overridden by {each.title}" for item in overridden for each in item.overrides if each.active
        ]
        has_left = departures(parent.intent(), prediction.plan_ctx.tenancy, prediction.plan_ctx.reserved)
        limited = with_delete_budget(proposal, parent, records, self._request, has_left)
        report = await self._previewed(prediction, PlanState.PLANNED, limited)
        takeovers = describe_notes({target.decision.key: target.note for target in report.targets if target.note})
        report = replace(report, warnings=(*report.warnings, *takeovers))
        if not self._planner.only_renders:
            report = replace(report, warnings=(*report.warnings, *limit_warnings(parent, prediction.plan_ctx.accounts)))

        intent = parent.intent()
        if intent.rollout is None:
            return report
        report = replace(report, warnings=(*report.warnings, *planned_interval_warnings(intent, proposal.plan)))
        stored = Progress.of(parent.status)
        survey = Survey(intent, intent.rollout, stored.items)
        await survey.add(parent, proposal, reads)
        survey.conclude(records, is_running=stored.phase is not Phase.COMPLETE)
        canaries = next((units for stage, units in survey.fleet.members.items() if stage.name), None)
        return with_waves(replace(report, canaries=canaries), proposal, records, survey)

    async def _previewed(self, prediction: Prediction, state: PlanState, proposal: Proposal) -> PlanReport:
        owner = proposal.plan.owner
        previews = TargetPreviews(self._planner, self._foresight, prediction, proposal)
        targets, delayed = await prediction.targets(proposal, previews.look)
        if not self._planner.only_renders:
            targets = await prediction.with_waits(proposal, targets, previews.look)
            targets = await with_revocations(prediction, proposal, targets)
            targets = await with_withheld_changes(targets, owner, previews.look, partial(self._propose, prediction, Reads()))
        # Several units may have the same note.
        notes = tuple(dict.fromkeys(filter(None, (*self._notes, *previews.notes, *delayed, proposal.prune_message))))
        report = PlanReport(self._parent, state, owner.account, None, notes, proposal.problems, tuple(targets))
        return replace(report, reads_secrets=previews.reads_secrets, owner=owner)


def _needs_dependencies(target: PlannedTarget, has_left: Callable[[Record], bool]) -> bool:
    item = target.decision.item
    only_revokes = bool(target.revoked) and not target.granted
    is_outside = item.desired is None and item.record is not None and has_left(item.record)
    return target.outcome.succeeds and not only_revokes and not is_outside


def _cordoned(report: PlanReport) -> PlanReport:
    """The report in which all changes wait, and all problems are notes. Neither affects the exit code."""
    problems = [*filter(None, [report.problem]), *(f"{each.subject}{each.problem}" for each in report.problems)]
    notes = (CORDONED, *(f"fails when the parent is uncordoned: {problem}" for problem in problems))
    changing = (target for target in report.targets if target.later or target.count not in ("unchanged", "skipped"))
    targets = tuple(map(while_cordoned, changing))
    return replace(report, standing=PlanState.CORDONED, problem=None, problems=(), notes=notes, targets=targets, warnings=())


def _with_garbage_collection(proposal: Proposal, parent: Parent) -> Proposal:
    """The proposal, with a message for each target that is left to the garbage collector."""
    if parent.kind.family not in (Family.V1, Family.LEGACY):
        return proposal
    decisions = []
    for decision in proposal.plan.decisions:
        left = leave(decision, parent)
        decisions.append(replace(decision, message=COLLECTED) if left is None else left)
    return replace(proposal, plan=replace(proposal.plan, decisions=tuple(decisions)))


async def _check(plan_ctx: PlanContext, cache: Cache, parent: Parent) -> list[str]:
    """Run the reconciler's checks. Returns the dependencies that are not Ready: they may be when the plan is applied."""
    intent = parent.intent()
    graph, ready = cache.dependencies(parent) if intent.depends_on else ({}, {})
    await check_templates(plan_ctx, parent, intent)
    check_parent(plan_ctx, parent, intent, lambda _: (graph, dict.fromkeys(graph, True)))
    return [name for name in graph.get(parent.name, ()) if not ready[name]]
