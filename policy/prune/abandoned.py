"""Which parents lock an object, and which ServiceAccount lets a tenant unlock it.

A target with `policy.protect` is *locked*: admission refuses other clients. If its parent is deleted without pruning, the lock
stays, and the object is *abandoned*. Only its metadata then shows the parent, in the *origin* annotation or in managedFields.
"""

from copyhold.apis.copyhold.tenantresource import KIND as LOCAL
from copyhold.apis.intent import Identity
from copyhold.apis.kind import EVERY, Parent, parents
from copyhold.apis.meta import ACCOUNT_PREFIX, PROTECTED, TARGET_PREFIX, Manifest, Ref, text_at
from copyhold.apis.values import value_class
from copyhold.policy.account import account_of
from copyhold.policy.ssa.origin import is_ended_permit
from copyhold.policy.ssa.ownership import Live, observe


@value_class
class AbandonedObject:
    """The metadata of a locked object. All `parents` that protect it are deleted."""

    parents: tuple[Parent, ...]
    manifest: Manifest


def locking_parents(manifest: Manifest) -> tuple[Parent, ...]:
    """The identities of the parents that protect an object. Empty if one is a permit, or an owner of the Python library."""
    metadata = manifest["metadata"]
    key = Ref.of(manifest).key
    if PROTECTED not in (metadata.get("labels") or {}):
        return ()

    # Each parent has an annotation `TARGET_PREFIX<uid>`. It counts only if it names this object, and is not copied from another.
    own_name = f"{key.kind}.{key.group}/{key.name}"
    marks = (name for name, value in (metadata.get("annotations") or {}).items() if value == own_name)
    uids = (name.removeprefix(TARGET_PREFIX) for name in sorted(marks) if name.startswith(TARGET_PREFIX))

    live = observe(manifest)
    found = [_parent(live, uid) for uid in uids if not is_ended_permit(metadata, uid)]
    known = tuple(parent for parent in found if parent is not None and not parent.traits.temporary)
    return known if len(known) == len(found) else ()


def _parent(live: Live, uid: str) -> Parent | None:
    """The identity of the parent with this UID, from the `Kind/namespace/name` in its origin. None for an unknown kind.

    A Template instance writes no origin, so its field manager shows the kind, and its UID stands for its name.
    """
    title = next((origin.title for origin in live.origins if origin.parent == uid and origin.title), "")
    if title.count("/") == 2:
        kind_name, namespace, name = title.split("/")
        return next((Parent.named(kind, namespace, name, uid) for kind in parents() if kind.kind == kind_name), None)
    prefixes = {hold.manager_prefix for hold in live.holdings if hold.parent == uid}
    return next((Parent.named(kind, "", uid, uid) for kind in parents(EVERY) if kind.manager_prefix in prefixes), None)


def tenant_account(manifest: Manifest) -> Identity | None:
    """The ServiceAccount of the one TenantResource that protects an object. Its impersonators can unlock the object."""
    match locking_parents(manifest):
        case (parent,) if parent.kind is LOCAL and parent.namespace:
            return account_of(text_at(manifest, "metadata", "annotations", f"{ACCOUNT_PREFIX}{parent.uid}"))
        case _:
            return None
