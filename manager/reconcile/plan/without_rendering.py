"""Plans removals from the inventory alone, for a parent that is deleted or blocked."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from copyhold.apis.intent import CALLER, Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.record import Record
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.plan.decisions import decide_all, owner_of
from copyhold.manager.reconcile.plan.observe import observe_records
from copyhold.manager.reconcile.plan.proposal import Proposal, with_delete_budget
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.policy.account import Accounts, account
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.old_scope import kept_departures
from copyhold.policy.plan.order import Plan
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.render.producers.kept_by_failures import may_change_unit
from copyhold.policy.tenancy import terminating


async def propose_nothing(plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest) -> Proposal:
    """The plan that prunes every target. It needs only the inventory: no template, source, condition or discovery."""
    identity = _last_account(parent, records, plan_ctx.accounts)
    items = await observe_records(plan_ctx, parent, Actor(identity or CALLER, parent.uid), records, request)
    owner = owner_of(parent, identity, plan_ctx.accounts)
    if parent.deleting and parent.traits.has_groups:  # if its namespace is being deleted too, it must not wait for anything
        owner = replace(owner, blocks_namespace=terminating(plan_ctx.tenancy.namespaces.get(parent.namespace)))
    plan, _ = await decide_all(plan_ctx, parent, owner, items, request.now)
    return Proposal(plan, identity)


async def propose_outside(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, others: Sequence[Decision] = ()
) -> Proposal:
    """The plan for a blocked parent. It prunes the targets of namespaces and Tenants that have left the scope.

    Data stays if another unit may render it. `others` are removals that the caller has decided. The plan includes them, so that
    the delete budget has one verdict on all.
    """
    try:
        intent = parent.intent()
    except Invalid:  # the caller reports it; without a scope, no target is known to be outside
        return Proposal(Plan(owner_of(parent, None), ()))

    # Find the targets that have left the scope. `kept` has those that a parent from before an upgrade keeps.
    has_left = departures(intent, plan_ctx.tenancy, plan_ctx.reserved)
    kept = kept_departures(parent, intent, records, plan_ctx.tenancy, has_left)
    left = []
    if intent.instance is None:
        left = [record for record in records.values() if has_left(record)]
    movable = {record.key for record in left if has_data(record) and may_change_unit(record, intent, plan_ctx.tenancy)}
    outside = frozenset(record.key for record in left).difference(kept, movable)

    # Plan their removal, and add those of the `others` whose targets are still in the scope.
    proposal = await propose_nothing(plan_ctx, parent, records, replace(request, only=outside))
    departed = outside.union(kept, movable)
    inside = (removal for removal in others if removal.key not in departed)
    plan = proposal.plan.having((*proposal.plan.decisions, *inside))
    return with_delete_budget(replace(proposal, plan=plan, kept_records=kept), parent, records, request, has_left)


def _last_account(parent: Parent, records: Mapping[Key, Record], accounts: Accounts) -> Identity | None:
    """The ServiceAccount for pruning: the one in the spec if that is valid, and otherwise a recorded one."""
    try:
        return account(parent.intent(), parent.namespace, accounts)
    except Problem:
        last = next((record.account for record in records.values() if record.account), "")
    namespace, _, name = last.partition("/")
    return Identity(namespace, name) if name else None
