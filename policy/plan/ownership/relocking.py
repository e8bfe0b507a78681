"""Handles the edits that protection would have refused, when a parent takes back the data that was left behind unlocked."""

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
    if item.live is None or item.desired is None or isinstance(item.condition, Problem) or not _digests(item.key, item.live):
        return False
    return item.desired.policy.protect and item.desired.policy.protection is Protection.OBJECT


def with_edits(item: Item, found: Manifest) -> Item:
    """The item for this version of the whole object. A user can clear managedFields, so only the digest shows an edit."""
    live = observe(found)
    return replace(item, live=live, is_edited=bool(_digests(item.key, live) - {locked_digest(found)}))


def accepting_annotations(key: Key, live: Live) -> list[str]:
    """The origins without their digests, as `KEY=VALUE`. Only an administrator may write them, and so accepts an edit."""
    return [
        f"{ORIGIN_PREFIX}{origin.parent}={origin_value(key, origin.title, LEFT, created=True)}"
        for origin in live.origins
        if origin.digest and origin.is_about(key)
    ]


def _digests(key: Key, live: Live) -> set[str]:
    return {origin.digest for origin in live.origins if origin.digest and origin.is_about(key)}


def relocking_patch(item: Item, found: Manifest) -> list[Manifest]:
    """The operations that remove further owner references.

    With an owner of their own, a user could have the garbage collector delete the protected object.
    """
    live, desired = item.live, item.desired
    if live is None or desired is None or not desired.policy.protect or not left_origin(item.key, live.origins):
        return []

    rendered = {owner.get("uid") for owner in desired.manifest["metadata"].get("ownerReferences") or ()}
    owners = found["metadata"].get("ownerReferences") or []
    kept = [owner for owner in owners if owner["uid"] in rendered]
    return [] if kept == owners else [{"op": "add", "path": "/metadata/ownerReferences", "value": kept}]
