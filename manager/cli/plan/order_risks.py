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
    if given is None or planner.only_renders or len(given.keys) <= 1 or not any(report.data for report in reports):
        return reports
    changed = await given.changed(planner.reader)
    search = _Search(planner, given.before, changed, reports)
    risks = [await search.risks(report) for report in reports]
    possible = set(in_order(changed, {risk.order for found in risks for risk in found if risk.order}))

    def checked(risk: OrderRisk) -> OrderRisk:
        return risk if risk.order and risk.order.later <= possible else replace(risk, order=None)

    return [replace(report, risks=tuple(map(checked, found))) for report, found in zip(reports, risks, strict=True)]


class _Search:
    """Plans each parent that keeps data in the states between the cluster and the whole change."""

    def __init__(self, planner: Planner, before: ClusterReader, changed: Keys, reports: Sequence[PlanReport]) -> None:
        self._planner = planner
        self._before = before
        self._changed = changed
        self._targets = {report.parent.ref.key: {each.decision.key for each in report.targets} for report in reports}
        self._deleted = {each.decision.key for report in reports for each in report.targets if _is_given_up(each)}
        self._scoping = Keys(report.parent.ref.key for report in reports if any(map(_changes_scopes, report.targets)))

    async def risks(self, report: PlanReport) -> list[OrderRisk]:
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
        """The objects that have the same role for a parent are one step, so that many files need few plans."""
        items = (each.decision.item for each in report.targets if each.decision.key in report.data)
        left = {
            each.record.tenant for each in items if each.record and each.desired and each.desired.tenant != each.record.tenant
        }
        template = report.parent.template

        def role(key: Key) -> Key | str:
            if key in (report.parent.ref.key, template and template.key):
                return key
            if key[:2] in TENANCY:
                return key if key.kind == "Tenant" and key.name in left else key.kind
            if not report.data.isdisjoint(self._targets.get(key, ())):
                return "next_owner"
            return "scoping" if key in self._scoping else "other"

        steps: dict[Key | str, set[Key]] = defaultdict(set)
        for key in sorted(self._changed):
            steps[role(key)].add(key)
        return [Keys(step) for step in steps.values()]

    async def _deletions(self, parent: Parent, written: Keys) -> set[Key]:
        reader = PartialChange(self._before, self._planner.reader, self._changed - written)
        planner = replace(self._planner, reader=reader, preview=_accepted, progress=lambda _text: None)
        cache = await gather(reader, planner.settings, planner.omit)
        parents = [each for each in cache.parents.values() if each.uid == parent.uid or each.ref.key in self._scoping]
        reports = await plan_parents(planner, cache, parents)
        return {each.decision.key for report in reports for each in report.targets if _is_lost(each)}


async def _accepted(decision: Decision, owner: Owner) -> Preview:
    """No dry run is needed, because a refused write could only delay a deletion."""
    return preview_of(decision, owner, None)


def _changes_scopes(target: PlannedTarget) -> bool:
    return target.decision.key[:2] in TENANCY and target.succeeds and target.decision.item.live is not None


def _is_lost(target: PlannedTarget) -> bool:
    """A wave can start at any time. The delete budget does not stop the first deletions of a step with many objects."""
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
