"""Decides whether a reconcile answers the parent's request to reconcile."""

import structlog

from copyhold.apis.problems import Problem
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.backoff import retry_delay
from copyhold.policy.agenda.requests import handled_token, requested_token

log = structlog.get_logger("copyhold")


async def accept_request(ctx: ReconcileContext, state: ParentState) -> Result:
    """Set `state.request.running` if this reconcile can answer. Otherwise, the result has the next attempt.

    A full reconcile reads its sources from the API server, so only the cached tenancy can be older than the request.
    """
    request = state.request
    request.running = ""
    token = requested_token(state.parent)
    result = Result()
    if token in ("", request.completed or handled_token(state.parent)):
        return result

    await_tenancy = ctx.scheduler.plan_context(state.parent).await_tenancy
    try:
        if await_tenancy is not None and not state.parent.deleting:
            await await_tenancy()
    except Problem as problem:  # the reconcile still runs, because it may have to revoke access
        log.warning("request postponed", parent=str(state.parent), reason=str(problem.reason), message=str(problem))
        result.requeue_after(NO_UNIT, retry_delay(problem, request.failures))
        request.failures += 1
    else:
        request.running = token
        request.failures = 0
    return result
