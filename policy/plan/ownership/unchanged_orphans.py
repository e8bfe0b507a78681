"""Recognises an unchanged object that a parent has orphaned. Such an object *returns*: the parent manages it again.

A user can write any metadata on an orphan. The proof is therefore a digest in the parent's status.
For example, a target with `deletion: Orphan` is removed from the spec and then added again. It returns without a conflict.
"""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.intent import Creation, Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.ssa.entries import entries_of
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import digest_of

MAX_ORPHANS = 1_000
"""How many of its latest orphans a parent recognises."""


def orphans_of(parent: Parent) -> list[str]:
    """The stored digests, oldest first."""
    return list(parent.status.get("orphans") or ())


def orphan_digest(found: Manifest) -> str:
    """A digest of the UID, the metadata and the content. A write of the status does not change it."""
    entries = [entry for entry in entries_of(found) if not entry.get("subresource")]
    metadata = found["metadata"] | {"resourceVersion": None, "managedFields": entries}
    return digest_of(found | {"metadata": metadata, "status": None})


def may_return(decision: Decision, owner: Owner) -> bool:
    """Whether the parent orphans an object that it has created, manages alone, and that has not drifted."""
    item = decision.item
    if item.live is None or item.record is None:
        return False
    if item.record.gone or decision.keeps_origin:
        return False

    mine = item.live.held_by(owner.manager)  # None if a crash has interrupted the orphaning
    has_drifted = mine is not None and mine.fields != item.record.entry
    is_own = decision.created and not item.managed_by and not has_drifted
    return decision.verb == Verb.ORPHAN and is_own and owner.traits.is_resource


def may_be_returning(item: Item) -> bool:
    """Whether an existing object would return if its digest is in `status.orphans`. `Merge` and `TakeOver` need no proof."""
    if item.desired is None or item.live is None or item.live.holdings:
        return False
    return item.desired.policy.creation is Creation.OWNER and item.desired.policy.deletion is Deletion.ORPHAN


def with_return(item: Item, found: Manifest, orphans: Sequence[str]) -> Item:
    """The item with `is_own_orphan`, if the digest of the whole object is one of the `orphans` of the parent."""
    return replace(item, live=observe(found), is_own_orphan=True) if orphan_digest(found) in orphans else item
