"""Finds the PersistentVolumeClaims that Kubernetes deletes with a Namespace, including unmanaged ones."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Forbidden, Problem
from copyhold.manager.client.planner.plan_report import Claims, PlannedTarget, PlanReport
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.common.pacing import gathered
from copyhold.manager.dryrun.deletions import Deletions
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.policy.plan.decision import Verb
from copyhold.policy.prune.containers import NAMESPACE

_CLAIMS = Resource("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims", namespaced=True)


async def with_claims(planner: Planner, reports: Sequence[PlanReport]) -> Sequence[PlanReport]:
    """The plans with the claims of each Namespace that they delete."""
    found = await _claims_in(planner, _removed_namespaces(reports))
    if not found:
        return reports

    def add_claims(target: PlannedTarget) -> PlannedTarget:
        if target.later:
            return replace(target, later=add_claims(target.later))
        return replace(target, claims=found[target.decision.key]) if _removes_namespace(target) else target

    return [replace(report, targets=tuple(map(add_claims, report.targets))) for report in reports]


async def claims_deleted_by_user(planner: Planner, reports: Sequence[PlanReport]) -> list[Claims]:
    """The claims of the namespaces that `--delete` deletes, unless the plan of a parent has them."""
    deleted = planner.reader.keys if isinstance(planner.reader, Deletions) else frozenset()
    found = await _claims_in(planner, {key for key in deleted if key[:2] == NAMESPACE} - _removed_namespaces(reports))
    return [claims for claims in found.values() if claims.names or claims.unknown]


def _removes_namespace(target: PlannedTarget) -> bool:
    return target.decision.key[:2] == NAMESPACE and (target.verb == Verb.REMOVE or target.preview.recreated)


def _removed_namespaces(reports: Sequence[PlanReport]) -> set[Key]:
    return {target.decision.key for report in reports for target in report.targets if _removes_namespace(target.outcome)}


async def _claims_in(planner: Planner, namespaces: Iterable[Key]) -> dict[Key, Claims]:
    reader = planner.reader.undeleted if isinstance(planner.reader, Deletions) else planner.reader
    keys = sorted(namespaces)
    return dict(zip(keys, await gathered(_claims(reader, key.name) for key in keys), strict=True))


async def _claims(reader: ClusterReader, namespace: str) -> Claims:
    try:
        listing = await reader.list(_CLAIMS, namespace, metadata=True)
    except Forbidden:
        return Claims(namespace, unknown="you may not list them: ask an administrator for list on persistentvolumeclaims")
    except Problem as problem:
        return Claims(namespace, unknown=str(problem))
    return Claims(namespace, tuple(sorted(item["metadata"]["name"] for item in listing.items)))
