"""Handles the edits that protection would have refused, when a parent takes back the data that was left behind unlocked."""

from dataclasses import replace

from apis.intent import Creation, Protection
from apis.meta import TAKEN_FROM, Key, Manifest
from policy.plan.decision import Item
from policy.ssa.origin import left_origin
from policy.ssa.orphaning import locked_digest
from policy.ssa.ownership import Live, observe, pointer


def must_be_unedited(item: Item) -> bool:
    """Whether the parent would apply and protect a whole object that has been unlocked. Merge and TakeOver accept any object."""
    if item.live is None or item.desired is None or item.condition is not True or not _digests(item.key, item.live):
        return False
    policy = item.desired.policy
    return policy.creation is Creation.OWNER and policy.protect and policy.protection is Protection.OBJECT


def with_edits(item: Item, found: Manifest) -> Item:
    """The item for this version of the whole object. A user can clear managedFields, so only the digest shows an edit."""
    live = observe(found)
    return replace(item, live=live, is_edited=bool(_digests(item.key, live) - {locked_digest(found)}))


def _digests(key: Key, live: Live) -> set[str]:
    return {origin.digest for origin in live.origins if origin.digest and origin.is_about(key)}


def relocking_patch(item: Item, found: Manifest) -> list[Manifest]:
    """The operations that remove further owner references, and make the parent report further content as after a takeover.

    With an owner of their own, a user could have the garbage collector delete the protected object.
    """
    live, desired = item.live, item.desired
    if live is None or desired is None or not desired.policy.protect or not left_origin(item.key, live.origins):
        return []

    rendered = {owner.get("uid") for owner in desired.manifest["metadata"].get("ownerReferences") or ()}
    owners = found["metadata"].get("ownerReferences") or []
    operations: list[Manifest] = []
    if (kept := [owner for owner in owners if owner["uid"] in rendered]) != owners:
        operations.append({"op": "add", "path": "/metadata/ownerReferences", "value": kept})

    editors = ",".join(writer.name for writer in live.writers if writer.content)
    if editors and desired.policy.protection is Protection.OBJECT and not (desired.policy.condition or live.taken_from):
        operations.append({"op": "add", "path": pointer(("metadata", "annotations", TAKEN_FROM)), "value": editors})
    return operations
