"""Tells the edits of an item from those of its parent, with the digests in the records.

In a rollout, an edit of the parent reaches the units in waves. A change of a `forEach` item must not wait for a wave if it ends
access: when a team deletes its item, the item's RoleBinding is pruned at once. Each record therefore has a digest of its item
(`ItemDigest`). If the present digest differs, the item itself has changed.

A record also has the *selection* of its item: a digest of the fields of the spec that select items. If a group still has that
selection, a missing item has left by itself. Otherwise, an edit of the parent may have deselected it.
"""

from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import replace

from copyhold.apis.meta import Key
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
    """The item digests of each part. A part has several if more than one group selects its item."""
    found: dict[str, list[ItemDigest]] = {}
    for (part, _), digest in digests.items():
        found.setdefault(part, []).append(ItemDigest.parse(digest))
    return found


def is_outdated(record: Record, present: Iterable[ItemDigest]) -> bool:
    """Whether a record is from before an edit of its item."""
    return any(digest.is_edit_of(ItemDigest.parse(record.item_digest)) for digest in present)


def with_item_edits(
    plan: Plan,
    digests: ItemDigests,
    generation: int,
    failed: Iterable[str] = (),
    selections: Container[str] = (),
    is_immediate: Callable[[Record], bool] = lambda _record: False,
) -> Plan:
    """Set `skips_wave` for the targets of the items that have left, and for the access that an item may have withdrawn.

    The previous spec is not stored, so only the present spec can end that access. `failed` has the parts that fail to render,
    and `selections` has the `selection_digest` of each present group.
    """
    items = _Items(digests, generation, PartIndex(failed), selections)
    changed = {decision.key for decision in plan.decisions if items.have_changed(decision)}
    early_access = _access_that_skips_wave(plan, items, changed)

    def mark(decision: Decision) -> Decision:
        target = decision.source
        if decision.key in early_access:
            return replace(decision, skips_wave=True)
        if not isinstance(target, Record) or not target.item:
            return decision

        # The target belongs to an item, and is no longer rendered.
        present = min(items.versions(target), default=None)
        has_changed = decision.key in changed
        is_immediate_secret = is_item_secret(target) and bool(target.item_digest) and is_immediate(target)
        if present is None:
            # The item is absent. Without a selection, a rollout may be the cause, but an Immediate Secret does not wait for one.
            is_ending_secret = is_immediate_secret and decision.item.known and not ItemDigest.parse(target.item_digest).selection
            return replace(decision, skips_wave=is_ending_secret or (has_changed and not has_data(target)))
        if has_changed and is_immediate_secret:
            return replace(decision, skips_wave=True)
        return with_record(decision, items.waiting_record(target, present))

    return plan.having(map(mark, plan.decisions))


def _access_that_skips_wave(plan: Plan, items: _Items, changed: set[Key]) -> set[Key]:
    """The roles and bindings in which a changed item may withdraw access, and the other changed or new ones of that item."""
    access = [decision for decision in plan.decisions if grants_access(decision.key) and decision.source.item_digest]
    withdrawing = [decision for decision in access if decision.key in changed and _may_withdraw(decision, plan)]

    early_parts: set[str] = set()
    for decision in filter(_takes_other_targets_along, withdrawing):
        early_parts.update(items.parts(decision.source))

    early = {decision.key for decision in withdrawing}
    if early_parts:
        changed_or_new = (decision for decision in access if decision.key in changed or _is_new(decision))
        early.update(decision.key for decision in changed_or_new if not early_parts.isdisjoint(items.parts(decision.source)))
    return early


class _Items:
    """Compares records with the items of one plan. The record of several items has the digest of one of them."""

    def __init__(self, digests: ItemDigests, generation: int, failed: PartIndex, selections: Container[str]) -> None:
        self._present = by_part(digests)
        self._index = PartIndex(self._present)
        self._failed = failed
        self._selections = selections
        # `waiting_record` stores this in `ItemDigest.rendering`: this generation selects the item, but no longer renders the
        # target.
        self._dropped_in_generation = f"@{generation}"
        self.parts = self._index.possible

    def versions(self, record: Record) -> Iterator[ItemDigest]:
        """The present digests of a target's items."""
        kind = ItemDigest.parse(record.item_digest).kind
        for part in self.parts(record):
            yield from (digest for digest in self._present.get(part, ()) if kind in ("", digest.kind))

    def have_changed(self, decision: Decision) -> bool:
        """Whether the item in a target's record has itself been edited or deleted. False if that is uncertain."""
        record = decision.item.record
        if record is None or not record.item_digest or not decision.item.known:
            return False
        if desired := decision.item.desired:
            return is_outdated(record, [ItemDigest.parse(desired.item_digest)])

        others_need_it = is_shared_with_spec(record.item) or (is_several(record.item) and self._failed.possible(record))
        if others_need_it or self._may_be_deselected(record):
            return False
        return all(is_outdated(record, [digest]) for digest in self.versions(record))  # also if the item is deleted

    def waiting_record(self, record: Record, present: ItemDigest) -> Record:
        """The record of a removal that waits for its wave.

        It notes that the present spec selects the item, so that a later plan can see a change of that item.
        """
        before = ItemDigest.parse(record.item_digest)
        kept = before if before.form == present.form and not self._may_be_deselected(record) else present
        return replace(record, item_digest=str(kept._replace(rendering=self._dropped_in_generation, selection=present.selection)))

    def _may_be_deselected(self, record: Record) -> bool:
        """Whether an item may be missing only because an edit of the parent has changed the selection."""
        before = ItemDigest.parse(record.item_digest)
        was_selected = before.rendering == self._dropped_in_generation or before.selection in self._selections
        return not was_selected and not self._index.has_all(record)


def _takes_other_targets_along(decision: Decision) -> bool:
    """Whether a role or a binding that skips its wave makes the other roles and bindings of its items skip theirs too.

    A target of one unit always does. A target of several units does only if it is removed, because the others may replace it.
    """
    return decision.source.unit != SHARED or decision.item.desired is None


def _is_new(decision: Decision) -> bool:
    record = decision.item.record
    return decision.item.desired is not None and (record is None or not record.uid)


def _may_withdraw(decision: Decision, plan: Plan) -> bool:
    """Whether a role or a binding may grant less than before: it is removed, loses people, or has another manifest."""
    record = decision.item.record
    desired = decision.item.desired
    if record is None or desired is None or loses_people(record, desired, plan.owner):
        return True
    return ItemDigest.parse(desired.item_digest).rendering != ItemDigest.parse(record.item_digest).rendering
