"""Owner references to an owner of the Python library, such as those that `kopf.adopt` adds."""

from copyhold.apis.meta import Manifest
from copyhold.apis.record import Record
from copyhold.policy.ssa.entries import field_set, own_entry, with_ownership
from copyhold.policy.ssa.ownership import observe, reference_path


def refers_to(manifest: Manifest, uid: str) -> bool:
    """Whether an object has an owner reference with this UID. The manifest may be invalid."""
    metadata = manifest.get("metadata")
    references = metadata.get("ownerReferences") if isinstance(metadata, dict) else None
    return isinstance(references, list) and any(_has_uid(each, uid) for each in references)


def without_reference(manifest: Manifest, uid: str) -> Manifest:
    """The manifest without its owner reference with this UID."""
    others = [each for each in manifest["metadata"]["ownerReferences"] if not _has_uid(each, uid)]
    return manifest | {"metadata": manifest["metadata"] | {"ownerReferences": others or None}}


def has_lost_reference(found: Manifest, holder: str, record: Record) -> bool:
    """Whether the parent has applied a reference to itself, and another client has removed only that since.

    The recorded digest of the parent's managedFields entry then matches the entry with the reference put back.
    """
    uid = holder.rpartition("/")[2]
    restored = with_ownership(found, own_entry(holder, record.ref.api_version), field_set([reference_path(uid)]))
    before = observe(restored).held_by(holder)
    return not refers_to(found, uid) and before is not None and before.fields == record.fields


def _has_uid(reference: object, uid: str) -> bool:
    return isinstance(reference, dict) and reference.get("uid") == uid
