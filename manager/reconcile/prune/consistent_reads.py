"""Confirms the reason for a batch of removals with consistent reads, because a cache is no proof.

For example, the cache shows that a namespace has lost the label that the parent selects, but the label is back already.
So the tenancy, which is the namespaces and Tenants, is read again, and the units whose inputs differ are rendered again.
"""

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
    """Return the context with the current tenancy, and the removals that it contradicts.

    `planned` is the cached tenancy from before the first of these removals was planned.
    """
    records = [removal.item.record for removal in plan.removals if removal.item.record]
    risks_data = any(map(has_data, records))
    namespaces = {parent.namespace, *(record.key.namespace for record in records)} - {""}
    if plan_ctx.refresh is None:  # the tenancy is not from a cache
        return plan_ctx, set()

    # 1. No tenancy can contradict a parent that is deleted or has no scope. The claims of other parents on data still need it.
    intent = None if parent.deleting else parent.intent()
    if intent is None or intent.scope.kind == ScopeKind.NONE:
        if risks_data:
            return await plan_ctx.refresh(namespaces, all_tenants=True), set()
        return plan_ctx, set()

    # 2. Read the namespaces and Tenants on which these removals depend.
    departed = list(filter(departures(intent, planned, plan_ctx.reserved), records))
    by_tenant = intent.scope.kind == ScopeKind.TENANT
    needs_all_namespaces = any(_is_of_any_namespace(record, by_tenant=by_tenant) for record in records)
    needs_all_tenants = risks_data or by_tenant or bool(departed)
    if not by_tenant:  # each unit is a namespace
        namespaces |= {record.unit for record in records if record.item and record.unit}
    namespaces |= {item_key(record.item).namespace for record in records} - {""}
    current = await plan_ctx.refresh(None if needs_all_namespaces else namespaces, all_tenants=needs_all_tenants)
    if current.tenancy is planned:
        return current, set()

    # 3. The cache was behind. Find the units that are back in the scope, and render the changed units again.
    has_left = departures(intent, current.tenancy, plan_ctx.reserved)
    returned = {record.key for record in departed if not has_left(record)}
    keys = {record.key for record in records} - returned
    is_changed = partial(_is_changed, planned, current.tenancy)
    rendered = await sample(current, parent, intent, intent.groups, keys, now, is_changed)

    # 4. If a changed unit fails to render, only two kinds of targets stay: data, and a target that just one unit can render.
    # Otherwise a tenant that keeps changing and fails to render could keep the access in other units.
    kept_by_failure = {record.key for record in records if has_data(record) or unit_for(intent, record.key)}
    return current, returned.union(rendered.desired, kept_by_failure.intersection(rendered.unknown))


def _is_of_any_namespace(record: Record, *, by_tenant: bool) -> bool:
    """Whether any namespace may render the target, so that all namespaces must be read.

    That is also true of a target whose item is in another namespace. But to read all namespaces for each deleted item would be
    too costly, so such a target counts only if it has data.
    """
    has_item_elsewhere = bool(record.item) and item_key(record.item).namespace != record.key.namespace
    if has_item_elsewhere and has_data(record):
        return True
    return not by_tenant and (record.cluster_scoped or record.unit == SHARED)


def _is_changed(planned: Tenancy, current: Tenancy, unit: Unit) -> bool:
    """Whether the unit's namespace or Tenant differs between the two tenancies."""

    def inputs(world: Tenancy) -> object:
        if not unit.namespace:
            return world.tenants.get(unit.tenant), world.members(unit.tenant)
        return world.namespaces.get(unit.namespace), world.owner.get(unit.namespace), world.tenants.get(unit.tenant)

    return inputs(planned) != inputs(current)
