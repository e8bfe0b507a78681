"""Finds the data that a whole change keeps, but that the controller deletes while the objects arrive one by one."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.cached_objects import gather
from copyhold.manager.client.planner.plan import plan_parents
from copyhold.manager.client.planner.plan_report import CONFIRMATION, OrderRisk, PlannedTarget, PlanReport
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.client.planner.predicted_writes import TENANCY
from copyhold.manager.dryrun.partial_change import PartialChange
from copyhold.manager.dryrun.preview import Preview, preview_of
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.policy.change_order import Keys, Order, in_order, intermediate_states, safe_order
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.wording.lists import some


async def with_order_risks(planner: Planner, reports: Sequence[PlanReport]) -> Sequence[PlanReport]:
    """The plans of the whole change, with their risks. Raises the problems of reading."""
    given = planner.given
    if given is None or planner.only_renders:
        return reports
    can_lose_data = len(given.keys) > 1 and any(report.data for report in reports)
    if not can_lose_data:
        return reports

    changed = await given.changed(planner.reader)
    search = _Search(planner, given.before, changed, reports)
    risks = [await search.risks(report) for report in reports]
    possible = set(in_order(changed, {risk.order for found in risks for risk in found if risk.order}))

    def without_impossible_order(risk: OrderRisk) -> OrderRisk:
        return risk if risk.order and risk.order.later <= possible else replace(risk, order=None)

    return [
        replace(report, risks=tuple(map(without_impossible_order, found))) for report, found in zip(reports, risks, strict=True)
    ]


class _Search:
    """Plans each parent that keeps data in the states between the cluster and the whole change."""

    def __init__(self, planner: Planner, before: ClusterReader, changed: Keys, reports: Sequence[PlanReport]) -> None:
        self._planner = planner
        self._before = before
        self._changed = changed
        self._targets = {report.parent.ref.key: {target.decision.key for target in report.targets} for report in reports}
        self._deleted = {target.decision.key for report in reports for target in report.targets if _is_given_up(target)}
        self._scoping = Keys(report.parent.ref.key for report in reports if any(map(_changes_scopes, report.targets)))

    async def risks(self, report: PlanReport) -> list[OrderRisk]:
        """The data that this plan keeps, but that the parent deletes after only some of the writes."""
        kept = report.data - self._deleted
        if not kept:
            return []
        self._planner.progress(f"checking the order of the changes for {report.parent}")
        steps = self._steps(report)
        unsafe: dict[Key, list[Keys]] = defaultdict(list)
        for written in intermediate_states(steps):
            for key in kept & await self._deletions(report.parent, written):
                unsafe[key].append(written)
        delayed = self._scoping - {report.parent.ref.key}
        return [OrderRisk(key, states[0], safe_order(steps, states, delayed)) for key, states in sorted(unsafe.items())]

    def _steps(self, report: PlanReport) -> list[Keys]:
        """Group the changed objects by their role for a parent. Each group is one step, so that many files need few plans."""
        former_tenants = set()
        for target in report.targets:
            record, desired = target.decision.item.record, target.decision.item.desired
            if target.decision.key in report.data and record and desired and desired.tenant != record.tenant:
                former_tenants.add(record.tenant)
        template = report.parent.template

        def role(key: Key) -> Key | str:
            if key in (report.parent.ref.key, template and template.key):
                return key
            if key[:2] in TENANCY:
                return key if key.kind == "Tenant" and key.name in former_tenants else key.kind
            if not report.data.isdisjoint(self._targets.get(key, ())):
                return "next_owner"
            return "scoping" if key in self._scoping else "other"

        steps: dict[Key | str, set[Key]] = defaultdict(set)
        for key in sorted(self._changed):
            steps[role(key)].add(key)
        return [Keys(step) for step in steps.values()]

    async def _deletions(self, parent: Parent, written: Keys) -> set[Key]:
        """The data that is deleted while only the `written` objects have changed."""
        reader = PartialChange(self._before, self._planner.reader, self._changed - written)
        planner = replace(self._planner, reader=reader, preview=_assume_success, progress=lambda _text: None)
        cache = await gather(reader, planner.settings, planner.omit)
        parents = [other for other in cache.parents.values() if other.uid == parent.uid or other.ref.key in self._scoping]
        reports = await plan_parents(planner, cache, parents)
        return {target.decision.key for report in reports for target in report.targets if _is_lost(target)}


async def _assume_success(decision: Decision, owner: Owner) -> Preview:
    """Assume that the write succeeds. No dry run is needed, because a refused write could only delay a deletion."""
    return preview_of(decision, owner, None)


def _changes_scopes(target: PlannedTarget) -> bool:
    return target.decision.key[:2] in TENANCY and target.succeeds and target.decision.item.live is not None


def _is_lost(target: PlannedTarget) -> bool:
    """Whether the controller may delete the data of a target before the next write."""
    # A wave can start at any time. The delete budget does not stop the first deletions of a step with many objects.
    if target.reason == Reason.PRUNE_BLOCKED:
        return target.outcome.deletes_data and all(wait == CONFIRMATION or wait.is_rollout for wait in target.waits)
    return target.deletes_data and not target.is_indefinite


def _is_given_up(target: PlannedTarget) -> bool:
    return _is_lost(target) or (target.outcome.deletes_data and not target.is_indefinite)


def cause(risk: OrderRisk) -> str:
    """When the data is deleted, in words that follow its name."""
    return f"if the change of {_names(risk.written)} arrives first"


def remedy(parent: Parent, order: Order | None) -> str:
    """How to make the change without the deletion."""
    if order is not None:
        return f"change {_names(order.earlier)} first, and {_names(order.later)} in a second step"
    if parent.traits.has_groups and not parent.deleting:
        return (
            f"first set only spec.cordoned: true in {parent}, then make this change with the cordon, and then remove the cordon"
        )
    return "split the change into steps whose plans delete no data, for example with a selector for the old and the new labels"


def _names(keys: Keys) -> str:
    return some(sorted(map(str, keys)))
