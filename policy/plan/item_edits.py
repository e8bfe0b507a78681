"""Tells the edits of an item from those of its parent, with the digests in the records."""

from collections.abc import Iterable
from typing import NamedTuple

from apis.intent import Query
from apis.meta import Key, Manifest
from policy.kube.contents import grants_access
from policy.plan.decision import Decision
from policy.ssa.payload import digest_of


class ItemDigest(NamedTuple):
    """The parts of `Record.item_digest`."""

    form: str = ""  # how the query shows the item; only the contents of one form can be compared
    content: str = ""
    rendering: str = ""  # the manifest of a role or a binding, which may still wait for its wave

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


def with_edited_access(decisions: Iterable[Decision]) -> frozenset[tuple[str, str]]:
    """The units and the items whose edit may have changed a role or a binding."""
    access = [decision for decision in decisions if decision.source.item_digest and grants_access(decision.key)]
    rendered = {(desired.unit, desired.item): desired for decision in access if (desired := decision.item.desired)}
    edited = set()
    for decision in access:
        name = decision.source.unit, decision.source.item
        record = decision.item.record
        desired = decision.item.desired or rendered.get(name)  # the rollout may rename the target
        if record is None or desired is None:
            continue
        before = ItemDigest.parse(record.item_digest)
        after = ItemDigest.parse(desired.item_digest)
        if after.is_edit_of(before) and after.rendering != before.rendering:
            edited.add(name)
    return frozenset(edited)
