"""The evidence on which the gates judge a removal. No field has a default, so missing evidence never means "delete"."""

from collections.abc import Callable, Container, Mapping, Sequence, Set
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.record import PendingChange, Record
from copyhold.apis.values import value_class
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.subjects import Person, Replacements
from copyhold.policy.platforms import Preset
from copyhold.policy.prune.confirm_settings import ConfirmSettings
from copyhold.policy.prune.containers import Content
from copyhold.policy.prune.reserved import Reservations
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.tenancy import Tenancy


@value_class
class Claim:
    """Another parent renders a target, may render it, or shares it."""

    parent: str  # its UID
    title: str
    tenant: bool  # the parent is namespaced, so a tenant can write it
    rendered: bool = True  # False if its templates could not be rendered
    named: bool = True  # it renders the target, or its spec names the target
    permitted: bool | None = True  # False if it is a tenant's parent that could not create the object; None if that is unknown
    via: Key | None = None  # its source for the target, if that is a copy too
    shares: bool = False  # it already manages the object
    by_failed_item: bool = False  # only an item that cannot be rendered may want the object


class References(NamedTuple):
    """The owner references between a target and the other targets of its parent."""

    dependents: Set[Key]  # those that must stay, and that the garbage collector would delete with it
    deletable_owners: frozenset[str]  # the UIDs of its owners that the parent may delete
    unread: Key | None  # a target whose references could not be read, and which the removal may endanger


class InventoryView(NamedTuple):
    """A parent and its records, after the applies."""

    parent: Parent
    records: RecordIndex
    leaving: Container[Key]  # all targets that are no longer wanted
    unmatched: Mapping[Key, str]  # why a target may belong to a group that changed to Orphan


class Applies(NamedTuple):
    """The applies for which a removal can wait."""

    units: Container[str]  # all units in the parent's scope
    has_left: Callable[[Record], bool]  # whether its namespace or Tenant is no longer served
    postponed: Callable[[Decision], bool]  # whether it waits for a later wave
    replacements: Replacements  # the unapplied bindings that replace a person's access


NO_APPLIES = Applies((), has_left=lambda _record: True, postponed=lambda _decision: False, replacements=Replacements())
"""For targets that nothing will replace: their parent is deleted, their namespace has left, or all applies have succeeded."""


@dataclass(frozen=True, kw_only=True)
class Evidence:
    """The inputs of the gates."""

    inventory: InventoryView
    applies: Applies
    owner: Owner
    now: datetime
    tenancy: Tenancy
    settings: ConfirmSettings
    people: Mapping[Key, frozenset[Person]]  # the users and groups of each binding on which no workload depends
    blocks_namespace: bool  # the parent and its namespace are being deleted

    # These are read only for the removals that reach their gate. The gate fails for a removal without an entry.
    claims: Mapping[Key, Sequence[Claim]]
    contents: Mapping[Key, Sequence[Content]]  # what must stay in a Namespace or a CRD
    references: Mapping[Key, References]
    in_deletable_container: Mapping[Key, bool]  # whether a parent could delete the Namespace or CRD of an orphan
    preset: Preset  # the settings for the cluster's platform, such as its reserved namespaces

    @property
    def parent(self) -> Parent:
        """The parent of the removals."""
        return self.inventory.parent

    @property
    def leaves_data(self) -> bool:
        """Whether the parent is deleted, and must not wait for a user."""
        return leaves_data(self.parent)

    @cached_property
    def reservations(self) -> Reservations:
        """The rule for the namespaces of a detected platform."""
        return Reservations(self.parent, self.tenancy, self.preset)

    @cached_property
    def unfinished(self) -> Mapping[str, Sequence[tuple[Record, PendingChange]]]:
        """The new and changed targets that are not Ready, by unit."""
        found: dict[str, list[tuple[Record, PendingChange]]] = {}
        for record in self.inventory.records.failed.values():
            if record.change is not None and record.change.payload:
                found.setdefault(record.unit, []).append((record, record.change))
        return found


def leaves_data(parent: Parent) -> bool:
    """Whether a parent is deleted, and leaves its unconfirmed data behind. An owner of the library waits instead."""
    return parent.deleting and parent.traits.is_resource
