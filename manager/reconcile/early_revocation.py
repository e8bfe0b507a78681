"""Ends withdrawn access without waiting for a reconcile that is slow, or that is still queued.

For example, a user is removed from a RoleBinding in the spec, while the writes of other targets hang in a webhook.
A task beside the reconcile then plans the bindings, and removes that user.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace

from copyhold.apis.problems import Problem
from copyhold.manager.common.logs import logger
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.interruption import Interruption, never
from copyhold.manager.reconcile.prune.forecast import forecast_bindings
from copyhold.manager.reconcile.prune.step import record_choices
from copyhold.manager.reconcile.prune.unfinished_bindings import has_bindings
from copyhold.manager.reconcile.prune.withdrawn_access import end_withdrawn_access, forecast_access
from copyhold.manager.reconcile.state.packed import unpacked
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.step import unsaved
from copyhold.manager.transport.client import REVOKING
from copyhold.policy.plan.decision import Verb

SLOW = 20.0
"""Seconds after which withdrawn access no longer waits for a running or a queued reconcile."""


async def revoke_early(ctx: ReconcileContext, state: ParentState) -> Result:
    """End the withdrawn access of a parent whose reconcile is queued or slow. That reconcile saves the records."""
    parent = state.parent
    if parent.kind.finalizer not in parent.finalizers or parent.is_paused:
        return Result()

    stopped = never if parent.deleting else Interruption(ctx.scheduler, state).is_due
    await record_choices(ctx, state)
    ctx = ctx.without_delay()
    ended = await end_withdrawn_access(ctx, state, await forecast_access(ctx, state), unsaved, stopped)
    return ended.result


async def _revoke_for_next_spec(ctx: ReconcileContext, state: ParentState, interruption: Interruption) -> bool:
    """If a newer spec interrupts the steps, end its withdrawn access, and return True.

    The writes that have started may still take minutes, so the next reconcile would come too late.
    """
    latest = ctx.scheduler.latest(state.parent)
    if latest is None or latest.generation <= state.parent.generation:
        return False

    next_state = replace(state, parent=unpacked(latest))  # the two share their records
    forecast = await forecast_bindings(ctx, next_state)
    if forecast.removals or any(decision.verb == Verb.APPLY for decision in forecast.bindings):
        interruption.insist()
    if not interruption.is_due():  # the steps could still apply the previous subjects
        return False

    await revoke_early(ctx, next_state)
    return True


@asynccontextmanager
async def revoking_if_slow(ctx: ReconcileContext, state: ParentState, interruption: Interruption) -> AsyncIterator[Result]:
    """While the block runs, end withdrawn access every `SLOW` seconds. The yielded result collects the requeues.

    The requests of a reconcile may hang in a webhook, or wait for a connection.
    """
    result = Result()
    if not has_bindings(state) or not state.parent.traits.in_controller:
        yield result
        return

    revoking = asyncio.Lock()  # held while a revocation runs

    async def repeat() -> None:
        REVOKING.set(True)  # use the connections for revocations, because the hanging writes may have all others
        while True:
            await asyncio.sleep(SLOW)
            try:
                async with revoking:
                    if not await _revoke_for_next_spec(ctx, state, interruption):
                        result.merge(await revoke_early(ctx, state))
            except Problem as problem:
                logger().warning("access not revoked", parent=str(state.parent), reason=str(problem.reason), message=str(problem))

    task = asyncio.create_task(repeat())
    try:
        yield result
        await revoking.acquire()  # let a running revocation end, so that no response is lost
        if task.done():
            task.result()  # raises the error of a bug
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
