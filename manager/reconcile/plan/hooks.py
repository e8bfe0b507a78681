"""The points at which a kind of parent reads more before its decisions. `PlanHooks` has the rules without requests."""

from datetime import datetime

from copyhold.apis.copyhold.common import SHARING_GROUP
from copyhold.apis.kind import Parent
from copyhold.apis.meta import SUCCEEDS
from copyhold.apis.traits import Variant, wired
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.plan.succession import with_transfer
from copyhold.manager.reconcile.read.live import LiveReader
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.policy.plan.decision import Item
from copyhold.policy.ssa.predecessor import Predecessor


class ReadHooks:
    """The reads of TenantResource and GlobalTenantResource. `copyhold/_wiring.py` names the subclass of another kind."""

    async def read_predecessor(self, reader: ClusterReader, parent: Parent) -> Predecessor | None:
        """The object of another controller whose targets the parent takes over."""
        return None

    async def with_succession(self, plan_ctx: PlanContext, parent: Parent, item: Item, now: datetime) -> Item:
        """The item, with any handover to or from another parent of its object."""
        return await with_transfer(plan_ctx, parent, item)

    async def with_restored(self, live_reader: LiveReader, parent: Parent, items: list[Item], now: datetime) -> list[Item]:
        """Mark the desired items whose objects a backup has restored. Only a kind without origin annotations needs this."""
        return items


def read_hooks_of(parent: Parent) -> ReadHooks:
    """The hooks for a parent's kind.

    A TenantResource or GlobalTenantResource whose annotation names a predecessor, such as one of Capsule, has its own hooks.
    """
    names_predecessor = parent.kind.sharing_group == SHARING_GROUP and SUCCEEDS in parent.annotations
    variant = Variant.SUCCESSOR if names_predecessor else parent.traits.variant
    hooks: ReadHooks = wired("read_hooks", variant)
    return hooks
