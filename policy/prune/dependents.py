"""Keeps the garbage collector from deleting a target that must stay, through an owner reference to another target.

A parent renders a database resource and a Secret, and an operator makes the database the owner of the Secret. If the Secret has
`deletion: Orphan`, the deletion of the database waits, or Kubernetes would delete the Secret too.
In this file, an *owner* is always the object that an owner reference names.
"""

from collections.abc import Mapping, Set
from dataclasses import replace

from copyhold.apis.intent import Deletion
from copyhold.apis.meta import Key, Manifest, split_api_version
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.containers import why_own_stays
from copyhold.policy.prune.evidence import Evidence, References
from copyhold.policy.prune.orphans import wait_or_orphan
from copyhold.policy.wording.lists import some

Owners = Mapping[Key, Set[Key]]
"""The targets that the owner references of each target name."""


def must_stay(record: Record, decision: Decision | None) -> bool:
    """Whether a target outlasts its `decision`, and could not just be created again."""
    is_guarded = has_data(record) or record.policy.deletion is Deletion.ORPHAN or record.policy.confirm_deletion
    is_orphaned = decision is not None and decision.verb == Verb.ORPHAN
    return (is_guarded or is_orphaned) and why_own_stays(record, decision, ()) is not None


def owners_of(found: Manifest, records: Mapping[Key, Record]) -> set[Key]:
    """The targets that own a live object."""
    metadata = found["metadata"]
    owners = set()
    for reference in metadata.get("ownerReferences") or ():
        group, _ = split_api_version(reference["apiVersion"])
        for namespace in (metadata.get("namespace", ""), ""):  # an owner is in the same namespace, or cluster-scoped
            key = Key(group, reference["kind"], namespace, reference["name"])
            if key in records and records[key].uid == reference["uid"]:
                owners.add(key)
    return owners


def dependents_by_owner(staying: Set[Key], owners: Owners) -> dict[Key, set[Key]]:
    """For each target, the `staying` ones that it owns directly or through other targets."""
    dependents: dict[Key, set[Key]] = {}
    for key in staying:
        unvisited = list(owners.get(key, ()))
        while unvisited:
            owner = unvisited.pop()
            if owner != key and key not in dependents.setdefault(owner, set()):
                dependents[owner].add(key)
                unvisited += owners.get(owner, ())
    return dependents


def references_in(
    plan: Plan, records: Mapping[Key, Record], staying: Set[Key], owners: Owners, unread: Set[Key]
) -> dict[Key, References]:
    """The references of each removal. The owner references of the `unread` targets could not be read.

    A deletion endangers the unread targets of its namespace, or all of them if it is cluster-scoped.
    An orphan endangers only itself.
    """
    dependents = dependents_by_owner(staying, owners)
    orphans = {removal.key for removal in plan.removals if removal.verb == Verb.ORPHAN}
    unread_in: dict[str, Key] = {}  # one unread target for each namespace, and one of any namespace for ""
    for unread_key in sorted(unread):
        unread_in[unread_key.namespace] = unread_in[""] = unread_key

    def references(removal: Decision) -> References:
        key = removal.key
        owner_records = (records[owner] for owner in owners.get(key, ()) if owner in records and owner not in orphans)
        deletable = frozenset(
            record.uid for record in owner_records if record.created and record.policy.deletion is Deletion.REMOVE
        )
        if removal.verb == Verb.REMOVE:
            return References(dependents.get(key, frozenset()), deletable, unread_in.get(key.namespace))
        is_unread_orphan = key in orphans and key in unread
        return References(frozenset(), deletable, key if is_unread_orphan else None)

    return {removal.key: references(removal) for removal in plan.removals}


def await_dependents(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """A target waits while it owns a target that must stay, or while that is unknown."""
    references = evidence.references[record.key]
    if references.dependents:
        names = some(sorted(map(str, references.dependents)))
        message = f"it is kept while it owns {names}: to delete it first, remove it from their metadata.ownerReferences"
    elif references.unread:
        message = f"it is kept until the API server returns the owner references of {references.unread}"
    else:
        return removal
    return wait_or_orphan(removal, evidence, Reason.CONTENTS_PENDING, message)


def drop_references(removal: Decision, record: Record, evidence: Evidence) -> Decision:
    """An orphan loses its references to the targets that the parent may delete."""
    if removal.verb != Verb.ORPHAN:
        return removal
    return replace(removal, former_owners=evidence.references[record.key].deletable_owners)
