"""Adds to each plan the workloads that `policy.restart` concerns. They are no targets, so they are read as the user."""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlanReport
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.write.workloads import WORKLOADS
from copyhold.policy.restart.forecast import (
    Use,
    awaited,
    pull_secret_warnings,
    restart_note,
    rollout_warnings,
    unlabelled_warnings,
)
from copyhold.policy.restart.new_data import Effect, effect_of, takeover_effect
from copyhold.policy.restart.uses import uses
from copyhold.policy.rollout.workloads import interval_warnings
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.wording.lists import some
from copyhold.policy.write.transfers import may_inherit


async def with_restarts(planner: Planner, reports: Sequence[PlanReport]) -> Sequence[PlanReport]:
    """The plans with their notes and warnings about restarts."""
    return [await _with_restart_notes(planner, report) for report in reports]


async def _with_restart_notes(planner: Planner, report: PlanReport) -> PlanReport:
    rendered = ((target.outcome, target.outcome.decision.item.desired) for target in report.targets)
    targets = [(desired, _effect(report, target, desired)) for target, desired in rendered if desired and desired.policy.restart]
    if not targets:
        return report

    namespaces = sorted({desired.key.namespace for desired, _ in targets})
    found = dict(zip(namespaces, await gathered(_workloads(planner, name) for name in namespaces), strict=True))
    used = [
        Use(workload, desired, effect)
        for desired, effect in targets
        for workload in found[desired.key.namespace] or ()
        if uses(workload, desired.key, waits=desired.policy.wait)
    ]

    unknown = [name for name in namespaces if found[name] is None]
    note = restart_note(used, changes_data=any(effect is Effect.CHANGES for _, effect in targets), is_complete=not unknown)
    warnings = list(unlabelled_warnings(used))
    if unknown:
        note += f"; you cannot list the workloads in {some(unknown)}"
    else:
        wanted = [desired for desired, _ in targets]
        warnings += pull_secret_warnings(wanted, used, {name: workloads or () for name, workloads in found.items()})
        if (intent := report.parent.intent()).rollout is not None:
            warnings += rollout_warnings(wanted, used, report.canaries)
            warnings += interval_warnings(intent, (use.workload for use in awaited(used)))
    return replace(report, notes=(*report.notes, note), warnings=tuple(dict.fromkeys((*report.warnings, *warnings))))


def _effect(report: PlanReport, target: PlannedTarget, desired: Desired) -> Effect:
    effect = effect_of(target.decision) if target.succeeds else Effect.NOTHING
    if effect is not Effect.TAKES_OVER or report.owner is None:
        return effect
    return takeover_effect(desired, target.preview.found, inherits=may_inherit(target.decision, report.owner))


async def _workloads(planner: Planner, namespace: str) -> list[Manifest] | None:
    try:
        listings = [await planner.reader.list(resource, namespace) for resource in WORKLOADS.values()]
    except Problem:  # the note names the namespace
        return None
    return [workload for listing in listings for workload in listing.items]
