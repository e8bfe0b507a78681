"""Drops the copies of copies that another parent supplies directly, or has just pruned."""

from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.read.live import resource_of
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.feedback import detour_finding, is_detour


async def without_detours(items: list[Item], inputs: Inputs) -> list[Item]:
    """The other items. A detour has a record if the other parent has just won the race to create it."""
    if not any(group.copies for group in inputs.intent.groups):
        return items

    deleted = await _deleted_sources(items, inputs)
    kept = []
    for item in items:
        if item.desired is not None and is_detour(item, inputs.parent.manager):
            inputs.findings.setdefault(item.desired.unit, []).append(detour_finding(item.desired.sources[0], item.key))
            kept += [] if item.record is None else [replace(item, desired=None)]
        elif _source_of_new(item) not in deleted:
            kept.append(item)
    return kept


def _source_of_new(item: Item) -> Key | None:
    return item.desired.lineage.via if item.desired and item.live is None and item.record is None else None


async def _deleted_sources(items: list[Item], inputs: Inputs) -> set[Key]:
    """A source is listed before its target is looked up. In between, another parent may have pruned both."""

    async def is_deleted(key: Key, resource: Resource) -> bool:
        try:
            return await inputs.reader.get(resource, key.namespace, key.name, metadata=True) is None
        except Blocked:  # the controller may not read this kind, so the list counts
            return False

    sources = {key: resource_of(item.desired) for item in items if item.desired and (key := _source_of_new(item))}
    answers = await gathered(is_deleted(*source) for source in sources.items())
    return {key for key, answer in zip(sources, answers, strict=True) if answer}
