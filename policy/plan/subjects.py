"""Reads the people in a binding, finds its replacement, and builds the apply that removes some of them."""

from collections.abc import Iterable, Mapping, Set
from dataclasses import dataclass
from math import inf
from typing import NamedTuple

from apis.meta import Key, Manifest, text_at
from apis.record import Record
from policy.plan.decision import Decision, Owner
from policy.plan.write_options import has_merged
from policy.ssa.entries import below, entries_of
from policy.ssa.merge_lists import Member, own_entries
from policy.ssa.ownership import MANAGER_PREFIX, entry_of, extract
from policy.ssa.payload import Desired

_WORKLOADS = {"User": "system:serviceaccount:", "Group": "system:serviceaccounts"}
"""The prefixes of the users and groups that stand for ServiceAccounts."""


class Person(NamedTuple):
    """A user or a group in a binding."""

    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class Subjects:
    """The subjects to which a parent grants access through one live binding."""

    people: frozenset[Person] = frozenset()
    has_workloads: bool = False
    taken: bool = False  # a client that is no parent owns the list, and the parent may not overwrite it
    role: str = ""

    @property
    def only_people(self) -> bool:
        """Whether no workload depends on the binding."""
        return bool(self.people) and not self.has_workloads


def _person(subject: Manifest) -> Person | None:
    kind = text_at(subject, "kind")
    name = text_at(subject, "name")
    return Person(kind, name) if kind in _WORKLOADS and not name.startswith(_WORKLOADS[kind]) else None


def subjects_of(found: Manifest, decision: Decision, owner: Owner) -> Subjects:
    """The subjects of a live binding, without those that other clients have added to a merged, adopted or shared one."""
    item = decision.item
    subjects = found.get("subjects") or ()
    managers = [entry.get("manager", "") for entry in entries_of(found) if below(entry, ["f:subjects"]) is not None]
    taken = False
    if (
        item.record is None
        or not item.record.created
        or decision.source.policy.merge_lists
        or (item.held and has_merged(decision))
    ):
        subjects = own_entries(found, Member(owner.manager, owner.parent), ".subjects")
    elif item.held and not item.record.payload:  # the parent has applied only its labels
        subjects = ()
    elif item.desired is not None and not decision.forces:
        taken = not all(manager.startswith(MANAGER_PREFIX) for manager in managers)

    people = list(map(_person, subjects))
    return Subjects(
        frozenset(filter(None, people)), has_workloads=None in people, taken=taken, role=text_at(found, "roleRef", "name")
    )


def names_in(desired: Desired | None) -> frozenset[str]:
    """The names of the people in a manifest. It may be invalid, so a subject with a misspelled kind counts too."""
    subjects = desired.manifest.get("subjects") if desired else None
    if not isinstance(subjects, list):
        subjects = [subjects]
    return frozenset(text_at(subject, "name") for subject in subjects if text_at(subject, "kind") != "ServiceAccount")


class Replacements:
    """The new bindings that do not exist yet. One replaces another binding only for the people that both name."""

    def __init__(self, desired: Iterable[Desired] = (), records: Mapping[Key, Record] | None = None) -> None:
        self._found: dict[str, dict[str, list[tuple[Key, float]]]] = {}  # by name and namespace: the number of the change
        for target in desired:
            record = (records or {}).get(target.key)
            if record is not None and record.uid:
                continue
            since = record.change.since if record and record.change else inf
            for name in names_in(target):
                self._found.setdefault(name, {}).setdefault(target.key.namespace, []).append((target.key, since))

    def of(self, record: Record, person: Person) -> list[Key]:
        """The replacements of a binding for one person. A binding that had failed before the withdrawal is none."""
        withdrawn = (record.change and record.change.number) or inf
        by_namespace = self._found.get(person.name, {})
        namespaces = (record.key.namespace, "") if record.key.namespace else by_namespace
        return [key for namespace in namespaces for key, since in by_namespace.get(namespace, ()) if since >= withdrawn]


def without_people(found: Manifest, people: Set[Person], owner: Owner) -> Manifest:
    """The apply that removes these people from this version of a binding, and keeps the parent's other fields."""
    owned = extract(found, entry_of(found, owner.manager) or {})
    identity = {
        name: value for name, value in found["metadata"].items() if name in ("name", "namespace", "uid", "resourceVersion")
    }
    subjects = [subject for subject in found.get("subjects") or () if _person(subject) not in people]
    return owned | {"metadata": owned.get("metadata", {}) | identity, "subjects": subjects}
