"""The unconfirmed data that deleted parents have left behind, and which of it a confirmation may delete.

A deleted parent does not wait for a user. It leaves such an object in the cluster, and notes that in the *origin* annotation,
which names the parent as `Kind/namespace/name`. `copyhold confirm` can delete the object later.
"""

from collections.abc import Iterable, Sequence

from copyhold.apis.copyhold import globaltenantresource, tenantresource
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.policy.prune.containers import is_container, why_unrecorded_stays
from copyhold.policy.ssa.origin import left_origin
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import digest_of

_KINDS = {kind.kind: kind for kind in (globaltenantresource.KIND, tenantresource.KIND)}


@value_class
class LeftObject:
    """The metadata of an object. Its deleted `parent` has only its name and its UID."""

    parent: Parent
    manifest: Manifest

    @property
    def key(self) -> Key:
        """The identity of the object."""
        return Ref.of(self.manifest).key


def left_object(manifest: Manifest) -> LeftObject | None:
    """The object, if its origin says that it was left behind, and no other parent has adopted it since."""
    live = observe(manifest)
    origin = left_origin(Ref.of(manifest).key, live.origins)
    if origin is None or live.terminating or any(hold.parent != origin.parent for hold in live.holdings):
        return None
    kind, _, place = origin.title.partition("/")
    namespace, _, name = place.partition("/")
    return LeftObject(Parent.named(_KINDS[kind], namespace, name, origin.parent), manifest) if kind in _KINDS else None


def left_digest(objects: Iterable[LeftObject]) -> str:
    """The digest that confirms the deletion of exactly these objects."""
    return digest_of(sorted((*left.key, left.manifest["metadata"]["uid"]) for left in objects))


def deletion_order(objects: Iterable[LeftObject]) -> list[LeftObject]:
    """Sort the objects so that Namespaces and CRDs come after their contents."""
    return sorted(objects, key=lambda left: (is_container(left.key), left.key))


def kept_containers(objects: Sequence[LeftObject], contents: Iterable[tuple[Key, Manifest]]) -> dict[Key, list[Key]]:
    """The Namespaces and CRDs that must stay, each with the orphans and the data of other parents in it.

    `contents` pairs each container among the objects with each live object in it.
    """
    confirmed = {left.key for left in objects}
    kept: dict[Key, list[Key]] = {}
    for container, found in contents:
        key = Ref.of(found).key
        is_guarded = any(hold.keeps for hold in observe(found).holdings)
        if key not in confirmed and (is_guarded or why_unrecorded_stays(key, found, container, ())):
            kept.setdefault(container, []).append(key)
    return kept
