"""Chooses the fields that a parent inherits from the field managers that must not stand in its way."""

from collections.abc import Collection

from copyhold.apis.meta import Manifest
from copyhold.apis.record import Digests, shared_digests
from copyhold.policy.ssa.entries import entries_of, is_own, own_entry, unknown_entry
from copyhold.policy.ssa.field_sets import Field, Fields, containers_of, fields_of, named, with_ancestors, within
from copyhold.policy.ssa.field_values import value_at
from copyhold.policy.ssa.merge_lists import merged_paths
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, entry_of, field_manager
from copyhold.policy.ssa.payload import Desired, digest_of
from copyhold.policy.ssa.take_over import TakeOver
from copyhold.policy.ssa.transfer import Transfer, inherited, rendered
from copyhold.policy.ssa.writers import REPLICAS, is_parent, is_permit, without_marks

MAX_EXCLUSIVE = 100
"""The fields in one record. A tenant may choose the number of keys in a source, and must not fill the inventory with them."""


def over_local_parents(found: Manifest, desired: Desired, holder: str, local: Collection[str], *, created: bool) -> Transfer:
    """The transfer from the `local` parents of the fields that an apply changes, and that a created target loses."""
    dropped = without_marks(_dropped(found, desired, holder)) if created else frozenset()

    def passing(entry: Manifest) -> Fields:
        return changed_fields(found, desired, fields_of(entry)) | dropped if _belongs_to(entry, local) else frozenset()

    return Transfer(passing, previous=frozenset(map(field_manager, local)))


def over_co_owners(
    found: Manifest, desired: Desired, holder: str, parents: Collection[str], *, locked: bool, only: Digests | None = None
) -> Transfer:
    """The transfer from the clients that own a protected field beside the parent, apart from the other `parents`.

    Admission lets any user apply the present value. That would block a change of the field, and keep it in a `locked` object
    after its removal. The replicas stay, because that is how a workload is handed to an autoscaler.
    `only` limits the transfer to a result of `exclusive_fields`.
    """
    fields = changed_fields(found, desired, _applied(found, holder))
    if locked:
        fields |= _dropped(found, desired, holder) - REPLICAS
    if only is not None:
        fields = among_digests(fields, only)

    def passing(entry: Manifest) -> Fields:
        return frozenset() if _belongs_to(entry, (holder, *parents)) else fields

    owners = (entry.get("manager", "") for entry in entries_of(found) if fields_of(entry) & passing(entry))
    return Transfer(passing, previous=frozenset(owners), from_subresources=True)


def exclusive_fields(found: Manifest, holder: str, earlier: Digests) -> Digests:
    """The digests of the parent's fields that no client owns, or that are in the `earlier` result.

    A client that owns one of them later has come after the parent. managedFields cannot show that, because users can edit them.
    A field that the parent has yielded to an exception stays in the result.
    """
    applied = without_marks(_applied(found, holder))
    clients = (entry for entry in entries_of(found) if not entry.get("manager", "").startswith(MANAGER_PREFIX))
    yielded = fields_of(*filter(is_permit, entries_of(found)))
    exclusive = (applied - fields_of(*clients)) | among_digests(applied | yielded, earlier)
    return shared_digests(sorted(map(_digest, exclusive))[:MAX_EXCLUSIVE])


def among_digests(fields: Fields, digests: Digests) -> Fields:
    """Those of the fields that are in a result of `exclusive_fields`."""
    known = set(digests)
    return frozenset(field for field in fields if _digest(field) in known)


def _digest(field: Field) -> str:
    return digest_of(field)[:8]


def _applied(found: Manifest, holder: str) -> Fields:
    return fields_of({"fieldsV1": entry_of(found, holder)})


def _dropped(found: Manifest, desired: Desired, holder: str) -> Fields:
    """The parent's fields that the manifest lacks. That includes Copyhold's labels and annotations."""
    applied = _applied(found, holder)
    return applied - rendered(applied, desired.manifest)


def changed_fields(found: Manifest, desired: Desired, fields: Fields) -> Fields:
    """Those of the fields that the manifest replaces with another value. A merged list keeps its other entries instead."""
    manifest = desired.manifest
    containers = containers_of(fields)
    merged = named(*desired.policy.merge_lists)

    def is_replaced(field: Field) -> bool:
        wanted = value_at(manifest, field)
        is_container = field in containers and isinstance(wanted, dict | list)
        return not is_container and wanted != value_at(found, field)

    return within(fields, filter(is_replaced, rendered(with_ancestors(fields), manifest) - merged))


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
    kept = inherited(found, unknown_entry(version), Transfer(lambda entry: staying if entry in leaving else frozenset()))
    rest = Transfer(lambda entry: fields if _belongs_to(entry, local) else frozenset(), claims=fields - staying - of_parents)
    return inherited(kept, own_entry(holder, version), rest), frozenset(map(field_manager, local))
