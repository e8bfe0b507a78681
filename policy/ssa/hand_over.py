"""Chooses what passes between two parents of one object, and when the old one must wait for the new one."""

from collections.abc import Collection

from copyhold.apis.meta import PARENT_PREFIX, Manifest, text_at
from copyhold.policy.ssa.entries import Entries, entries_of, is_own, own_entry, unknown_entry
from copyhold.policy.ssa.field_sets import Fields, fields_of, is_content, named, within
from copyhold.policy.ssa.merge_lists import merged_paths
from copyhold.policy.ssa.ownership import Holding, field_manager, pending_owners_in, summarize
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.transfer import Transfer, inherited, rendered
from copyhold.policy.ssa.writers import fixed_fields, is_parent, without_marks


def from_parents(found: Manifest, desired: Desired, holders: Collection[str]) -> Transfer:
    """The transfer from the previous parents of an object. They keep their labels and annotations, and so remain its parents."""

    def passing(entry: Manifest) -> Fields:
        holder = next((holder for holder in holders if is_own(entry, holder)), "")
        fields = without_marks(fields_of(entry)) if holder else frozenset()
        staying = fixed_fields(fields, desired.key.kind) - rendered(fields, desired.manifest)
        return fields - staying - _shared_lists(found, holder, desired)

    return Transfer(passing, previous=frozenset(map(field_manager, holders)))


def _shared_lists(found: Manifest, holder: str, desired: Desired) -> Fields:
    """The merged lists that do not pass, because they have entries of other clients. Each parent removes only its own."""
    merged = named(*merged_paths(found, holder.rpartition("/")[2]))
    return merged & named(*desired.policy.merge_lists) if _has_created(found, holder) else merged


def _has_created(found: Manifest, holder: str) -> bool:
    return text_at(found, "metadata", "labels", PARENT_PREFIX + holder.rpartition("/")[2]) == "created"


def _entries_of_leaver(found: Manifest, holder: str) -> Entries:
    """A parent's entry, and the fields that another parent has inherited without ever applying the object."""
    managers = (holder, *pending_owners_in(found["metadata"]))
    return [entry for entry in entries_of(found) if any(is_own(entry, manager) for manager in managers)]


def _is_sole_author(found: Manifest, holder: str) -> bool:
    """Whether a parent has created the object, and the other parents have applied only their labels and annotations."""
    others = (entry for entry in entries_of(found) if is_parent(entry) and not is_own(entry, holder))
    return _has_created(found, holder) and not without_marks(fields_of(*others))


def needs_fields(found: Manifest, holder: str, next_owner: str, desired: Desired | None) -> bool:
    """Whether a release by `holder` would leave less than the manifest of `next_owner`. `desired` is None if it is unknown."""
    own = _entries_of_leaver(found, holder)
    others = [entry for entry in entries_of(found) if entry not in own]
    falling = without_marks(fields_of(*own)) - fields_of(*others)
    if desired is None:
        has_applied = without_marks(fields_of(*(entry for entry in others if is_own(entry, next_owner))))
        return bool(falling) and not has_applied

    merged = named(*desired.policy.merge_lists)
    if summarize(found).held_by(next_owner) is None and rendered(falling & merged, desired.manifest):
        return True
    falling -= _shared_lists(found, holder, desired)
    if _has_created(found, holder):
        falling -= fixed_fields(falling, desired.key.kind)  # `before_release` keeps them
    has_content = bool(desired.manifest.keys() - {"apiVersion", "kind", "metadata"})
    empties = _is_sole_author(found, holder) and any(map(is_content, falling))
    return bool(rendered(falling, desired.manifest)) or (has_content and empties)


def before_release(found: Manifest, holder: str, held: Collection[Holding]) -> Manifest:
    """The object with the managedFields that make a release safe, if no other parent has inherited the content.

    That happens after a limited wait. Subjects and rules never pass in this way.
    """
    version = found["apiVersion"]
    own = _entries_of_leaver(found, holder)
    found = inherited(
        found, own_entry(holder, version), Transfer(lambda entry: fields_of(entry) if entry in own else frozenset())
    )

    def giving(fields: Fields) -> Transfer:
        return Transfer(lambda entry: fields if is_own(entry, holder) else frozenset())

    fields = without_marks(fields_of(*own))
    next_owner = next((hold.manager for hold in held if hold.mark == "created"), "")
    if next_owner and _is_sole_author(found, holder):
        ending = within(fields, named(".subjects", ".rules", ".metadata.ownerReferences", ".metadata.finalizers"))
        merged = named(*merged_paths(found, holder.rpartition("/")[2]))
        edited = Transfer(lambda _entry: named(".subjects"))  # a user's edit must not keep the people whom the parent has added
        found = found if merged else inherited(found, own_entry(holder, version), edited)
        return inherited(found, own_entry(next_owner, version), giving(fields - ending - merged))

    shared = fields_of(*(entry for entry in entries_of(found) if not is_own(entry, holder)))
    staying = fixed_fields(fields, found["kind"]) - shared if _has_created(found, holder) else named(".roleRef") - shared
    return inherited(found, unknown_entry(version), giving(staying))
