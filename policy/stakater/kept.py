"""Decides which targets of a Template instance outlive it, as they would outlive a Helm release."""

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.contents import CRD
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.plan.ownership.provenance import was_created
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.ownership import Live, controller_of, entry_of, reference_path
from copyhold.policy.ssa.retention import Retention

REFERENCES_CHECKED = "referencesChecked"
"""The status field of a v1 or legacy instance whose kept targets have no owner reference."""


def needs_reference_check(parent: Parent) -> bool:
    """Whether a v1 or legacy instance has targets, and it is unknown whether the kept ones have an owner reference."""
    return "records" in parent.status and not parent.status.get(REFERENCES_CHECKED)


def retention(item: Item, live: Live, owner: Owner) -> Retention:
    """What the instance does with a target that it no longer wants."""
    record = item.record
    if item.key[:2] == CRD and record is not None and not record.templated:
        return Retention.KEEP
    if owner.traits.finalizes_targets:
        return live.retention

    mine = live.held_by(owner.manager)
    is_copy = mine is not None and bool(mine.lineage)  # it has the annotations of its source
    return live.retention if was_created(item, owner) and not is_copy else Retention.DELETE


def is_kept(item: Item, owner: Owner) -> bool:
    """Whether an unwanted target stays because of its policy or its annotations."""
    if item.record is not None and item.record.policy.deletion is Deletion.ORPHAN:
        return True
    return item.live is not None and retention(item, item.live, owner) is not Retention.DELETE


def own_controller(found: Manifest, owner: Owner) -> str:
    """The UID in the controller reference that a v1 instance has set, to itself or to its Template. "" if there is none."""
    controller = controller_of(found)
    if controller is None or owner.traits.finalizes_targets:
        return ""
    uid: str = controller["uid"]
    is_applied = at(entry_of(found, owner.manager) or {}, reference_path(uid)) is not None
    return uid if is_applied or uid == owner.parent else ""


def former_controller(item: Item, found: Manifest, owner: Owner) -> str:
    """The `own_controller` that an orphan must lose: it is kept, or another parent manages it without that reference."""
    uid = own_controller(found, owner)
    others = (entry_of(found, hold.manager) or {} for hold in item.managed_by)
    has_moved = bool(item.managed_by) and all(at(fields, reference_path(uid)) is None for fields in others)
    return uid if has_moved or is_kept(item, owner) else ""
