"""Reads the people in a binding, finds its replacement, and builds the write that removes some of them.

If a user leaves the `subjects` of a RoleBinding, that access must end even while the rest of the change waits or fails.
Copyhold then removes only this person from the live binding. `Record.people` has a digest of each person whom the parent has
applied, which tells them from those whom another client has added.
"""

from collections.abc import Iterable, Mapping, Set
from math import inf
from typing import NamedTuple

from copyhold.apis.intent import Deletion
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.record import Digests, Record, shared_digests
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.apply_body import has_merged
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.render.items import may_replace
from copyhold.policy.ssa.entries import below, entries_of, pinned
from copyhold.policy.ssa.merge_lists import Member, own_entries
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, entry_of, extract, observe
from copyhold.policy.ssa.payload import Desired, digest_of

_WORKLOADS = {"User": "system:serviceaccount:", "Group": "system:serviceaccounts"}
"""The prefixes of the users and groups that stand for ServiceAccounts."""

MAX_RECORDED = 50
"""The maximum number of people in a record. With more, a full TargetRecord could exceed the size limit of etcd."""

EDITOR = "copyhold-edited-subjects"
"""The field manager of subjects that a user has edited. If the parent owned them, its next apply would undo the edit."""


class Person(NamedTuple):
    """A user or a group in a binding."""

    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"

    @property
    def digest(self) -> str:
        """The person in `Record.people`."""
        return digest_of(str(self))[:8]


@value_class
class Subjects:
    """The subjects to which a parent grants access through one live binding."""

    people: frozenset[Person] = frozenset()
    has_workloads: bool = False
    owned_by_client: bool = False  # a client that is no parent owns the list, and the parent may not overwrite it
    role: str = ""

    @property
    def only_people(self) -> bool:
        """Whether no workload depends on the binding."""
        return bool(self.people) and not self.has_workloads


def _person(subject: Manifest) -> Person | None:
    """The subject as a person, or None if it stands for ServiceAccounts."""
    kind = text_at(subject, "kind")
    name = text_at(subject, "name")
    return Person(kind, name) if kind in _WORKLOADS and not name.startswith(_WORKLOADS[kind]) else None


def subjects_of(found: Manifest, decision: Decision, owner: Owner) -> Subjects:
    """The subjects of a live binding, without those that other clients have added to a merged, adopted or shared one."""
    item = decision.item
    subjects = found.get("subjects") or ()
    owned_by_client = False
    if item.record is None or not item.record.created or _shares_subjects(decision):
        subjects = own_entries(found, Member(owner.manager, owner.parent), ".subjects")
    elif item.managed_by and not item.record.payload:  # the parent has applied only its labels
        subjects = ()
    elif item.desired is not None and not (decision.forces and item.condition is True):  # no forced apply will follow
        owned_by_client = _is_edited(found)

    people = list(map(_person, subjects))
    return Subjects(
        frozenset(filter(None, people)),
        has_workloads=None in people,
        owned_by_client=owned_by_client,
        role=text_at(found, "roleRef", "name"),
    )


def _shares_subjects(decision: Decision) -> bool:
    """Whether the subjects may be a merged list, in which only some entries are this parent's."""
    return bool(decision.source.policy.merge_lists or (decision.item.managed_by and has_merged(decision)))


def _is_edited(found: Manifest) -> bool:
    """Whether a client that is no parent owns the subjects."""
    managers = (entry.get("manager", "") for entry in entries_of(found) if below(entry, ["f:subjects"]) is not None)
    return not all(manager.startswith(MANAGER_PREFIX) for manager in managers)


def recorded_people(applied: Desired, owner: Owner) -> Digests | None:
    """The digests of the people in an applied binding, for `Record.people`. None if they are not recorded."""
    if not is_binding(applied.key) or not owner.traits.has_groups:
        return None
    people = set(filter(None, map(_person, applied.manifest.get("subjects") or ())))
    return shared_digests({person.digest for person in people}) if len(people) <= MAX_RECORDED else None


