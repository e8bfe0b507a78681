"""Decides what a local parent may do to an object of the platform, and the reverse. `ranking.py` says which is which.

For example, a GlobalTenantResource and a tenant's TenantResource render the same ConfigMap. The platform's values win. If the
platform also *locks* the object, which means that it protects the whole of it, the tenant's parent can write nothing to it.
With `creation: TakeOver`, the platform *evicts* the local parents: it removes them and their fields from the object.
"""

from collections.abc import Mapping
from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.intent import Creation, Protection
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.ssa.agreement import disputed
from copyhold.policy.ssa.ownership import Holding, Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.wording.lists import some


def possibly_joinable(item: Item) -> tuple[Holding, ...]:
    """The other parents whose object this one may join. The platform joins local parents only if they all transfer it."""
    local = [hold for hold in item.managed_by if hold in item.lower]
    if all(hold.manager in item.transfer_from for hold in local):
        return item.managed_by
    return tuple(hold for hold in item.managed_by if hold not in local)


def locks(hold: Holding, key: Key) -> bool:
    """Whether a parent protects the whole object, and not only its own fields."""
    is_adopted_namespace = key[:2] == ("", "Namespace") and hold.mark != "created"
    return hold.protects and hold.protection != Protection.FIELDS and not is_adopted_namespace


def _lockers(item: Item) -> list[Holding]:
    """The parents that take precedence over this one, and protect the whole object."""
    return [hold for hold in item.protected_by if locks(hold, item.key)]


def unless_locked(decision: Decision, owner: Owner) -> Decision:
    """The decision about a desired target, or Conflict Protected if a parent of higher precedence has locked the object.

    A decision that writes nothing stays if this parent has no fields in the object, or is its only creator.
    """
    item = decision.item
    lockers = _lockers(item)
    if not lockers or item.live is None or decision.reason in (Reason.TERMINATING, Reason.TAKEN_OVER):
        return decision

    shares = item.live.held_by(owner.manager) is not None  # this parent has fields in the object
    is_sole_creator = decision.created and all(hold.mark != "created" for hold in lockers)
    needs_no_write = not decision.writes and decision.verb != Verb.CONFLICT
    if needs_no_write and (is_sole_creator or not shares):
        return decision
    return Decision(item, Verb.CONFLICT, Reason.PROTECTED, _locked_message(lockers, shares=shares), created=decision.created)


def _locked_message(lockers: list[Holding], *, shares: bool) -> str:
    who = some([hold.title for hold in lockers])
    if shares:
        remedy = "remove the target from this parent, or ask the owner of that parent to stop protecting the whole object"
        return advised(f"the object has fields of this parent, but {who} protects it, so they are no longer updated", remedy)
    return advised(f"{who} protects the object, so this parent cannot change it", "give the target another name, or remove it")


def unforceable_conflicts(decision: Decision, conflicts: Mapping[str, str]) -> dict[str, str]:
    """Those conflicts of an apply that it must not force, with their field managers."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    superiors = decision.item.superior_managers
    of_superiors = {field: managers for field, managers in conflicts.items() if superiors.intersection(managers.split(", "))}
    if decision.forces:
        return of_superiors
    return disputed(desired, conflicts) | of_superiors


def is_restricted(owner: Owner, decision: Decision | None) -> bool:
    """Whether admission must check a request of this parent against the platform's protection.

    The check covers every kind of write, and a protection that begins after the plan. For a permit, it covers only an apply to an
    object that is known to be protected. Nothing may refuse a revocation, and admission cannot tell that a permit of an
    earlier release is local.
    """
    if not owner.local:
        return False
    if owner.temporary:
        return decision is not None and decision.item.desired is not None and bool(decision.item.protected_by)
    if decision is None or decision.item.protected_by:
        return True
    is_transferred_by_platform = any(hold.manager in decision.item.transfer_from for hold in decision.item.higher)
    return not is_transferred_by_platform


def release_if_locked(decision: Decision) -> Decision:
    """Release in place of Orphan, if the fields would stay for good in an object that the platform has created and locked."""
    item = decision.item
    if decision.verb != Verb.ORPHAN or has_data(item.record):
        return decision
    is_platforms = any(hold.mark == "created" for hold in _lockers(item))
    return replace(decision, verb=Verb.RELEASE) if is_platforms else decision


def may_be_evicted(item: Item, parent: Parent) -> bool:
    """Whether the platform seems to have taken the object: a superior protects it, and it no longer names this parent.

    A user can forge both signs, so the caller looks for the proof in the superior's inventory.
    """
    live = item.live
    if live is None or not item.protected_by or live.held_by(parent.manager) is not None:
        return False
    return all(origin.parent != parent.uid for origin in live.origins)


def is_evicting(item: Item, live: Live, owner: Owner) -> bool:
    """Whether this parent has inherited the entries of local parents, and was interrupted before its apply."""
    is_pending = item.record is not None and item.record.pending
    return is_pending and bool(live.taken_from) and not live.holdings and owner.manager in live.appliers


def evicts(item: Item, desired: Desired) -> bool:
    """Whether an edit of a locked target with `creation: TakeOver` removes the local parents that share it."""
    policy = desired.policy
    record = item.record
    if not item.lower or record is None or item.kept_by:
        return False
    locks_object = policy.protect and policy.protection is not Protection.FIELDS
    if policy.creation is not Creation.TAKE_OVER or not locks_object:
        return False

    # Only an edit evicts, so that a resync never removes a tenant's fields.
    policy_changed = record.policy.creation is not Creation.TAKE_OVER
    return policy_changed or _has_manifest_changed(record, desired)


def _has_manifest_changed(record: Record, desired: Desired) -> bool:
    """Whether the manifest differs from the last attempted one. It counts as changed if `seen` has lost the conflict."""
    if record.reason == Reason.FIELD_TAKEN and record.seen is not None:
        return record.conflict is None or record.conflict.payload != desired.digest
    return record.payload not in ("", desired.digest)


def managers_to_overwrite(item: Item, owner: Owner) -> list[str]:
    """The local parents whose values an update overwrites.

    An unchanged conflict stays, so that an upgrade alone overwrites nothing. A permit must get its approved values at once.
    """
    stays = _has_unchanged_conflict(item) and not owner.temporary
    return [] if stays else [hold.manager for hold in item.lower]


def _has_unchanged_conflict(item: Item) -> bool:
    """Whether the last apply had a conflict, and neither the manifest nor the object has changed since."""
    if item.record is None or item.desired is None or item.live is None or item.transfer_from:
        return False
    conflict = item.record.conflict
    return conflict is not None and (conflict.payload, conflict.version) == (item.desired.digest, item.live.version)


def sharing_note(item: Item, live: Live | None, owner: Owner) -> str:
    """Names the local parents that still have fields in an object which this parent has locked. "" if there are none."""
    if not item.lower or live is None or item.desired is None:
        return ""
    mine = live.held_by(owner.manager)
    sharing = [hold.title for hold in item.lower if live.held_by(hold.manager) is not None]
    if not sharing or mine is None or not locks(mine, item.key):
        return ""

    removal = "remove the target from that parent"
    if owner.traits.has_groups:
        is_taking = item.desired.policy.creation is Creation.TAKE_OVER
        edit = "change the target's manifest" if is_taking else "set policy.creation: TakeOver"
        removal = f"{edit} to remove them, or set policy.protection: {Protection.FIELDS} to allow them"
    return f"{some(sharing)} has fields in the protected object: {removal}"
