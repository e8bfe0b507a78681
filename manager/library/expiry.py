"""Prunes the targets whose `until` has passed. This precedes the reconcile, so that no failure of another target delays it."""

from collections.abc import Sequence
from datetime import datetime
from itertools import filterfalse

from copyhold.apis.intent import Group
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.prune.evidence import gather, pass_gates
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.step import ApplyHooks, apply_plan, unsaved
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.evidence import NO_APPLIES, InventoryView
from copyhold.policy.prune.expiry import has_ended, with_ends
from copyhold.policy.record_index import RecordIndex


async def note_ends(plan_ctx: PlanContext, state: ParentState, groups: Sequence[Group], now: datetime) -> Plan:
    """Copy the `until` of each group to its records, and return the plan for the targets that have ended. Only reads."""
    if any(group.policy.until for group in groups) or any(record.policy.until for record in state.records.values()):
        state.put_all(with_ends(state.records, groups, now))
    return await _plan(plan_ctx, state, frozenset(key for key, one in state.records.items() if has_ended(one.policy, now)), now)


async def prune_ended(ctx: ReconcileContext, state: ParentState, plan: Plan) -> Result:
    """Execute the plan from `note_ends`. The reconcile saves the records, and reports the targets that remain.

    Access ends before the checks for data, which take requests and can fail.
    """
    plan_ctx = ctx.scheduler.plan_context(state.parent)

    async def checked(part: Plan) -> Plan:
        allowed = await without_kept_data(plan_ctx, state, part, ctx.clock.now())
        if orphaned := [removal for removal in allowed.removals if removal.reason == Reason.CONTAINS_ORPHAN]:
            state.put_removals(allowed.having(orphaned))
            # After a crash, nothing else would show that they have contained an orphan.
            await state.save({"conditions": state.parent.status.get("conditions", [])})
        return allowed

    async def again(stale: frozenset[Key]) -> Plan:
        return await checked(await _plan(plan_ctx, state, stale, ctx.clock.now()))

    hooks = ApplyHooks(unsaved, again)
    result = await apply_plan(ctx, state, plan.having(filterfalse(_needs_checks, plan.decisions)), hooks)
    result.merge(await apply_plan(ctx, state, await checked(plan.having(filter(_needs_checks, plan.decisions))), hooks))
    return result


async def without_kept_data(plan_ctx: PlanContext, state: ParentState, plan: Plan, now: datetime) -> Plan:
    """The plan for ended targets after the gates. The deletions that wait are left to the reconcile. Only reads."""
    prompt = list(filterfalse(_needs_checks, plan.decisions))
    checked = plan.having(filter(_needs_checks, plan.decisions))
    if not checked.decisions:
        return plan
    pruned = {decision.key for decision in prompt}
    remaining = {key: record for key, record in state.records.items() if key not in pruned}
    ended = {decision.key for decision in checked.decisions}
    inventory = InventoryView(state.parent, RecordIndex(remaining), leaving=ended, unmatched={})  # no later policy undoes an end
    judged = await pass_gates(plan_ctx, checked, await gather(plan_ctx, checked, inventory, NO_APPLIES, now))
    return plan.having((*prompt, *judged.plan.removals))


def _needs_checks(decision: Decision) -> bool:
    return decision.verb == Verb.ORPHAN or (decision.writes and has_data(decision.item.record))


async def _plan(plan_ctx: PlanContext, state: ParentState, keys: frozenset[Key], now: datetime) -> Plan:
    return (await propose_nothing(plan_ctx, state.parent, state.records, PlanRequest(now, only=keys))).plan
