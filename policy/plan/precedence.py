"""Ranks the other parents of an object. A parent is *local* if a tenant can write it; all others belong to the platform.

| This parent | `Item.above`: it never overwrites their fields | `Item.below`: it overwrites their fields |
| --- | --- | --- |
| platform | none | the local parents |
| local | the platform; a strict Template; a permit that has created the object; the protecting parents of another Tenant | none |

The other local parents of a team are its equals. So is a local permit that has the same ServiceAccount, which protection exempts.
Two local permits are equals too, because one may continue the other.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cache

from apis.intent import Creation, Identity, Protection
from apis.kind import EVERY, Parent, parents
from apis.meta import Key, text_at
from apis.reasons import Reason
from apis.record import Record
from apis.seen import ConflictBasis
from policy.kube.contents import has_data
from policy.plan.decision import Decision, Item, Owner, Verb
from policy.plan.failures import some
from policy.ssa.agreement import disputed
from policy.ssa.ownership import MANAGER_PREFIX, Holding, Live, field_manager
from policy.ssa.payload import Desired
from policy.tenancy import Tenancy

ParentOf = Callable[[str], Parent | None]


def ranked(item: Item, parent: Parent, account: Identity, parent_of: ParentOf, world: Tenancy) -> Item:
    """The item, with the other parents that take precedence over this one, or over which it takes precedence."""
    holdings = item.live.others(parent.manager) if item.live else ()
    if not holdings:
        return item
    others = [hold for hold in holdings if not _is_forged(hold, parent, parent_of(hold.parent))]
    item = replace(item, held=tuple(hold for hold in item.held if hold in others))

    def titled(hold: Holding) -> Holding:
        return replace(hold, title=_title(hold, parent_of(hold.parent), parent, world))

    if not parent.is_local:
        return replace(item, below=tuple(titled(hold) for hold in others if _is_local(hold, parent_of(hold.parent))))
    rivals = (hold for hold in others if not _is_local_permit_of(account, parent_of(hold.parent)))
    above = (hold for hold in rivals if _is_above(hold, item, parent, parent_of(hold.parent), world))
    return replace(item, above=tuple(map(titled, above)))


def _is_forged(hold: Holding, parent: Parent, other: Parent | None) -> bool:
    """Whether a user has applied the label of a parent under the field manager of another kind."""
    return hold.parent == parent.uid or (other is not None and other.manager != hold.manager)


@cache
def _local_houses() -> frozenset[str]:
    """The `Holding.house` of the kinds whose objects are all local."""
    local = (kind for kind in parents(EVERY) if kind.namespaced and kind.of_platform is None)
    return frozenset(f"{kind.field_manager}/{kind.kind.lower()}" for kind in local)


def _is_local(hold: Holding, other: Parent | None) -> bool:
    return hold.house in _local_houses() if other is None else other.is_local


def _is_local_permit_of(account: Identity, other: Parent | None) -> bool:
    if other is None or not (other.is_local and other.traits.temporary):
        return False
    return account == Identity(*(text_at(other.status, "request", "impersonation", field) for field in ("namespace", "name")))


def _is_above(hold: Holding, item: Item, parent: Parent, other: Parent | None, world: Tenancy) -> bool:
    """Whether another parent takes precedence over a local one. The protection of a deleted parent stays in force."""
    if not _is_local(hold, other):
        return hold.protects or hold in item.held
    if not hold.protects or hold not in item.held:
        return False
    if not hold.manager.startswith(MANAGER_PREFIX):  # the instance of a strict Template
        return True
    if other is not None and other.traits.temporary and hold.mark == "created":
        return not parent.traits.temporary
    return not _is_same_team(parent.namespace, item.key.namespace, world)


def _is_same_team(first: str, second: str, world: Tenancy) -> bool:
    return first == second or (first in world.owner and world.owner[first] == world.owner.get(second))


def _title(hold: Holding, other: Parent | None, parent: Parent, world: Tenancy) -> str:
    if other is None:
        return f"the {hold.house.rpartition('/')[2]} with UID {hold.parent}"
    is_hidden = parent.is_local and other.is_local and not _is_same_team(parent.namespace, other.namespace, world)
    return f"a {other.kind.kind} of another team" if is_hidden else str(other)


def possible_kin(item: Item) -> tuple[Holding, ...]:
    """The other parents whose object this one may join. The platform joins local parents only if they all offer it."""
    local = [hold for hold in item.held if hold in item.below]
    if all(hold.manager in item.offered_by for hold in local):
        return item.held
    return tuple(hold for hold in item.held if hold not in local)


def locks(hold: Holding, key: Key) -> bool:
    """Whether a parent protects the whole object, and not only its own fields."""
    is_adopted_namespace = key[:2] == ("", "Namespace") and hold.mark != "created"
    return hold.protects and hold.protection != Protection.FIELDS and not is_adopted_namespace


def _lockers(item: Item) -> list[Holding]:
    return [hold for hold in item.guards if locks(hold, item.key)]


def unless_locked(decision: Decision, owner: Owner) -> Decision:
    """Conflict Protected in place of the decision about a desired target, if the platform protects the whole object.

    A parent that has created the object alone is in conflict only when it has to write.
    """
    item = decision.item
    lockers = _lockers(item)
    if not lockers or item.live is None or decision.reason in (Reason.TERMINATING, Reason.TAKEN_OVER):
        return decision

    shares = item.live.held_by(owner.manager) is not None
    is_author = decision.created and all(hold.mark != "created" for hold in lockers)
    is_idle = not decision.writes and decision.verb != Verb.CONFLICT
    if is_idle and (is_author or not shares):
        return decision
    return Decision(item, Verb.CONFLICT, Reason.PROTECTED, _locked_message(lockers, shares=shares), created=decision.created)


def _locked_message(lockers: list[Holding], *, shares: bool) -> str:
    who = some([hold.title for hold in lockers])
    if shares:
        remedy = "remove the target from this parent, or ask the owner of that parent to stop protecting the whole object"
        return f"the object has fields of this parent, but {who} protects it, so they are no longer updated: {remedy}"
    return f"{who} protects the object, so this parent cannot change it: give the target another name, or remove it"


def unyielding(decision: Decision, conflicts: Mapping[str, str]) -> dict[str, str]:
    """Those conflicts of an apply that it must not force, with their field managers."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    superiors = {field_manager(hold.manager) for hold in decision.item.superiors}
    fixed = {field: managers for field, managers in conflicts.items() if superiors.intersection(managers.split(", "))}
    return fixed if decision.forces else disputed(desired, conflicts) | fixed


