"""Decides what happens to a leftover: a target whose permit no longer exists, after a restore or a forced deletion.

| Leftover | Verb |
| --- | --- |
| before its end | Skip; a permit without an end has ended with its deletion; see also `with_actual_end` |
| `deletion: Orphan` | Orphan |
| created, and no existing permit continues it | Remove, at the last end of its deleted permits |
| adopted, needed by the cluster, or continued by an existing permit | Release |
| adopted, without its managedFields entry, but with a record of the added fields | Release, with the reason Restored |
| to be released, with neither that entry nor that record | Conflict; Orphan if a permit continues it |
| written by a release that did not record `policy.deletion`, unless it is a role or a binding | Conflict |

Conflict means that an administrator must decide.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from copyhold.apis.meta import RBAC, Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.cluster_objects import belongs_to_cluster
from copyhold.policy.kube.contents import STORAGE_KINDS
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.permit_marks import PermitMarks

UNKNOWN_POLICY = "an earlier release wrote it, so its policy.deletion is unknown: delete it, or keep it"
UNKNOWN_FIELDS = "its managedFields do not show which fields the permit applied: remove these fields by hand, then keep it"

ENTRIES_DELAY = timedelta(seconds=5)
"""How long Velero may take to restore the managedFields of an object that it has created."""


def with_actual_end(permit: PermitMarks, key: Key, *, finished: bool) -> PermitMarks:
    """Drop the end time if the permit has `finished`, or if the target is restored. Restored storage is not deleted early."""
    deletes_data = permit.created and key.kind in STORAGE_KINDS
    return replace(permit, until="") if finished or (permit.restored and not deletes_data) else permit


def has_ended(permit: PermitMarks, now: datetime) -> bool:
    """Whether the access of a deleted permit has ended. An invalid end time counts as passed."""
    try:
        return not permit.until or now >= parse_time(permit.until)
    except ValueError:
        return True


def awaits_entries(decision: Decision, metadata: Manifest, now: datetime) -> bool:
    """Whether Velero may still restore the permit's entry. After a release, that entry would conflict with later applies."""
    if decision.reason != Reason.RESTORED or RESTORE_LABEL not in metadata["labels"]:
        return False
    return now < parse_time(metadata["creationTimestamp"]) + ENTRIES_DELAY


def decide_leftover(
    item: Item, permit: PermitMarks, deleted: Sequence[PermitMarks], now: datetime, controller_namespace: str = ""
) -> Decision:
    """Choose the verb for one of the `deleted` permits of a live target."""
    assert item.live is not None  # noqa: S101 - a leftover is found as a live object
    if not has_ended(permit, now):
        return Decision(item, Verb.SKIP, Reason.WAITING)
    if item.live.terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING)
    if not permit.title and item.key.group != RBAC:
        return Decision(item, Verb.CONFLICT, Reason.UNRESOLVED, UNKNOWN_POLICY)

    is_continued = bool(item.proving(Proof.SUCCESSOR))
    stays = is_continued or not permit.created or belongs_to_cluster(item.key, controller_namespace)
    releasable = stays and not permit.orphan and item.live.held_by(permit.manager) is not None
    if releasable:
        return Decision(item, Verb.RELEASE, Reason.NOT_WANTED)

    if not all(has_ended(other, now) for other in deleted):  # Remove and Orphan would end the other permits too
        return Decision(item, Verb.SKIP, Reason.WAITING)
    if permit.orphan and not all(other.orphan for other in deleted):  # Orphan would remove the annotations of the others
        return Decision(item, Verb.SKIP, Reason.WAITING)

    if permit.orphan or is_continued:
        return Decision(item, Verb.ORPHAN, Reason.NOT_WANTED)
    if permit.has_record:
        return Decision(item, Verb.RELEASE, Reason.RESTORED)
    if stays:
        return Decision(item, Verb.CONFLICT, Reason.UNRESOLVED, UNKNOWN_FIELDS)
    return Decision(item, Verb.REMOVE, Reason.NOT_WANTED, created=True)
