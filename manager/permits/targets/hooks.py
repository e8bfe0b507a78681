"""The reads and the writes of targets that differ for a permit."""

from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.manager.permits.targets.releasing import insisting, release
from copyhold.manager.permits.targets.succession import with_succession
from copyhold.manager.reconcile.plan.hooks import ReadHooks
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.write.hooks import WriteHooks
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.policy.plan.decision import Decision, Item, Owner


class PermitReads(ReadHooks):
    """A permit passes its targets only to its successors."""

    async def with_succession(self, plan_ctx: PlanContext, parent: Parent, item: Item, now: datetime) -> Item:
        """Find the permit's predecessor, rival or successor."""
        return await with_succession(plan_ctx, parent, item, now)


class PermitWrites(WriteHooks):
    """A permit undoes its changes at its end."""

    async def release(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
        """Restore the earlier values first."""
        return await release(options, owner, decision)

    async def after_stale(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision | None:
        """Repeat a removal without its resourceVersion."""
        return await insisting(options, owner, decision)
