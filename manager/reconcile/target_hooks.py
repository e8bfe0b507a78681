"""The points at which a kind of parent reads or writes its targets in its own way. `PlanHooks` has the rules without requests."""

from datetime import datetime
from functools import cache
from pkgutil import resolve_name

from apis.kind import Parent
from manager.reconcile.planning.live import LiveReader
from policy.plan.decision import Item, Owner


class TargetHooks:
    """The steps of TenantResource and GlobalTenantResource. Another kind names its subclass in `Traits.target_hooks`."""

    async def with_restored(self, live_reader: LiveReader, parent: Parent, items: list[Item], now: datetime) -> list[Item]:
        """The desired items, with `Item.restored` for a kind whose targets have no origin annotation."""
        return items


def target_hooks_of(parent: Parent | Owner) -> TargetHooks:
    """The hooks of a parent. They are loaded at their first use, so the controller and every command get the same ones."""
    return _load(parent.traits.target_hooks)


@cache
def _load(name: str) -> TargetHooks:
    hooks: TargetHooks = resolve_name(name)()
    return hooks
