"""Adds to each plan the workloads that `policy.restart` concerns. They are no targets, so they are read as the user."""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.client.planner.plan_report import PlanReport
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.write.restarts import WORKLOADS
from copyhold.policy.restart.forecast import Use, awaited, restart_note, rollout_warnings, unlabelled_warnings
from copyhold.policy.restart.progress import causes_restart
from copyhold.policy.restart.workloads import uses
from copyhold.policy.rollout.workloads import interval_warnings
from copyhold.policy.wording.lists import some


async def with_restarts(planner: Planner, reports: Sequence[PlanReport]) -> Sequence[PlanReport]:
    """The plans with their notes and warnings about restarts."""
    return [await _with_restart_notes(planner, report) for report in reports]


async def _with_restart_notes(planner: Planner, report: PlanReport) -> PlanReport:
    targets = []
    for target in report.targets:
        item = target.outcome.decision.item
        if item.desired and item.desired.policy.restart:
            has_new_data = target.outcome.succeeds and causes_restart(item.desired, item.record)
            targets.append((item.desired, has_new_data))
    if not targets:
        return report

    namespaces = sorted({desired.key.namespace for desired, _ in targets})
    found = dict(zip(namespaces, await gathered(_workloads(planner, name) for name in namespaces), strict=True))
    used = [
        Use(workload, desired, is_new)
        for desired, is_new in targets
        for workload in found[desired.key.namespace] or ()
        if uses(workload, desired.key)
    ]

    unknown = [name for name in namespaces if found[name] is None]
    note = restart_note(used, has_new_data=any(is_new for _, is_new in targets), is_complete=not unknown)
    warnings = list(unlabelled_warnings(used))
    if unknown:
        note += f"; you cannot list the workloads in {some(unknown)}"
    elif (intent := report.parent.intent()).rollout is not None:
        warnings += rollout_warnings([desired for desired, _ in targets], used, report.canaries)
        warnings += interval_warnings(intent, (use.workload for use in awaited(used)))
    return replace(report, notes=(*report.notes, note), warnings=tuple(dict.fromkeys((*report.warnings, *warnings))))


async def _workloads(planner: Planner, namespace: str) -> list[Manifest] | None:
    try:
        listings = [await planner.reader.list(resource, namespace) for resource in WORKLOADS.values()]
    except Problem:  # the note names the namespace
        return None
    return [workload for listing in listings for workload in listing.items]
