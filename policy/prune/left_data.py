"""The unconfirmed data that deleted parents have left behind, and which of it a confirmation may delete."""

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
    """The object, if its guarded origin says that it was left behind, and no other parent has adopted it since."""
    live = observe(manifest)
    origin = left_origin(Ref.of(manifest).key, live.origins)
    if origin is None or live.terminating or any(hold.parent != origin.parent for hold in live.holdings):
        return None
    word, _, place = origin.title.partition("/")
    namespace, _, name = place.partition("/")
    return LeftObject(Parent.named(_KINDS[word], namespace, name, origin.parent), manifest) if word in _KINDS else None


def left_digest(objects: Iterable[LeftObject]) -> str:
    """The digest that confirms the deletion of exactly these objects."""
    return digest_of(sorted((*each.key, each.manifest["metadata"]["uid"]) for each in objects))


def deletion_order(objects: Iterable[LeftObject]) -> list[LeftObject]:
    """Namespaces and CRDs come after their contents."""
    return sorted(objects, key=lambda each: (is_container(each.key), each.key))


def kept_containers(objects: Sequence[LeftObject], contents: Iterable[tuple[Key, Manifest]]) -> dict[Key, list[Key]]:
    """The Namespaces and CRDs among the objects that contain an orphan, or data of another parent, with these contents."""
    confirmed = {each.key for each in objects}
    kept: dict[Key, list[Key]] = {}
    for container, found in contents:
        key = Ref.of(found).key
        is_guarded = any(hold.keeps for hold in observe(found).holdings)
        if key not in confirmed and (is_guarded or why_unrecorded_stays(key, found, container, ())):
            kept.setdefault(container, []).append(key)
    return kept
