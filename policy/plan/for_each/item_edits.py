"""Tells the edits of an item from those of its parent, with the digests in the records."""

from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import replace

from copyhold.apis.parts import is_several, is_shared_with_spec
from copyhold.apis.record import SHARED, Record
from copyhold.policy.kube.contents import grants_access, has_data, is_access
from copyhold.policy.plan.changes import with_record
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.for_each.part_index import PartIndex
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import loses_people
from copyhold.policy.render.item_digests import ItemDigest, ItemDigests


def is_item_secret(record: Record) -> bool:
    """Whether a target is a Secret of an item, and its removal ends access without a loss of data."""
    return bool(record.item) and record.key.kind == "Secret" and is_access(record.key, generated=record.generated)


def by_part(digests: ItemDigests) -> dict[str, list[ItemDigest]]:
    """The digests of each part. Several groups may show its item."""
    found: dict[str, list[ItemDigest]] = {}
    for (part, _), digest in digests.items():
        found.setdefault(part, []).append(ItemDigest.parse(digest))
    return found


def is_outdated(record: Record, present: Iterable[ItemDigest]) -> bool:
    """Whether a record is from before an edit of its item."""
    return any(each.is_edit_of(ItemDigest.parse(record.item_digest)) for each in present)


def with_item_edits(
    plan: Plan,
    digests: ItemDigests,
    generation: int,
    failed: Iterable[str] = (),
    selections: Container[str] = (),
    is_immediate: Callable[[Record], bool] = lambda _record: False,
) -> Plan:
    """Set `skips_wave` for the targets of the items that have left, and for the access that an item may have withdrawn.

    The previous spec is not stored, so only the present one can end that access. `failed` has the parts that it cannot render.
    """
    items = _Items(digests, generation, PartIndex(failed), selections)
    access = [each for each in plan.decisions if grants_access(each.key) and each.source.item_digest]
    changed = {each.key for each in plan.decisions if items.have_changed(each)}
    withdrawing = [each for each in access if each.key in changed and _may_withdraw(each, plan)]
    early_parts = {part for each in withdrawing if _takes_other_targets_along(each) for part in items.parts(each.source)}
    changed_or_new = (each for each in access if each.key in changed or _is_new(each))
    early = {each.key for each in changed_or_new if early_parts and not early_parts.isdisjoint(items.parts(each.source))}
    early.update(each.key for each in withdrawing)

    def marked(decision: Decision) -> Decision:
        target = decision.source
        if decision.key in early:
            return replace(decision, skips_wave=True)
        if not isinstance(target, Record) or not target.item:
            return decision

        present = min(items.versions(target), default=None)
        has_changed = decision.key in changed
        is_immediate_secret = is_item_secret(target) and bool(target.item_digest) and is_immediate(target)
        if present is None:
            # The item is absent. Without a selection, a rollout may be the cause, but an Immediate Secret does not wait for one.
            is_ending_secret = is_immediate_secret and decision.item.known and not ItemDigest.parse(target.item_digest).selection
            return replace(decision, skips_wave=is_ending_secret or (has_changed and not has_data(target)))
        if has_changed and is_immediate_secret:
            return replace(decision, skips_wave=True)
        return with_record(decision, items.waiting(target, present))

    return plan.having(map(marked, plan.decisions))


class _Items:
    """Compares records with the items of one plan. The record of several items has the digest of one of them."""

    def __init__(self, digests: ItemDigests, generation: int, failed: PartIndex, selections: Container[str]) -> None:
        self._present = by_part(digests)
        self._index = PartIndex(self._present)
        self._failed = failed
        self._selections = selections
        self._dropped_in_generation = f"@{generation}"
        self.parts = self._index.possible

    def versions(self, record: Record) -> Iterator[ItemDigest]:
        """The present digests of a target's items."""
        kind = ItemDigest.parse(record.item_digest).kind
        return (each for part in self.parts(record) for each in self._present.get(part, ()) if kind in ("", each.kind))

    def have_changed(self, decision: Decision) -> bool:
        """Whether the recorded item was edited or deleted."""
        record = decision.item.record
        if record is None or not record.item_digest or not decision.item.known:
            return False
        if desired := decision.item.desired:
            return is_outdated(record, [ItemDigest.parse(desired.item_digest)])
        others_need_it = is_shared_with_spec(record.item) or (is_several(record.item) and self._failed.possible(record))
        if others_need_it or self._may_be_deselected(record):
            return False
        return all(is_outdated(record, [each]) for each in self.versions(record))

    def waiting(self, record: Record, present: ItemDigest) -> Record:
        """A removal that waits records that the present spec selects its item, so that a later plan can see a change of it."""
        before = ItemDigest.parse(record.item_digest)
        kept = before if before.form == present.form and not self._may_be_deselected(record) else present
        return replace(record, item_digest=str(kept._replace(rendering=self._dropped_in_generation, selection=present.selection)))

    def _may_be_deselected(self, record: Record) -> bool:
        before = ItemDigest.parse(record.item_digest)
        was_selected = before.rendering == self._dropped_in_generation or before.selection in self._selections
        return not was_selected and not self._index.has_all(record)


def _takes_other_targets_along(decision: Decision) -> bool:
    """Whether the other roles and bindings of its items skip their wave too.

    For a target of several units, they do so only if it is removed, because they may replace it.
    """
    return decision.source.unit != SHARED or decision.item.desired is None


def _is_new(decision: Decision) -> bool:
    record = decision.item.record
    return decision.item.desired is not None and (record is None or not record.uid)


def _may_withdraw(decision: Decision, plan: Plan) -> bool:
    record = decision.item.record
    desired = decision.item.desired
    if record is None or desired is None or loses_people(record, desired, plan.owner):
        return True
    return ItemDigest.parse(desired.item_digest).rendering != ItemDigest.parse(record.item_digest).rendering