def revokes_people(record: Record) -> bool:
    """Whether the removal of this target is known to end the access of a user or a group."""
    return bool(record.people) and record.policy.deletion is Deletion.REMOVE


def loses_people(record: Record, desired: Desired, owner: Owner) -> bool:
    """Whether a manifest may lack one of the applied people. A large binding does not record them."""
    if record.people is None:
        return is_binding(record.key) and bool(record.uid)
    return not set(record.people).issubset(recorded_people(desired, owner) or ())


def recorded_without(record: Record, removed: Set[Person]) -> Digests | None:
    """`Record.people` without the people who were removed. If a user adds them again, they do not count as the parent's."""
    if record.people is None:
        return None
    return shared_digests(set(record.people) - {person.digest for person in removed})


def granted_people(record: Record, people: Set[Person]) -> frozenset[Person]:
    """Those of the people whom the parent is known to have applied."""
    digests = record.people or ()
    return frozenset(person for person in people if person.digest in digests)


def removable_by_controller(found: Manifest, record: Record, people: frozenset[Person], owner: Owner) -> frozenset[Person]:
    """Those of the people whom the controller may remove with its own permissions: it only undoes the parent's grants."""
    if not owner.traits.in_controller or observe(found).held_by(owner.manager) is None:
        return frozenset()
    if record.people is not None:
        return granted_people(record, people)
    return people if record.created and not _is_edited(found) else frozenset()


def names_in(desired: Desired | None) -> frozenset[str]:
    """The names of the people in a manifest. It may be invalid, so a subject with a misspelled kind counts too."""
    subjects = desired.manifest.get("subjects") if desired else None
    if not isinstance(subjects, list):
        subjects = [subjects]
    return frozenset(text_at(subject, "name") for subject in subjects if text_at(subject, "kind") != "ServiceAccount")


class Replacements:
    """The new bindings that do not exist yet. One replaces another binding only for the people that both name."""

    def __init__(self, desired: Iterable[Desired] = (), records: Mapping[Key, Record] | None = None) -> None:
        # By the name of a person, and then by namespace: each new binding, with the number of the plan that first tried it.
        self._found: dict[str, dict[str, list[tuple[Desired, float]]]] = {}
        for target in desired:
            record = (records or {}).get(target.key)
            if record is not None and record.uid:
                continue
            since = record.change.since if record and record.change else inf  # an untried binding is later than any withdrawal
            for name in names_in(target):
                self._found.setdefault(name, {}).setdefault(target.key.namespace, []).append((target, since))

    def of(self, record: Record, person: Person) -> list[Key]:
        """The new bindings that replace a withdrawn binding for one person.

        A new binding that was already failing before the withdrawal does not count.
        """
        withdrawn = (record.change and record.change.number) or inf
        by_namespace = self._found.get(person.name, {})
        # A RoleBinding is replaced in its namespace or by a ClusterRoleBinding, and a ClusterRoleBinding anywhere.
        namespaces = (record.key.namespace, "") if record.key.namespace else by_namespace
        found = (entry for namespace in namespaces for entry in by_namespace.get(namespace, ()))
        return [target.key for target, since in found if since >= withdrawn and may_replace(target, record)]


def without_people(found: Manifest, people: Set[Person], owner: Owner) -> Manifest:
    """The apply that removes these people from this version of a binding, and keeps the parent's other fields."""
    owned = extract(found, entry_of(found, owner.manager) or {})
    identity = {
        name: value for name, value in found["metadata"].items() if name in ("name", "namespace", "uid", "resourceVersion")
    }
    return owned | {"metadata": owned.get("metadata", {}) | identity, "subjects": _remaining_subjects(found, people)}


def patch_without_people(found: Manifest, people: Set[Person]) -> list[Manifest]:
    """The JSON patch that removes these people. Unlike `without_people`, it does not make the parent own the subjects."""
    return pinned(found, [{"op": "add", "path": "/subjects", "value": _remaining_subjects(found, people)}])


def _remaining_subjects(found: Manifest, people: Set[Person]) -> list[Manifest]:
    return [subject for subject in found.get("subjects") or () if _person(subject) not in people]
