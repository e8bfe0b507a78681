"""Decides whether a reconcile answers a user's request to reconcile. It then covers the whole parent.

A user requests a reconcile by setting an annotation to a new *token*, and waits until the status repeats that token.
"""

from typing import NamedTuple

import structlog

from copyhold.apis.problems import Problem
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.backoff import retry_delay
from copyhold.policy.agenda.requests import handled_token, requested_token

log = structlog.get_logger("copyhold")


class Request(NamedTuple):
    """`token` is empty if this reconcile answers no request. `retry` has the next attempt for a postponed one."""

    token: str
    retry: Result


async def accept_request(ctx: ReconcileContext, state: ParentState) -> Request:
    """The request that this reconcile can answer. It is postponed if the cached Tenants and namespaces cannot be confirmed.

    A full reconcile reads its sources from the API server, so only that cache can be older than the request.
    """
    token = requested_token(state.parent)
    answered = state.request.completed or handled_token(state.parent)
    if not token or token == answered:
        return Request("", Result())

    await_tenancy = ctx.scheduler.plan_context(state.parent).await_tenancy
    try:
        if await_tenancy is not None and not state.parent.deleting:
            await await_tenancy()
    except Problem as problem:  # the reconcile still runs, because it may have to revoke access
        log.warning("request postponed", parent=str(state.parent), reason=str(problem.reason), message=str(problem))
        retry = Result()
        retry.requeue_after(NO_UNIT, retry_delay(problem, state.request.failures))
        state.request.failures += 1
        return Request("", retry)

    state.request.failures = 0
    return Request(token, Result())
