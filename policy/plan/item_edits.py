"""Tells the edits of an item from those of its parent, with the digests in the records."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple

from apis.intent import Query
from apis.meta import Key, Manifest
from apis.record import Record
from policy.kube.contents import grants_access
from policy.plan.changes import with_record
from policy.plan.decision import Decision
from policy.plan.order import Plan
from policy.ssa.payload import digest_of

ItemDigests = Mapping[tuple[str, str], str]
"""The digest of each item, by part and group."""


class ItemDigest(NamedTuple):
    """The parts of `Record.item_digest`."""

    form: str = ""  # how the query shows the item; only the contents of one form can be compared
    content: str = ""
    rendering: str = ""  # of a role or a binding: the last planned manifest, or `@` and the generation that plans its removal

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
    """Set `skips_wave` for the roles and bindings of the items that may have withdrawn access.

    The previous spec is not stored, so only the present one can end that access.
    """
    access = [each for each in plan.decisions if each.source.item_digest and each.item.known and grants_access(each.key)]
    if not access:
        return plan
    present = by_part(digests)
    removal = f"@{generation}"
    edited = {_owner(each) for each in access if _may_withdraw(each, _present(each, present), removal)}

    changed = {}
    for decision in access:
        record = decision.item.record
        versions = _present(decision, present)
        is_behind = record is None or not record.uid or not versions or is_outdated(record, versions)
        if is_behind and _owner(decision) in edited:
            changed[decision.key] = replace(decision, skips_wave=True)
        elif record is not None and decision.item.desired is None and versions:
            digest = "/".join(min(versions)._replace(rendering=removal))
            changed[decision.key] = with_record(decision, replace(record, item_digest=digest))
    return plan.having(changed.get(decision.key, decision) for decision in plan.decisions)


def _owner(decision: Decision) -> tuple[str, str]:
    return decision.source.unit, decision.source.item


def _present(decision: Decision, present: Mapping[str, list[ItemDigest]]) -> list[ItemDigest]:
    desired = decision.item.desired
    return [ItemDigest.parse(desired.item_digest)] if desired else present.get(decision.source.part, [])


def _may_withdraw(decision: Decision, versions: list[ItemDigest], removal: str) -> bool:
    record = decision.item.record
    if record is None:
        return False
    before = ItemDigest.parse(record.item_digest)
    if not versions:
        return before.rendering == removal  # this spec had selected the item, so the item itself has left
    return any(each.is_edit_of(before) and each.rendering != before.rendering for each in versions)
