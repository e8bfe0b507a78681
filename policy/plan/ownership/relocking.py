"""Handles the edits that protection would have refused, when a parent takes back the data that was left behind unlocked."""

from apis.intent import Protection
from apis.meta import TAKEN_FROM, Manifest
from policy.plan.decision import Item
from policy.ssa.origin import left_origin
from policy.ssa.ownership import pointer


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
