"""Handles the edits that protection would have refused, when a parent takes back the data that was left behind unlocked.

A parent that is deleted before a user has confirmed the deletion of its data leaves that data behind, without protection. The
origin annotation then has a digest of the object. A new parent of the same name protects the object again only if that digest
still matches. Otherwise, it would protect an edit that a user has made in between.
"""

from dataclasses import replace

from copyhold.apis.intent import Protection
from copyhold.apis.meta import ORIGIN_PREFIX, Key, Manifest
from copyhold.apis.problems import Problem
from copyhold.policy.plan.decision import Item
from copyhold.policy.ssa.origin import LEFT, left_origin, origin_value
from copyhold.policy.ssa.orphaning import locked_digest
from copyhold.policy.ssa.ownership import Live, observe


def must_be_unedited(item: Item) -> bool:
    """Whether the parent would protect a whole object that has been unlocked."""
    if item.live is None or item.desired is None or isinstance(item.condition, Problem):
        return False
    if not _digests(item.key, item.live):
        return False
    return item.desired.policy.protect and item.desired.policy.protection is Protection.OBJECT


def with_edits(item: Item, found: Manifest) -> Item:
    """The item with `is_edited` set from the whole object. A user can clear managedFields, so only the digest shows an edit."""
    live = observe(found)
    outdated_digests = _digests(item.key, live) - {locked_digest(found)}
    return replace(item, live=live, is_edited=bool(outdated_digests))


def accepting_annotations(key: Key, live: Live) -> list[str]:
    """The origins without their digests, as `KEY=VALUE`. Only an administrator may write them, and so accepts an edit."""
    return [
        f"{ORIGIN_PREFIX}{origin.parent}={origin_value(key, origin.title, LEFT, created=True)}"
        for origin in live.origins
        if origin.digest and origin.is_about(key)
    ]


def _digests(key: Key, live: Live) -> set[str]:
    """The digests of the object from the time when it was left behind."""
    return {origin.digest for origin in live.origins if origin.digest and origin.is_about(key)}


def relocking_patch(item: Item, found: Manifest) -> list[Manifest]:
    """The operations that remove the owner references which the manifest does not have.

    With an owner of their own, a user could have the garbage collector delete the protected object.
    """
    live, desired = item.live, item.desired
    if live is None or desired is None:
        return []
    protects_again = desired.policy.protect and left_origin(item.key, live.origins)
    if not protects_again:
        return []

    rendered = {owner.get("uid") for owner in desired.manifest["metadata"].get("ownerReferences") or ()}
    owners = found["metadata"].get("ownerReferences") or []
    kept = [owner for owner in owners if owner["uid"] in rendered]
    return [] if kept == owners else [{"op": "add", "path": "/metadata/ownerReferences", "value": kept}]
