"""The reads of targets that differ for a Template instance."""

from dataclasses import replace
from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.plan.hooks import ReadHooks
from copyhold.manager.reconcile.read.live import LiveReader
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.policy.plan.decision import Item
from copyhold.policy.stakater.restored_instances import earlier_instance, may_be_restored


class InstanceReads(ReadHooks):
    """An instance recognises its restored targets by their labels."""

    async def with_restored(self, live_reader: LiveReader, parent: Parent, items: list[Item], now: datetime) -> list[Item]:
        """Read the objects to which the inventory shows no apply."""
        candidates = (item for item in items if may_be_restored(item, parent))
        found = await gathered(_with_earlier_instance(live_reader, parent, item, now) for item in candidates)
        by_key = {item.key: item for item in found}
        return [by_key.get(item.key, item) for item in items]


async def _with_earlier_instance(live_reader: LiveReader, parent: Parent, item: Item, now: datetime) -> Item:
    """Add the instance that had applied the item before a restore. That needs more metadata than `Live` has."""
    assert item.desired is not None  # noqa: S101 - only desired targets are taken over
    try:
        found = await read_metadata(live_reader.reader, resource_of(item.desired), item.key, live_reader.actor)
    except Problem as problem:
        return replace(item, condition=await live_reader.explain(problem))
    return replace(item, restored=earlier_instance(found, item.record, parent, live_reader.exists, now) if found else None)
