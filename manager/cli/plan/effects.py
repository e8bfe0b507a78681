"""Separates what a change causes from the work that other parents have to do anyway."""

from collections.abc import Collection, Hashable, Sequence
from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.manager.client.planner.cached_objects import gather
from copyhold.manager.client.planner.plan import plan_parents
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlanReport, PlanState, is_settled, is_unchanged
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.reconcile.read.plan_context import UnitProblem

UNRENDERED = "the targets that it can no longer render stay as they are"


async def only_effects(reports: Sequence[PlanReport], own: Collection[Key], before: Planner) -> list[PlanReport]:
    """The whole plans of the `own` parents, and of the others what differs from their plans in the unchanged cluster.

    Raises the problems of reading.
    """
    busy = [report for report in reports if not is_unchanged(report)]
    earlier: dict[Key, PlanReport] = {}
    if any(report.parent.ref.key not in own for report in busy):
        cache = await gather(before.reader, before.settings, before.omit)
        stored = (cache.parents.get(report.parent.uid) for report in busy)
        earlier = {report.parent.ref.key: report for report in await plan_parents(before, cache, list(filter(None, stored)))}

    shown = []
    for report in reports:
        key = report.parent.ref.key
        if key in own:
            shown.append(report)
        elif not is_unchanged(effect := difference(report, earlier.get(key))):
            shown.append(effect)
    return shown


def difference(report: PlanReport, earlier: PlanReport | None) -> PlanReport:
    """The changes, waits and failures of a plan that the `earlier` plan of its parent does not have."""
    earlier = earlier or PlanReport(report.parent, PlanState.PLANNED)
    pending = set(map(_action, earlier.targets))
    failures = set(map(_failure, earlier.problems))
    targets = tuple(target for target in report.targets if not is_settled(target) and _action(target) not in pending)
    problems = tuple(failure for failure in report.problems if _failure(failure) not in failures)
    notes = tuple(note for note in report.notes if note not in earlier.notes)
    # A blocked parent is named with its cause whenever it has something else to show.
    is_blocked = targets or problems or _text(report.problem) != _text(earlier.problem)
    return replace(
        report,
        problem=report.problem if is_blocked else None,
        problems=problems,
        targets=targets,
        waves=report.waves if targets else (),
        notes=(*notes, UNRENDERED) if problems else notes,
        warnings=tuple(warning for warning in report.warnings if warning not in earlier.warnings),
    )


def _action(target: PlannedTarget) -> Hashable:
    """A value that is equal in two plans that do the same to an object, at the same time."""
    desired = target.decision.item.desired
    content = desired.digest if desired and target.count not in ("skipped", "conflict") else ""  # it may be random
    write = target.count, target.reason, content, target.preview.recreated, target.granted, target.revoked
    return target.decision.key, write, target.waits, target.later and _action(target.later)


def _failure(failure: UnitProblem) -> Hashable:
    return failure.part, failure.source, _text(failure.problem)


def _text(problem: Problem | None) -> str:
    return "" if problem is None else f"{problem.reason}: {problem}"
