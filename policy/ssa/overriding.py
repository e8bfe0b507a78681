"""Chooses the fields that a parent inherits from the field managers that must not stand in its way."""

from collections.abc import Collection
from functools import reduce

from apis.meta import Manifest
from policy.ssa.entries import entries_of, is_own, keeper, own_entry, part_of
from policy.ssa.field_sets import Field, Fields, fields_of, named, with_ancestors
from policy.ssa.merge_lists import merged_paths
from policy.ssa.ownership import entry_of, field_manager
from policy.ssa.payload import Desired
from policy.ssa.take_over import TakeOver
from policy.ssa.transfer import Transfer, inherited, rendered
from policy.ssa.writers import is_parent, without_marks


def overriding(
    found: Manifest, desired: Desired, holder: str, local: Collection[str], *, created: bool, protected: bool
) -> Transfer:
    """The transfer of the fields that an apply changes, and that a created target loses.

    They pass from the `local` parents. On a `protected` target, they also pass from the other clients that own them beside the
    parent: admission lets any user apply the present value, which would block its change and survive its removal.
    """
    manifest = desired.manifest
    applied = without_marks(fields_of({"fieldsV1": entry_of(found, holder)}))
    dropped = applied - rendered(applied, manifest) if created else frozenset()

    def passing(entry: Manifest) -> Fields:
        fields = without_marks(fields_of(entry))
        leaves = fields - with_ancestors(field[:-1] for field in fields)
        changed = frozenset(field for field in rendered(leaves, manifest) if _value(manifest, field) != _value(found, field))
        if _belongs_to(entry, local):
            return changed | dropped
        return (changed & applied) | dropped if protected and not is_parent(entry) else frozenset()

    overridden = (entry["manager"] for entry in entries_of(found) if fields_of(entry) & passing(entry))
    return Transfer(passing, previous=frozenset(overridden))


def _value(manifest: Manifest, field: Field) -> object:
    return reduce(part_of, field, manifest)


def _belongs_to(entry: Manifest, holders: Collection[str]) -> bool:
    return any(is_own(entry, holder) for holder in holders)


def evicted(found: Manifest, desired: Desired, holder: str, local: Collection[str]) -> tuple[Manifest, frozenset[str]]:
    """The object after the `local` parents have lost their entries, and their field managers.

    The parent inherits their labels and annotations too, so its apply removes them. The content that no takeover removes, such
    as the storage class of a claim, passes to the unknown owner.
    """
    leaving = [entry for entry in entries_of(found) if _belongs_to(entry, local)]
    fields = fields_of(*leaving)
    merged = named(*(path for other in local for path in merged_paths(found, other.rpartition("/")[2])))
    staying = TakeOver(found, desired, holder).staying(leaving) | (merged - rendered(merged, desired.manifest))
    of_parents = fields_of(*(entry for entry in entries_of(found) if is_parent(entry) and entry not in leaving))

    version = desired.ref.api_version
    kept = inherited(found, keeper(version), Transfer(lambda entry: staying if entry in leaving else frozenset()))
    rest = Transfer(lambda entry: fields if _belongs_to(entry, local) else frozenset(), claims=fields - staying - of_parents)
    return inherited(kept, own_entry(holder, version), rest), frozenset(map(field_manager, local))
