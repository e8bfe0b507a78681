"""Confirms the reason for a batch of removals with consistent reads, because a cache is no proof."""

from datetime import datetime

from apis.intent import Intent, ScopeKind
from apis.kind import Parent
from apis.meta import Key
from apis.record import Record
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.sample import sample, unit_for
from policy.kube.contents import has_data
from policy.plan.departure import departures
from policy.plan.order import Plan
from policy.tenancy import Tenancy


async def confirm_removals(
    plan_ctx: PlanContext, parent: Parent, plan: Plan, planned: Tenancy, now: datetime
) -> tuple[PlanContext, set[Key]]:
    """The context with the current tenancy, and the removals that it contradicts. No removal is older than `planned`."""
    records = [removal.item.record for removal in plan.removals if removal.item.record]
    risks_data = any(map(has_data, records))
    names = {parent.namespace, *(record.key.namespace for record in records)} - {""}
    if plan_ctx.refresh is None:
        return plan_ctx, set()

    intent = None if parent.deleting else parent.intent()
    if intent is None or intent.scope.kind == ScopeKind.NONE:  # only the claims of other parents depend on the tenancy
        return await plan_ctx.refresh(names, all_tenants=True) if risks_data else plan_ctx, set()

    left = list(filter(departures(intent, planned, plan_ctx.reserved), records))
    by_tenant = intent.scope.kind == ScopeKind.TENANT
    of_any_namespace = not by_tenant and any(record.cluster_scoped for record in records)
    current = await plan_ctx.refresh(None if of_any_namespace else names, all_tenants=risks_data or by_tenant or bool(left))
    if current.tenancy is planned:
        return current, set()

    has_left = departures(intent, current.tenancy, plan_ctx.reserved)
    returned = {record.key for record in left if not has_left(record)}
    changed = {record.key for record in records if _has_other_inputs(intent, record, planned, current.tenancy)}
    found = await sample(current, parent, intent, intent.groups, changed - returned, now)
    return current, returned.union(found.desired, found.unknown)


def _has_other_inputs(intent: Intent, record: Record, planned: Tenancy, current: Tenancy) -> bool:
    namespace = unit_for(intent, record.key)

    def inputs(world: Tenancy) -> object:
        return world.namespaces.get(namespace), world.tenants.get(world.owner.get(namespace, ""))

    return not namespace or inputs(planned) != inputs(current)
