"""Tells the edits of an item from those of its parent, with the digests in the records."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple

from apis.intent import Query
from apis.meta import Key, Manifest
from apis.record import Record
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
    rendering: str = (
        ""  # the last planned manifest of a role or a binding, or `@` and a generation that does not render the target
    )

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


def with_item_edits(plan: Plan, digests: ItemDigests, generation: int) -> Plan:
    """Set `skips_wave` for the targets of the items that have left, and for the access that an item may have withdrawn.

    The previous spec is not stored, so only the present one can end that access.
    """
    present = by_part(digests)
    unrendered = f"@{generation}"
    edited = {_owner(each) for each in plan.decisions if _is_access(each) and _may_withdraw(each, _versions(each, present), plan)}

    def marked(decision: Decision) -> Decision:
        record = decision.item.record
        if _owner(decision) in edited and _is_access(decision) and _is_behind(record, _versions(decision, present)):
            return replace(decision, skips_wave=True)
        if record is None or not record.item or decision.item.desired is not None:
            return decision

        before = ItemDigest.parse(record.item_digest)
        versions = _versions(decision, present)
        if not versions:
            has_left = decision.item.known and before.rendering == unrendered  # this very spec had selected the item
            return replace(decision, skips_wave=has_left and not has_data(record))  # a shared source can deselect it too
        kept = before if any(each.form == before.form for each in versions) else min(versions)
        return with_record(decision, replace(record, item_digest="/".join(kept._replace(rendering=unrendered))))

    return plan.having(map(marked, plan.decisions))


def _owner(decision: Decision) -> tuple[str, str]:
    return decision.source.unit, decision.source.item


def _is_access(decision: Decision) -> bool:
    return bool(decision.source.item_digest) and decision.item.known and grants_access(decision.key)


def _versions(decision: Decision, present: Mapping[str, list[ItemDigest]]) -> list[ItemDigest]:
    desired = decision.item.desired
    return [ItemDigest.parse(desired.item_digest)] if desired else present.get(decision.source.part, [])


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
