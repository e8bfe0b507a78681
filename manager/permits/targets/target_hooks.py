"""The `TargetHooks` of a permit."""

from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.manager.permits.targets.releasing import insisting, release
from copyhold.manager.permits.targets.succession import with_succession
from copyhold.manager.reconcile.actions.outcome import ExecuteOptions, Outcome
from copyhold.manager.reconcile.planning.plan_context import PlanContext
from copyhold.manager.reconcile.target_hooks import TargetHooks
from copyhold.policy.plan.decision import Decision, Item, Owner


class PermitTargets(TargetHooks):
    """A permit passes its targets only to its successors, and undoes its changes at its end."""

    async def with_succession(self, plan_ctx: PlanContext, parent: Parent, item: Item, now: datetime) -> Item:
        """Find the permit's predecessor, rival or successor."""
        return await with_succession(plan_ctx, parent, item, now)

    async def release(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
        """Restore the earlier values first."""
        return await release(options, owner, decision)

    async def after_stale(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision | None:
        """Repeat a removal without its resourceVersion."""
        return await insisting(options, owner, decision)
