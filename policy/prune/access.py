"""Decides whose access ends in a binding that a reconcile could neither remove nor apply, and describes the access that waits.

A user removes Alice from a RoleBinding, but the apply fails, or the removal of the binding waits. Alice is then *withdrawn*, and
still has access. Copyhold removes her from the live binding alone, unless the cause is one for which her access must wait.
The condition RevocationPending reports the access that waits.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import NamedTuple

from copyhold.apis.intent import Deletion
from copyhold.apis.meta import Key, text_at
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.plan.changes import withdrawal
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.deletion import orphans_all
from copyhold.policy.plan.subjects import Person, Replacements, Subjects, granted_people, names_in
from copyhold.policy.prune.evidence import InventoryView
from copyhold.policy.prune.handover import SHORT_WAIT
from copyhold.policy.prune.spec_groups import SpecGroups
from copyhold.policy.wording.lists import some

MAX_PEOPLE = 20
"""How many people a message names for one cause."""

_WAITS = {
    Reason.CORDONED: "the parent is cordoned: set spec.cordoned: false",
    Reason.UNRESOLVED: "the parent cannot render, so it cannot tell who has left: correct the error in the condition Ready",
    Reason.ORPHAN_UNMATCHED: "the group may have changed to deletion: Orphan: correct the error in the condition Ready",
    Reason.NAMESPACE_CORDONED: "Capsule has cordoned the namespace: uncordon its Tenant",
    Reason.PRUNE_BLOCKED: (
        "the namespace is deselected, and the delete budget blocks the removal: "
        "select it again, or confirm the removal as the condition PruneBlocked says"
    ),
    Reason.ROLLOUT_PENDING: (
        "the change waits for its wave: set policy.rollout: Immediate in its group; "
        "if the access remains, restore the previous group with that policy, and then repeat the edit"
    ),
}
"""The causes for which withdrawn access waits without a limit, with their remedies."""

_OLD_ROLE = "the binding still has its previous role: follow the remedy in the condition Ready"
_UNMET = "policy.condition is false, so the binding is not updated: move it to a group without a condition"
_TAKEN = "another client has changed the subjects: remove those who have left from the binding, or set policy.force: true"


class Unfinished(NamedTuple):
    """The decision about a binding, and the reason why it has not taken effect."""

    decision: Decision
    cause: Reason


@value_class
class Revocation:
    """The people who keep withdrawn access through one binding, and why."""

    people: frozenset[Person]
    reason: Reason
    message: str


class Verdict(NamedTuple):
    """The people to remove from a binding now, and those who wait."""

    ending: frozenset[Person] = frozenset()
    waiting: Revocation | None = None


def is_unapplied(decision: Decision) -> bool:
    """Whether a rendered target has a manifest that it has not received."""
    desired = decision.item.desired
    record = decision.item.record
    if desired is None:
        return False
    if decision.reason == Reason.CONDITION_NOT_MET:
        return record is not None and bool(record.uid) and record.payload != desired.digest
    return record is None or not record.uid or record.payload != desired.digest


@dataclass(frozen=True)
class AccessRule:
    """The rule for the bindings of one parent."""

    inventory: InventoryView
    replacements: Replacements
    now: datetime
    has_left: Callable[[Record], bool]  # whether the namespace or Tenant of a target is no longer selected
    why_reserved: Callable[[Record], str] = lambda _record: ""  # why a removal in a reserved namespace needs a confirmation

    @cached_property
    def _groups(self) -> SpecGroups:
        return SpecGroups(self.inventory.parent)

    def concerns(self, decision: Decision) -> bool:
        """Whether a binding may still grant access that the parent has withdrawn."""
        item = decision.item
        record = self.inventory.records.get(decision.key)
        if record is None or not record.uid or record.gone:
            return False
        if item.namespace_terminating and not (item.live and item.live.terminating):  # unless a finalizer keeps the binding
            return False
        if item.desired is not None or not item.known:
            return True
        return record.policy.deletion is Deletion.REMOVE and not orphans_all(self.inventory.parent)

    def judge(self, unfinished: Unfinished, subjects: Subjects) -> Verdict:
        """Decide which withdrawn people lose their access now, in a binding that the rule `concerns`."""
        decision, cause = unfinished
        record = self.inventory.records.get(decision.key)
        wanted = names_in(decision.item.desired) | decision.item.named if decision.item.known else frozenset()
        withdrawn = frozenset(person for person in subjects.people if person.name not in wanted)
        if record is None:
            return Verdict()

        # If the subjects may be another client's, only the people whom the parent has applied (`record.people`) are withdrawn.
        condition_is_false = decision.item.condition is False
        client_controls_subjects = condition_is_false and subjects.owned_by_client and not decision.forces
        if record.people is not None and (condition_is_false or subjects.owned_by_client):
            withdrawn = granted_people(record, withdrawn)
        elif client_controls_subjects:
            return Verdict()

        # A new role needs a new binding. Until that exists, everyone in the old one keeps the previous role.
        changes_role = _changes_role(decision, subjects)
        if changes_role and cause == Reason.TERMINATING:  # a finalizer delays the replacement
            return Verdict(granted_people(record, subjects.people) if subjects.owned_by_client else subjects.people)
        if changes_role and cause in _WAITS:
            withdrawn = subjects.people  # all lose the previous role, also those whom the manifest still names
        elif changes_role and not (condition_is_false or subjects.owned_by_client):
            staying = subjects.people - withdrawn
            return Verdict(withdrawn, Revocation(staying, cause, _OLD_ROLE) if staying else None)

        if not withdrawn:
            return Verdict()
        return self._divide(unfinished, record, withdrawn, owned_by_client=subjects.owned_by_client)

    def _divide(self, unfinished: Unfinished, record: Record, withdrawn: frozenset[Person], *, owned_by_client: bool) -> Verdict:
        """Divide the withdrawn people into those who lose their access now, and those who wait. The first cause decides."""
        decision, cause = unfinished
        if decision.item.condition is False and record.people is None:
            return Verdict(waiting=Revocation(withdrawn, Reason.CONDITION_NOT_MET, _UNMET))

        # It may be unclear whether the parent wants to end this access at all.
        if decision.item.desired is None and decision.key in self.inventory.unmatched:
            cause = Reason.ORPHAN_UNMATCHED
        if not decision.item.known and cause not in _WAITS:
            cause = Reason.UNRESOLVED

        if cause == Reason.PRUNE_BLOCKED:  # the delete budget delays access only in a deselected namespace
            if self._groups.is_deselected(record, self.has_left):
                return self._divide_deselected(record, withdrawn, cause, owned_by_client=owned_by_client)
        elif cause in _WAITS:
            return Verdict(waiting=Revocation(withdrawn, cause, _WAITS[cause]))
        if decision.item.desired is None and (why := self.why_reserved(record)):
            remedy = "confirm the removal with the digest in the condition PruneBlocked"
            return Verdict(waiting=Revocation(withdrawn, Reason.CONFIRMATION_PENDING, f"{why}: {remedy}"))
        if owned_by_client and record.people is None:
            return Verdict(waiting=Revocation(withdrawn, Reason.FIELD_TAKEN, _TAKEN))
        if cause == Reason.HANDOVER_PENDING and self._is_new_transfer(record):
            return Verdict(waiting=Revocation(withdrawn, cause, f"another parent has {SHORT_WAIT:.0f} s to take it over"))

        # The access ends now, except for the people whose new binding is not applied yet.
        replaced = frozenset(person for person in withdrawn if self.replacements.of(record, person))
        message = "the binding that replaces it is not applied: correct the cause in the condition Ready, or remove that binding"
        return Verdict(withdrawn - replaced, Revocation(replaced, Reason.REPLACEMENT_PENDING, message) if replaced else None)

    def _divide_deselected(
        self, record: Record, withdrawn: frozenset[Person], cause: Reason, *, owned_by_client: bool
    ) -> Verdict:
        """The selector may be a mistake, so only the people whom no group of the spec names any more lose their access."""
        can_end = record.people is not None or not owned_by_client
        ending = frozenset(person for person in withdrawn if can_end and not self._groups.may_name(person.name))
        waiting = withdrawn - ending
        return Verdict(ending, Revocation(waiting, cause, _WAITS[cause]) if waiting else None)

    def _is_new_transfer(self, record: Record) -> bool:
        """Whether the binding has waited for another parent for less than `SHORT_WAIT`."""
        change = withdrawal(record)
        if change is None or not change.transfer_since:
            return False
        return (self.now - parse_time(change.transfer_since)).total_seconds() < SHORT_WAIT


def _changes_role(decision: Decision, subjects: Subjects) -> bool:
    desired = decision.item.desired
    return desired is not None and text_at(desired.manifest, "roleRef", "name") != subjects.role


def describe_revocations(revocations: Mapping[Key, Revocation]) -> str:
    """The message of the condition RevocationPending."""
    by_reason: dict[Reason, list[Key]] = {}
    for key in sorted(revocations):
        by_reason.setdefault(revocations[key].reason, []).append(key)

    texts = []
    for keys in by_reason.values():
        people = sorted({str(person) for key in keys for person in revocations[key].people})
        bindings = some(list(map(str, keys)))
        texts.append(f"the access of {some(people, MAX_PEOPLE)} remains in {bindings}: {revocations[keys[0]].message}")
    return "; ".join(texts)
