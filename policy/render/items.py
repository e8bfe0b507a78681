"""Tells whether a recorded target belongs to an item of `forEach`.

`Record.item` is the name of one item, or "" without `forEach`. For a target that several items share, it has a digest of each
(`apis/parts.py`). After an edit of `forEach`, it may name an item that the spec no longer reads.
"""

from copyhold.apis.intent import Intent
from copyhold.apis.parts import ItemSet, digest_of_item, is_several, item_key, listed_digests
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import has_data
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.kept_by_failures import has_one_unit, is_kept_by_item
from copyhold.policy.render.producers.recorded import names_its_item
from copyhold.policy.ssa.payload import Desired


def has_failed_item(record: Record, intent: Intent, failed: FailedItems) -> bool:
    """Whether a rendered target also belongs to a failed item.

    If the record cannot name its items, the answer is True only for data, because it keeps the target from the other items.
    """
    if record.key in failed.targets:
        return True
    if not failed.units_of(None):  # no item has failed
        return False
    if not has_data(record) and not failed.units_of_recorded(record.item):
        return False
    units = {record.unit} if has_one_unit(record, intent) else None  # None stands for all
    return is_kept_by_item(record, intent, failed, units)


def may_belong_to(item: str, record: Record, intent: Intent) -> bool:
    """Whether a recorded target may belong to this item, which renders it now.

    It may if the record names the item. It also may if the record is from before an edit of `forEach`, and names no item that the
    present spec reads.
    """
    return has_rendered(item, record) or not (is_several(record.item) or names_its_item(record, intent))


def has_rendered(item: str, record: Record | None) -> bool:
    """Whether a record names this item as a producer. If it has too many items to list them, every item counts as named."""
    if record is None:
        return False
    if not is_several(record.item):
        return record.item == item
    listed = listed_digests(record.item)
    return not listed or digest_of_item(item) in listed


def may_replace(new: Record | Desired, withdrawn: Record) -> bool:
    """Whether a new target of the same unit may be the replacement of a withdrawn one. Usually both must have the same item."""
    if new.item == withdrawn.item or ItemSet([new.item]).may_overlap(withdrawn.item):
        return True
    if withdrawn.change is not None and withdrawn.change.follows:  # the spec is unchanged
        return False
    # After an edit of the spec, it may replace the target of other items if it is shared, or its item is of another kind.
    return is_several(new.item) or item_key(new.item)[:2] != item_key(withdrawn.item)[:2]
