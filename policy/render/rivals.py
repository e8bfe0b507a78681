"""Decides which item of `forEach` gets a target that several items render.

For example, the items of two teams both render the ConfigMap `settings`. They share it only if they render it identically.
Otherwise they are *rivals*: the item that has the target keeps it, so that no team can change or freeze the target of another.
An object with its own data, such as a PersistentVolumeClaim, does not pass to an item of another namespace.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.advice import advised
from copyhold.apis.intent import Intent, Policy
from copyhold.apis.meta import Key
from copyhold.apis.parts import is_several, is_single, item_key, several
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.kube.contents import Stake, grants_access, has_data, stake_of
from copyhold.policy.render.items import has_failed_item, has_rendered
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.ssa.payload import Desired, digest_of

_NO_ITEM = ""
"""The item of a rendering of a group without `forEach`."""


def _changes_access(record: Record, target: Desired) -> bool:
    """Whether a role, a binding or a Secret changes. A failed item must not keep access that it has never granted."""
    return stake_of(record) is Stake.ACCESS and target.digest != record.payload


def without_rivals(
    targets: Iterable[Desired], records: Mapping[Key, Record], intent: Intent, failed: FailedItems
) -> tuple[list[Desired], list[tuple[Desired, Invalid]]]:
    """The accepted renderings, and the refused ones with their problems."""
    by_key: dict[Key, dict[str, list[Desired]]] = {}
    for target in targets:
        by_key.setdefault(target.key, {}).setdefault(target.item, []).append(target)

    accepted: list[Desired] = []
    refused: list[tuple[Desired, Invalid]] = []
    for key, by_item in by_key.items():
        # 1. Choose the items whose rendering is applied.
        record = records.get(key)
        belongs_to_failed_item = _belongs_to_failed_item(record, by_item, intent, failed)
        candidates = {item: found for item, found in by_item.items() if not _takes_data(found[0], record)}
        winners = _winners(candidates, record, belongs_to_failed_item=belongs_to_failed_item)

        # 2. A target that they share gets one name for all of them.
        shared_name = _shared_name(by_item, winners, record, belongs_to_failed_item=belongs_to_failed_item) if winners else ""

        # 3. Accept their renderings, and refuse the others.
        for item, renderings in by_item.items():
            if item not in winners:
                rivals = (by_item[other][0] for other in winners or by_item if other != item)
                refused += [(rendering, _refusal(rendering, next(rivals, record))) for rendering in renderings]
            elif shared_name:
                accepted += [replace(rendering, item=shared_name) for rendering in renderings]
            else:
                accepted += renderings
    return accepted, refused


def _belongs_to_failed_item(record: Record | None, rendering_items: Collection[str], intent: Intent, failed: FailedItems) -> bool:
    """Whether the target's recorded item does not render it now, and a failure of that item may be the reason."""
    if record is None or not record.item or record.item in rendering_items:
        return False
    return has_failed_item(record, intent, failed)


def _shared_name(
    by_item: Mapping[str, Sequence[Desired]], winners: Collection[str], record: Record | None, *, belongs_to_failed_item: bool
) -> str:
    """`Record.item` for a target that several items share, or "" if its only winner has it alone."""
    rendering = by_item[min(winners)][0]
    sharers = list(winners)
    if record and belongs_to_failed_item and not _changes_access(record, rendering):
        sharers.append(record.item)

    stays_shared = record is not None and is_several(record.item) and len(by_item) > 1
    if len(sharers) == 1 and not stays_shared:
        return ""

    if grants_access(rendering.key) and not all(by_item[item][0].item_digest for item in winners):
        sharers.append(_NO_ITEM)  # the changes of an item from outside the unit follow the waves, like those of the spec
    return shared_by(rendering, sharers)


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
    """The items whose rendering is applied, as an ordered set. They all render the same content.

    A group without `forEach` chooses that content, and otherwise the item that has the target already.
    """
    contents = {item: _Content.of(renderings) for item, renderings in by_item.items()}
    chosen: _Content | None
    if _NO_ITEM in contents:
        chosen = contents[_NO_ITEM]
    elif record is not None and record.item in contents:
        chosen = contents[record.item]
    elif _mixes_data(by_item):
        chosen = None
    else:
        chosen = _choose_content(contents, record, belongs_to_failed_item=belongs_to_failed_item)
    return dict.fromkeys(item for item, content in contents.items() if content == chosen)


def _choose_content(contents: Mapping[str, _Content], record: Record | None, *, belongs_to_failed_item: bool) -> _Content | None:
    """The content to apply if neither the spec nor a single recorded item decides it. None if no item may have the target.

    The applied content stays if an item still renders it. Otherwise the items must agree, and no failed item may have the target
    alone. A shared target without data changes even without agreement, to the content of one of its items.
    """
    # The items that already share the target come before new ones.
    owners = [item for item in contents if has_rendered(item, record)]
    wanted = [contents[item] for item in sorted(owners or contents)]

    # The applied content stays while one of them renders it. Another content needs their agreement.
    possible = [content for content in wanted if record is not None and content.payload == record.payload]
    if not possible:
        is_kept_for_failed_item = belongs_to_failed_item and record is not None and is_single(record.item)
        agree = len(set(wanted)) == 1 and not is_kept_for_failed_item
        was_shared = record is not None and is_several(record.item) and not has_data(record)  # its old content may grant access
        possible = wanted if agree or was_shared else []
    if not possible:
        return None

    with_recorded_policy = (content for content in possible if record and content.policy.kept == record.policy)
    return next(with_recorded_policy, possible[0])


def _has_own_data(rendering: Desired) -> bool:
    """Whether each such object has its own data, even if the manifests are equal."""
    return rendering.generated or rendering.ref.kind in ("PersistentVolume", "PersistentVolumeClaim", "StatefulSet")


def _takes_data(rendering: Desired, record: Record | None) -> bool:
    """Whether this rendering would give its item an existing object with the data of an item of another namespace."""
    if record is None or not record.uid:  # there is no object yet
        return False
    if not record.item or not rendering.item:
        return False
    if is_several(record.item) and not item_key(record.item).namespace:  # the record names no namespace, so compare the units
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
    """Whether items of different namespaces would share an object that has its own data."""
    return len({item_key(item).namespace for item, found in by_item.items() if _has_own_data(found[0])}) > 1


def _refusal(rendering: Desired, rival: Desired | Record | None) -> Invalid:
    """The problem of a rendering that has lost its target to the rendering or the record of another item."""
    other = rival.item if rival is not None and is_single(rival.item) else "another item or group"
    remedy = "put the item's name and namespace into the target's name"
    if isinstance(rival, Record) and has_data(rival):
        remedy += "; if that other item is deleted, the present target is then deleted with its data"
        remedy += "; to keep the name, delete that item, and deselect this one until the target is pruned"
    return Invalid(
        Reason.DUPLICATE_TARGET, advised(f"{rendering.sources[0]}: {rendering.ref} is also a target of {other}", remedy)
    )
