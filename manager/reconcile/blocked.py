"""The reconcile of a parent that a problem blocks as a whole. It applies nothing.

Examples are an invalid spec, a dependency that is not Ready, and a ServiceAccount that may not be impersonated.
Such a parent still prunes the units that have left its scope, and still ends withdrawn access.
A *forecast* finds that access: a plan of all units that writes nothing.
"""

from dataclasses import replace
from functools import partial

from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import Result
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.plan.without_rendering import propose_outside
from copyhold.manager.reconcile.prune.forecast import forecast_bindings
from copyhold.manager.reconcile.prune.waits import poll_removals
from copyhold.manager.reconcile.prune.withdrawn_access import DepartedTargets, blocked_access, end_withdrawn_access
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.rollout.waves import Waves
from copyhold.manager.reconcile.run import Run
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.backoff import retry
from copyhold.policy.render.scope_hints import ScopeHints

_CAN_STILL_RENDER = (Reason.DEPENDENCY_NOT_READY, Reason.DEPENDENCY_CYCLE, Reason.IMPERSONATION_FAILED)
"""A parent that is blocked for one of these reasons is still rendered, to find its withdrawn access."""


async def reconcile_blocked(run: Run, problem: Problem) -> Result:
    """Prune the units that have left the scope, end the withdrawn access, and report the problem."""
    ctx = run.ctx
    state = run.state

    # 1. Plan all removals together, so that the delete budget counts them at once.
    forecast = await forecast_bindings(ctx, state, can_render=problem.reason in _CAN_STILL_RENDER)
    request = PlanRequest(ctx.clock.now(), recent=state.pruned)
    plan_ctx = ctx.scheduler.plan_context(state.parent)
    proposal = await propose_outside(plan_ctx, state.parent, state.records, request, forecast.removals)
    _accept(state, proposal)

    # 2. Prune the departed units, and end the withdrawn access. Even after a denied impersonation, the controller may be able to
    # revoke that access with its own permissions.
    departed, in_scope = forecast.split(proposal.plan)
    departed_keys = frozenset(decision.key for decision in departed.decisions)
    save = partial(run.save, parent_problem=problem, outside=departed_keys)
    result = retry(state, WHOLE, [problem])
    access = blocked_access(forecast, DepartedTargets(departed, plan_ctx.tenancy), in_scope)
    ended = await end_withdrawn_access(ctx, state, access, save, run.interruption.is_due)
    if ended.was_stopped:
        return await run.end_interrupted(problem)
    state.revocations = ended.remaining

    # 3. Report. The next wave of a rollout depends on the access that remains.
    result.merge(ended.result)
    result.merge(poll_removals(ctx, state))
    waves = forecast.waves or Waves(ctx, state)
    result.merge(waves.pace_access())
    state.was_interrupted = False
    run.answer_request()
    await save()
    return result


def _accept(state: ParentState, proposal: Proposal) -> None:
    """Forget what the last rendering has found, and record the removals."""
    state.rollout = None
    state.last_plan = replace(
        state.last_plan, problems={}, reconciled_generation=0, budget_message=proposal.prune_message, hints=ScopeHints()
    )
    state.put_all(proposal.kept_records)
    state.put_removals(proposal.plan)