def is_restricted(owner: Owner, decision: Decision | None) -> bool:
    """Whether admission must check a request of this parent against the platform's protection.

    That covers every kind of write, and a protection that begins after the plan. Nothing may refuse the revocation of a permit,
    so only the plan checks a permit.
    """
    if not owner.local or owner.temporary:
        return False
    if decision is None or decision.item.guards:
        return True
    return not any(hold.manager in decision.item.offered_by for hold in decision.item.above)


def unless_outlasting(decision: Decision) -> Decision:
    """Release in place of Orphan, if the fields would stay for good in an object that the platform has created and locked."""
    item = decision.item
    if decision.verb != Verb.ORPHAN or has_data(item.record):
        return decision
    is_platforms = any(hold.mark == "created" for hold in _lockers(item))
    return replace(decision, verb=Verb.RELEASE) if is_platforms else decision


def is_evicted(item: Item, live: Live, owner: Owner) -> bool:
    """Whether the platform has taken the object from this parent. Only the inventory then still names it."""
    if not item.guards or live.held_by(owner.manager) is not None:
        return False
    return all(origin.parent != owner.parent for origin in live.origins)


def evicts(item: Item, desired: Desired) -> bool:
    """Whether an edit of a locked target with `creation: TakeOver` removes the local parents that share it."""
    policy = desired.policy
    record = item.record
    if not item.below or record is None or item.staying:
        return False
    if policy.creation is not Creation.TAKE_OVER or not policy.protect or policy.protection is Protection.FIELDS:
        return False
    return record.policy.creation is not Creation.TAKE_OVER or (_conflicting_payload(record) or record.payload) not in (
        "",
        desired.digest,
    )


def was_displaced(item: Item, live: Live) -> bool:
    """Whether a local parent has created its own object in place of a protected target.

    A tenant can have that target deleted with an owner reference, and its parent may then be the first to create it again.
    """
    record = item.record
    if not item.below or item.staying or record is None or has_data(record):
        return False
    return record.created and record.policy.protect and record.uid not in ("", live.uid)


def overridden(item: Item, owner: Owner) -> list[str]:
    """The local parents whose values an update overwrites.

    An unchanged conflict stays, so that an upgrade alone overwrites nothing. A permit must get its approved values at once.
    """
    stays = _has_unchanged_conflict(item) and not owner.temporary
    return [] if stays else [hold.manager for hold in item.below]


def _has_unchanged_conflict(item: Item) -> bool:
    if item.record is None or item.desired is None or item.live is None or item.offered_by:
        return False
    return ConflictBasis(item.record.seen).is_about(payload=item.desired.digest, version=item.live.version)


def _conflicting_payload(record: Record) -> str:
    return ConflictBasis(record.seen).payload if record.reason == Reason.FIELD_TAKEN else ""


def sharing_note(item: Item, live: Live | None, owner: Owner) -> str:
    """Names the local parents that still have fields in an object which this parent has locked. "" if there are none."""
    if not item.below or live is None or item.desired is None:
        return ""
    mine = live.held_by(owner.manager)
    sharing = [hold.title for hold in item.below if live.held_by(hold.manager) is not None]
    if not sharing or mine is None or not locks(mine, item.key):
        return ""

    removal = "remove the target from that parent"
    if owner.traits.has_groups:
        is_taking = item.desired.policy.creation is Creation.TAKE_OVER
        edit = "change the target's manifest" if is_taking else "set policy.creation: TakeOver"
        removal = f"{edit} to remove them, or set policy.protection: {Protection.FIELDS} to allow them"
    return f"{some(sharing)} has fields in the protected object: {removal}"
