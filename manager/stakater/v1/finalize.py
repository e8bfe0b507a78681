"""Taking down an instance of version 1, or of the legacy group: garbage collection has what it controls, the rest is let go."""

from collections.abc import Awaitable, Callable
from dataclasses import replace

from apis.meta import Key
from manager.reconcile.apply import Round, carry_out
from manager.reconcile.context import Desk, Next
from manager.reconcile.plan_context import Request
from manager.reconcile.planner import propose_nothing
from manager.reconcile.state import Tenure
from policy.plan.order import Plan
from policy.stakater.v1deletion import leave


async def take_down(desk: Desk, tenure: Tenure, following: Next, write: Callable[[], Awaitable[None]]) -> None:
    """Let go of everything, from memory alone; what `tenure.records` has left afterwards is tried again."""
    collected: set[Key] = set()

    async def nothing(stale: frozenset[Key] | None) -> Plan:
        request = Request(desk.now(), fresh=stale or frozenset(tenure.records), only=stale)
        plan = (await propose_nothing(desk.around(tenure.parent), tenure.parent, tenure.records, request)).plan
        decided = [(decision.key, leave(decision, tenure.parent)) for decision in plan.decisions]
        collected.update(key for key, decision in decided if decision is None)
        return replace(plan, decisions=tuple(decision for _, decision in decided if decision is not None))

    tenure.wanted.clear()
    await carry_out(desk, tenure, await nothing(None), following, Round(write, nothing))
    for key in collected:
        tenure.records.pop(key, None)
