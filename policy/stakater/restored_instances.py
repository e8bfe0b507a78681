"""Recognises the objects that a Template instance had applied before it lost its inventory, as in a restore from a backup.

An instance adopts any object, and its targets have no origin annotation. The parent label, which every release writes, is enough:
a user who can forge it can also edit or delete the object.
"""

from collections.abc import Callable
from datetime import datetime

from copyhold.apis.instance_keys import INSTANCE_REF
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ORIGIN_PREFIX, PARENT_PREFIX, Manifest
from copyhold.apis.record import Record
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.postponing.restore import age, is_restored, was_restored
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.ssa.ownership import Live, observe

RESTORE_TIME = 3600.0
"""For this many seconds after its restore, a cluster-scoped instance is assumed to select the same namespaces as before."""


def may_be_restored(item: Item, parent: Parent) -> bool:
    """Whether the object exists, and the inventory or its managedFields show no apply to it."""
    desired = item.desired
    live = item.live
    if desired is None or live is None or live.terminating:
        return False
    return live.held_by(parent.manager) is None or (desired.keeps_content and not _was_applied(item.record, live))


def _was_applied(record: Record | None, live: Live) -> bool:
    return record is not None and record.uid == live.uid and bool(record.payload)


def earlier_instance(
    found: Manifest, record: Record | None, parent: Parent, exists: Callable[[str], bool], now: datetime
) -> Origin | None:
    """The origin that the object's metadata shows for this instance or its predecessor. None if the object is new to it."""
    live = observe(found)
    labels = found["metadata"].get("labels") or {}
    annotations = found["metadata"].get("annotations") or {}
    marks = {key.removeprefix(PARENT_PREFIX): mark for key, mark in labels.items() if key.startswith(PARENT_PREFIX)}
    proven = {hold.parent for hold in live.holdings}
    v2 = parent.traits.finalizes_targets

    def is_from_backup(uid: str) -> bool:
        # With its owner reference, it is the object of a deleted instance and waits for the garbage collector.
        return uid not in proven or was_restored(found) or (RESTORE_LABEL in labels and live.controller != uid)

    overwritten = RESTORE_LABEL in labels and bool(marks) and parent.uid not in marks
    if _was_applied(record, live) and not overwritten:
        return None
    if parent.uid in marks:
        # An interrupted first apply is repeated, so that all objects get the same generated values.
        interrupted = record is not None and record.pending and not is_from_backup(parent.uid)
        return None if interrupted else Origin(parent.uid, "", marks[parent.uid] == "created")

    if v2 and annotations.get(INSTANCE_REF, "").partition("/")[2] != parent.name:
        return None
    for uid, mark in sorted(marks.items()):
        is_deleted_instance = not exists(uid) and f"{ORIGIN_PREFIX}{uid}" not in annotations
        if is_deleted_instance and (is_restored(parent) or is_from_backup(uid)):
            return Origin(uid, "", mark == "created")

    # Copyhold has never labelled the objects of an instance that was already frozen under Stakater's Template Operator.
    together = not marks and RESTORE_LABEL in labels and RESTORE_LABEL in parent.labels
    if not together:
        return None
    same_namespaces = parent.kind.namespaced or age(parent.object, now) < RESTORE_TIME
    return Origin(parent.uid, "", v2) if same_namespaces else None
