"""The points at which a kind of parent reads or writes its targets in its own way. `PlanHooks` has the rules without requests."""

from datetime import datetime
from functools import cache
from pkgutil import resolve_name

from copyhold.apis.copyhold.common import SHARING_GROUP
from copyhold.apis.kind import Parent
from copyhold.apis.meta import SUCCEEDS
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.actions.outcome import ExecuteOptions, Outcome
from copyhold.manager.reconcile.actions.removing import release
from copyhold.manager.reconcile.planning.live import LiveReader
from copyhold.manager.reconcile.planning.plan_context import PlanContext
from copyhold.manager.reconcile.planning.succession import with_transfer
from copyhold.policy.plan.decision import Decision, Item, Owner
from copyhold.policy.ssa.predecessor import Predecessor

_HAND_OVER = "copyhold.manager.hand_over:HandOverTargets"


class TargetHooks:
    """The steps of TenantResource and GlobalTenantResource. Another kind names its subclass in `Traits.target_hooks`."""

    async def read_predecessor(self, reader: ClusterReader, parent: Parent) -> Predecessor | None:
        """The object of another controller whose targets the parent takes over."""
        return None

    async def with_succession(self, plan_ctx: PlanContext, parent: Parent, item: Item, now: datetime) -> Item:
        """The item, with any handover to or from another parent of its object."""
        return await with_transfer(plan_ctx, parent, item)

    async def with_restored(self, live_reader: LiveReader, parent: Parent, items: list[Item], now: datetime) -> list[Item]:
        """The desired items, with `Item.restored` for a kind whose targets have no origin annotation."""
        return items

    async def release(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
        """The action for the verb Release."""
        return await release(options, owner, decision)

    async def after_stale(self, options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision | None:
        """The decision to execute at once for a target that has changed since planning. With None, it is planned again."""
        return None


def target_hooks_of(parent: Parent | Owner) -> TargetHooks:
    """The hooks of a parent. They are loaded at their first use, so the controller and every command get the same ones."""
    succeeds_replication = (
        isinstance(parent, Parent) and parent.kind.sharing_group == SHARING_GROUP and SUCCEEDS in parent.annotations
    )
    return _load(_HAND_OVER if succeeds_replication else parent.traits.target_hooks)


@cache
def _load(name: str) -> TargetHooks:
    hooks: TargetHooks = resolve_name(name)()
    return hooks
