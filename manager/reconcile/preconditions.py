"""Checks what blocks a whole parent before anything is rendered: its ServiceAccount, its spec and its dependencies."""

from copyhold.apis.intent import Family, Intent
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.plan.checks import check_parent, check_templates
from copyhold.manager.reconcile.run import Run
from copyhold.policy.account import Accounts, account, impersonation_denial


async def check_preconditions(run: Run, *, is_full: bool) -> Intent | Problem:
    """The intent, or the problem that blocks the parent. Raises Unavailable if the check of impersonation gets no answer."""
    denial = await _impersonation_problem(run) if is_full else None
    try:
        return await _checked_intent(run, denial)
    except Problem as problem:
        return problem


async def _impersonation_problem(run: Run) -> Problem | None:
    """The problem of a parent whose ServiceAccount the controller may not impersonate. Raises Unavailable."""
    ctx = run.ctx
    if ctx.impersonation is None:
        return None
    parent = run.state.parent
    accounts = ctx.scheduler.plan_context(parent).accounts
    try:
        identity = account(parent.intent(), parent.namespace, accounts)
    except Problem:  # `_checked_intent` reports it
        return None

    is_failing = run.state.ready[0] == "False"
    fresh = bool(run.request) or is_failing  # then a cached answer is not enough
    if not accounts.refuses(identity) and await ctx.impersonation.is_allowed(identity, ctx.clock.monotonic(), fresh=fresh):
        return None

    choices = accounts if parent.kind.family is Family.NATIVE else Accounts()  # an instance cannot name a ServiceAccount
    message = impersonation_denial(identity, parent.namespace, choices, "spec.serviceAccount")
    return Blocked(Reason.IMPERSONATION_FAILED, message)


async def _checked_intent(run: Run, denial: Problem | None) -> Intent:
    """The intent of the parent. Raises the first problem: a mistake in the spec, then the `denial`, then a dependency."""
    state = run.state
    parent = state.parent
    plan_ctx = run.ctx.scheduler.plan_context(parent)
    intent = parent.intent()
    if state.validated_generation != parent.generation:  # once for each generation, even if a later check fails
        await check_templates(plan_ctx, parent, intent)
        state.validated_generation = state.parent.generation
    if denial is not None:
        raise denial

    check_parent(plan_ctx, parent, intent, run.ctx.scheduler.dependencies)
    await run.hooks.adopt(run.ctx, state)
    return intent
