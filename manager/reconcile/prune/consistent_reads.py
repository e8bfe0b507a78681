"""Confirms the reason for a batch of removals with consistent reads, because a cache is no proof."""

from datetime import datetime
from functools import partial

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.parts import item_key
from copyhold.apis.record import SHARED, Record
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.render.sample import sample
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.order import Plan
from copyhold.policy.render.mentions import unit_for
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.tenancy import Tenancy, Unit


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
    if intent is None or intent.scope.kind == ScopeKind.NONE:  # it renders without the tenancy, but other parents' claims need it
        return await plan_ctx.refresh(names, all_tenants=True) if risks_data else plan_ctx, set()

    left = list(filter(departures(intent, planned, plan_ctx.reserved), records))
    by_tenant = intent.scope.kind == ScopeKind.TENANT
    of_any_namespace = any(_is_of_any_namespace(record, by_tenant=by_tenant) for record in records)
    names |= {record.unit for record in records if record.item and record.unit and not by_tenant}
    names |= {item_key(record.item).namespace for record in records} - {""}
    current = await plan_ctx.refresh(None if of_any_namespace else names, all_tenants=risks_data or by_tenant or bool(left))
    if current.tenancy is planned:
        return current, set()

    has_left = departures(intent, current.tenancy, plan_ctx.reserved)
    returned = {record.key for record in left if not has_left(record)}
    keys = {record.key for record in records} - returned
    is_changed = partial(_is_changed, planned, current.tenancy)
    found = await sample(current, parent, intent, intent.groups, keys, now, is_changed)

    # A tenant that keeps changing and fails to render must not keep the access in other units.
    doubtful = {record.key for record in records if has_data(record) or unit_for(intent, record.key)}
    return current, returned.union(found.desired, doubtful.intersection(found.unknown))


def _is_of_any_namespace(record: Record, *, by_tenant: bool) -> bool:
    """Whether all namespaces must be read. That is too costly for each deleted item, unless its target is data."""
    is_central = bool(record.item) and item_key(record.item).namespace != record.key.namespace
    if is_central and has_data(record):
        return True
    return not by_tenant and (record.cluster_scoped or record.unit == SHARED)


def _is_changed(planned: Tenancy, current: Tenancy, unit: Unit) -> bool:
    def inputs(world: Tenancy) -> object:
        if not unit.namespace:
            return world.tenants.get(unit.tenant), world.members(unit.tenant)
        return world.namespaces.get(unit.namespace), world.owner.get(unit.namespace), world.tenants.get(unit.tenant)

    return inputs(planned) != inputs(current)
