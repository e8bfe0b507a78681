"""Drops the copies of copies that another parent supplies directly, or has just pruned.

Suppose that one parent copies a Secret from namespace A to B and C, and this parent copies the Secret in B to C. Its copy is a
*detour*: C already gets the same original. Two detours would feed each other, so this parent leaves the target to the other.
"""

from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.feedback import detour_finding, is_detour


async def without_detours(items: list[Item], inputs: Inputs) -> list[Item]:
    """Return the items without the detours, and without the new copies whose source is a copy that has just been deleted."""
    if not any(group.copies for group in inputs.intent.groups):
        return items

    deleted = await _deleted_sources(items, inputs)
    kept = []
    for item in items:
        if item.desired is not None and is_detour(item, inputs.parent.manager):
            inputs.findings.setdefault(item.desired.unit, []).append(detour_finding(item.desired.sources[0], item.key))
            if item.record is not None:  # the other parent has just won the race to create it
                kept.append(replace(item, desired=None))
        elif _source_of_new_copy(item) not in deleted:
            kept.append(item)
    return kept


def _source_of_new_copy(item: Item) -> Key | None:
    """The source of a target that would be created as the copy of a copy, and None for any other target."""
    is_new = item.live is None and item.record is None
    return item.desired.lineage.via if item.desired and is_new else None


async def _deleted_sources(items: list[Item], inputs: Inputs) -> set[Key]:
    """Read the sources of the new copies of copies again, and return those that no longer exist.

    A source is listed before its target is looked up. In between, another parent may have pruned both.
    """

    async def is_deleted(key: Key, resource: Resource) -> bool:
        try:
            return await inputs.reader.get(resource, key.namespace, key.name, metadata=True) is None
        except Blocked:  # the controller may not read this kind, so the list counts
            return False

    sources = {}
    for item in items:
        source = _source_of_new_copy(item)
        if item.desired and source:
            sources[source] = resource_of(item.desired)
    answers = await gathered(is_deleted(key, resource) for key, resource in sources.items())
    return {key for key, answer in zip(sources, answers, strict=True) if answer}
