"""Keeps the items of `forEach` independent of each other: their failures, their targets and their namespaces."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.advice import advised
from copyhold.apis.intent import Group, Intent, Policy
from copyhold.apis.meta import Key
from copyhold.apis.parts import ItemSet, digest_of_item, is_several, is_single, item_key, listed_digests, several
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.kube.contents import Stake, grants_access, has_data, stake_of
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.kept_by_failures import has_one_unit, is_kept_by_item
from copyhold.policy.render.producers.recorded import names_its_item
from copyhold.policy.ssa.payload import Desired, digest_of
from copyhold.policy.tenancy import Tenancy, Unit, is_reserved

_NO_ITEM = ""
"""The item of a rendering of a group without `forEach`."""


def has_failed_item(record: Record, intent: Intent, failed: FailedItems) -> bool:
    """Whether a rendered target also belongs to a failed item.

    If the record cannot tell, only data is assumed to belong to it, because a True blocks the other items.
    """
    if record.key in failed.targets:
        return True
    if not failed.units_of(None) or not (has_data(record) or failed.units_of_recorded(record.item)):
        return False
    return is_kept_by_item(record, intent, failed, {record.unit} if has_one_unit(record, intent) else None)


def may_belong_to(item: str, record: Record, intent: Intent) -> bool:
    """Whether an item that renders a target may have it. A record from before an edit does not name its present item."""
    return has_rendered(item, record) or not (is_several(record.item) or names_its_item(record, intent))


def has_rendered(item: str, record: Record | None) -> bool:
    """Whether a record names an item. That of very many items lists none, and stands for all."""
    if record is None or not is_several(record.item):
        return record is not None and record.item == item
    listed = listed_digests(record.item)
    return not listed or digest_of_item(item) in listed


def _changes_access(record: Record, target: Desired) -> bool:
    """Whether a role, a binding or a Secret changes. A failed item must not keep access that it has never granted."""
    return stake_of(record) is Stake.ACCESS and target.digest != record.payload


def without_rivals(
    targets: Iterable[Desired], records: Mapping[Key, Record], intent: Intent, failed: FailedItems
) -> tuple[list[Desired], list[tuple[Desired, Invalid]]]:
    """The accepted renderings, and the refused ones. Items share a target only if they render it identically.

    Otherwise the item that has the target keeps it, so that no team can change or freeze the target of another.
    """
    by_key: dict[Key, dict[str, list[Desired]]] = {}
    for target in targets:
        by_key.setdefault(target.key, {}).setdefault(target.item, []).append(target)

    accepted: list[Desired] = []
    refused: list[tuple[Desired, Invalid]] = []
    for key, by_item in by_key.items():
        record = records.get(key)
        belongs_to_failed_item = bool(
            record and record.item and record.item not in by_item and has_failed_item(record, intent, failed)
        )
        candidates = {item: found for item, found in by_item.items() if not _takes_data(found[0], record)}
        winners = _winners(candidates, record, belongs_to_failed_item=belongs_to_failed_item)
        if record and winners and _changes_access(record, by_item[min(winners)][0]):
            belongs_to_failed_item = False
        stays_shared = record is not None and is_several(record.item) and len(by_item) > 1
        is_shared = len(winners) > 1 or belongs_to_failed_item or stays_shared
        sharers = [*winners, record.item] if record and belongs_to_failed_item else list(winners)
        if grants_access(key) and not all(by_item[item][0].item_digest for item in winners):
            sharers.append(_NO_ITEM)  # the changes of an item from outside the unit follow the waves, like those of the spec
        common = shared_by(by_item[min(winners)][0], sharers) if winners and is_shared else ""
        for item, renderings in by_item.items():
            if item in winners:
                accepted += [replace(rendering, item=common) for rendering in renderings] if common else renderings
            else:
                rivals = (by_item[other][0] for other in winners or by_item if other != item)
                refused += [(rendering, _refusal(rendering, next(rivals, record))) for rendering in renderings]
    return accepted, refused


def shared_by(target: Desired, items: Collection[str]) -> str:
    """`Record.item` for a target of these items. Their own data must stay with their namespace after they are deleted."""
    return several(items, with_namespace=_has_own_data(target))


class _Content(NamedTuple):
    """What an item renders for one target."""

    payload: str
    policy: Policy

    @classmethod
    def of(cls, renderings: Sequence[Desired]) -> _Content:
        digests = sorted({rendering.digest for rendering in renderings})
        return cls(digests[0] if len(digests) == 1 else digest_of(digests), renderings[0].policy)


def _winners(by_item: Mapping[str, Sequence[Desired]], record: Record | None, *, belongs_to_failed_item: bool) -> dict[str, None]:
    """The items whose rendering is applied. A group without `forEach` wins, and then the items that have the target already."""
    contents = {item: _Content.of(renderings) for item, renderings in by_item.items()}
    is_kept = belongs_to_failed_item and record is not None and is_single(record.item)
    if _NO_ITEM in contents:
        chosen = contents[_NO_ITEM]
    elif record is not None and record.item in contents:
        chosen = contents[record.item]
    elif _mixes_data(by_item):
        return {}
    else:
        owners = [item for item in contents if has_rendered(item, record)]
        wanted = [contents[item] for item in sorted(owners or contents)]
        unchanged = [content for content in wanted if record is not None and content.payload == record.payload]
        agree = len(set(wanted)) == 1 and not is_kept
        was_shared = record is not None and is_several(record.item) and not has_data(record)  # its old content may grant access
        possible = unchanged or (wanted if agree or was_shared else [])
        if not possible:
            return {}
        chosen = next((content for content in possible if record and content.policy.kept == record.policy), possible[0])
    return dict.fromkeys(item for item, content in contents.items() if content == chosen)


def _has_own_data(rendering: Desired) -> bool:
    """Whether each such object has its own data, even if the manifests are equal."""
    return rendering.generated or rendering.ref.kind in ("PersistentVolume", "PersistentVolumeClaim", "StatefulSet")


def _takes_data(rendering: Desired, record: Record | None) -> bool:
    """Whether an item would get the data of an item of another namespace."""
    if record is None or not (record.uid and record.item and rendering.item):
        return False
    if is_several(record.item) and not item_key(record.item).namespace:
        is_of_another_unit = record.unit not in ("", SHARED) and rendering.unit not in ("", record.unit)
        return _has_own_data(rendering) and is_of_another_unit
    if item_key(record.item).namespace == item_key(rendering.item).namespace:
        return False
    return _has_own_data(rendering) or (has_data(record) and rendering.digest != record.payload)


def data_left_behind(targets: Sequence[Desired], records: Mapping[Key, Record]) -> list[Record]:
    """The records of the data whose item has left, and that none of the items that render it now may inherit."""
    refused = {target.key for target in targets if _takes_data(target, records.get(target.key))}
    kept = {target.key for target in targets if target.key in refused and not _takes_data(target, records[target.key])}
    return [records[key] for key in refused - kept]


def _mixes_data(by_item: Mapping[str, Sequence[Desired]]) -> bool:
    return len({item_key(item).namespace for item, found in by_item.items() if _has_own_data(found[0])}) > 1


def _refusal(rendering: Desired, rival: Desired | Record | None) -> Invalid:
    other = rival.item if rival is not None and is_single(rival.item) else "another item or group"
    remedy = "put the item's name and namespace into the target's name"
    if isinstance(rival, Record) and has_data(rival):
        remedy += "; if that other item is deleted, the present target is then deleted with its data"
        remedy += "; to keep the name, delete that item, and deselect this one until the target is pruned"
    return Invalid(
        Reason.DUPLICATE_TARGET, advised(f"{rendering.sources[0]}: {rendering.ref} is also a target of {other}", remedy)
    )


def check_namespace(
    target: Desired, group: Group, unit: Unit, tenancy: Tenancy, reserved: frozenset[str], *, confined: bool
) -> None:
    """Raise a Problem unless an item may have a target in its namespace. A TenantResource is `confined` to its Tenant."""
    namespace = target.ref.namespace
    if namespace in ("", unit.namespace):
        return
    what = f"{target.sources[0]}: {target.ref}"
    if confined and (tenancy.owner.get(namespace) != unit.tenant or is_reserved(namespace, reserved)):
        remedy = "set metadata.namespace to one of its namespaces, or ask an administrator to use a GlobalTenantResource"
        raise Blocked(Reason.FOREIGN_NAMESPACE, advised(f"{what}: a TenantResource stays inside Tenant {unit.tenant}", remedy))
    if (
        tenancy.reserves(namespace, reserved)
        and namespace != item_key(target.item).namespace
        and not _names_literally(group, namespace)
    ):
        remedy = "correct the item, or write that name in metadata.namespace"
        raise Invalid(
            Reason.FOREIGN_NAMESPACE, advised(f"{what}: an item cannot choose the reserved namespace {namespace}", remedy)
        )


def _names_literally(group: Group, namespace: str) -> bool:
    """Whether the text of a group has this namespace as a fixed value, so that no item has chosen it."""
    pattern = rf"""\bnamespace["']?: *["']?{re.escape(namespace)}(?![\w{{-])"""
    return re.search(pattern, f"{group.targets} {group.template}") is not None


def may_replace(new: Record | Desired, withdrawn: Record) -> bool:
    """Whether a target of the same unit may be the replacement of a withdrawn one. That of another item is not."""
    if new.item == withdrawn.item or ItemSet([new.item]).may_overlap(withdrawn.item):
        return True
    if withdrawn.change is not None and withdrawn.change.follows:  # the spec is unchanged
        return False
    return is_several(new.item) or item_key(new.item)[:2] != item_key(withdrawn.item)[:2]
