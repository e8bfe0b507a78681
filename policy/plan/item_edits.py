"""Tells the edits of an item from those of its parent, with the digests in the records."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from apis.intent import Query
from apis.meta import Key, Manifest
from apis.parts import PartIndex, is_several, split_part
from apis.record import SHARED, Record
from policy.kube.contents import grants_access, has_data
from policy.plan.changes import with_record
from policy.plan.decision import Decision
from policy.plan.order import Plan
from policy.plan.subjects import loses_people
from policy.ssa.payload import digest_of

ItemDigests = Mapping[tuple[str, str], str]
"""The digest of each item, by part and group."""


class ItemDigest(NamedTuple):
    """The parts of `Record.item_digest`."""

    form: str = ""  # how the query shows the item; only the contents of one form can be compared
    content: str = ""
    rendering: str = ""  # the last planned manifest of a role or a binding, or `@` and a generation that drops the target

    @classmethod
    def parse(cls, text: str) -> "ItemDigest":
        """A missing part is empty."""
        return cls(*text.split("/", 2))

    def is_edit_of(self, earlier: "ItemDigest") -> bool:
        """Whether the item is known to have changed."""
        return self.form == earlier.form and self.content != earlier.content


def item_digest(query: Query, manifest: Manifest) -> str:
    """The form and the content. A parent's status does not count, because it may contain this very digest."""
    if query.kind.endswith("TenantResource"):
        manifest = manifest | {"status": None}
    return f"{digest_of([query.api_version, query.kind, query.status])[:4]}/{digest_of(manifest)}"


def recorded_digest(item: str, target: Key, payload: str, *, in_waves: bool) -> str:
    """`Record.item_digest`, from the digest of the item. It is left out where no rollout needs it, to save status writes."""
    if grants_access(target):
        return f"{item}/{payload[:8]}"
    return item if in_waves else ""


def by_part(digests: ItemDigests) -> dict[str, list[ItemDigest]]:
    """The digests of each part. Several groups may show its item."""
    found: dict[str, list[ItemDigest]] = {}
    for (part, _), digest in digests.items():
        found.setdefault(part, []).append(ItemDigest.parse(digest))
    return found


def is_outdated(record: Record, present: Iterable[ItemDigest]) -> bool:
    """Whether a record is from before an edit of its item."""
    return any(each.is_edit_of(ItemDigest.parse(record.item_digest)) for each in present)


class _PresentItems:
    """The items that a plan has read."""

    def __init__(self, digests: ItemDigests) -> None:
        self._versions = by_part(digests)

    @cached_property
    def _index(self) -> PartIndex:
        return PartIndex(self._versions)

    def parts(self, decision: Decision) -> list[str]:
        """The parts that want a target, or have wanted it."""
        target = decision.source
        if not is_several(target.item):
            return [target.part]
        return [part for part in self._index.of(target.item) if target.unit in (SHARED, split_part(part)[0])]

    def versions(self, decision: Decision) -> list[ItemDigest]:
        """The digests to compare with the record. That of several items has the digest of one, which vouches for it."""
        own = ItemDigest.parse(decision.source.item_digest)
        if decision.item.desired is not None:
            return [own]
        found = [version for part in self.parts(decision) for version in self._versions.get(part, ())]
        recorded = ItemDigest(own.form, own.content)
        return [recorded] if recorded in found else found


def with_item_edits(plan: Plan, digests: ItemDigests, generation: int) -> Plan:
    """Set `skips_wave` for the targets of the items that have left, and for the access that an item may have withdrawn.

    The previous spec is not stored, so only the present one can end that access.
    """
    present = _PresentItems(digests)
    unrendered = f"@{generation}"
    edited = {each.key: each for each in plan.decisions if _is_access(each) and _may_withdraw(each, present.versions(each), plan)}
    hastened = {part for each in edited.values() if _hastens_its_items(each) for part in present.parts(each)}

    def follows(decision: Decision) -> bool:
        if not _is_access(decision) or hastened.isdisjoint(present.parts(decision)):
            return False
        return _is_behind(decision.item.record, present.versions(decision))

    def marked(decision: Decision) -> Decision:
        record = decision.item.record
        if decision.key in edited or follows(decision):
            return replace(decision, skips_wave=True)
        if record is None or not record.item or decision.item.desired is not None:
            return decision

        before = ItemDigest.parse(record.item_digest)
        versions = present.versions(decision)
        if not versions:
            has_left = decision.item.known and before.rendering == unrendered  # this very spec had selected the item
            return replace(decision, skips_wave=has_left and not has_data(record))  # a shared source can deselect it too
        kept = before if any(each.form == before.form for each in versions) else min(versions)
        return with_record(decision, replace(record, item_digest="/".join(kept._replace(rendering=unrendered))))

    return plan.having(map(marked, plan.decisions))


def _hastens_its_items(decision: Decision) -> bool:
    """A target of several namespaces takes their other targets along only if it is removed, because they may replace it."""
    return decision.source.unit != SHARED or decision.item.desired is None


def _is_access(decision: Decision) -> bool:
    return bool(decision.source.item_digest) and decision.item.known and grants_access(decision.key)


def _is_behind(record: Record | None, versions: list[ItemDigest]) -> bool:
    return record is None or not record.uid or is_outdated(record, versions)


def _may_withdraw(decision: Decision, versions: list[ItemDigest], plan: Plan) -> bool:
    record = decision.item.record
    desired = decision.item.desired
    if record is None or not is_outdated(record, versions):
        return False
    if desired is None or loses_people(record, desired, plan.owner):
        return True
    return versions[0].rendering != ItemDigest.parse(record.item_digest).rendering
