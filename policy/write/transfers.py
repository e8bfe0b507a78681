"""Decides from whom a write inherits fields: another parent, or another client.

Server-side apply removes only the fields that the applier has owned, and a change of another owner's field is a conflict. So
before its apply, a parent *inherits* fields: a patch of managedFields moves them to its entry. Each `Transfer` is one such
move.
That happens in a takeover from a client such as Helm, when another parent transfers the target, and when the parent overrides
local parents or *co-owners*: clients that also own one of its protected fields.

The executor and the previews first ask `may_inherit`. If it is true, they read the object, and `after_transfer` computes the new
managedFields. A takeover is *unfinished* if it has inherited only the applied fields, so that the previous writers still own the
rest. The first edit of the target completes it.
"""

from collections.abc import Iterator
from dataclasses import replace

from copyhold.apis.intent import Creation
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.hooks import hooks_of
from copyhold.policy.plan.ownership.precedence import locks, managers_to_overwrite
from copyhold.policy.plan.ownership.takeovers import takeover_note, unfinished_roles, unfinished_writers
from copyhold.policy.ssa.entries import entries_of, own_entry
from copyhold.policy.ssa.field_sets import Fields, fields_of
from copyhold.policy.ssa.hand_over import from_parents
from copyhold.policy.ssa.overriding import evicted, exclusive_fields, over_co_owners, over_local_parents
from copyhold.policy.ssa.ownership import Holding, observe
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.take_over import TakeOver
from copyhold.policy.ssa.transfer import Transfer, inherited, rendered
from copyhold.policy.ssa.writers import applied_by_parents, writers_of


def may_inherit(decision: Decision, owner: Owner) -> bool:
    """Whether the object must be read before the write, to find the fields that pass to the parent."""
    item = decision.item
    if item.live is None:
        return False
    if item.transfer_from or hooks_of(owner).inherits(decision, owner) or _may_override(decision, owner):
        return True
    return decision.reason == Reason.TAKE_OVER or _completes_takeover(decision, owner) or _repeats_takeover(decision)


def _may_override(decision: Decision, owner: Owner) -> bool:
    """Whether the update of a target may have to take fields from local parents, or from co-owners of protected fields."""
    if decision.verb != Verb.APPLY or decision.metadata_only:
        return False
    return bool(decision.item.lower) or _co_owned_holding(decision, owner) is not None


def _co_owned_holding(decision: Decision, owner: Owner) -> Holding | None:
    """The parent's holding, if other clients also own its protected fields, and the parent may take those fields from them.

    It may do so in an object that it has created. In an adopted object, it may take only the fields that it has owned first.
    """
    live = decision.item.live
    may_take = decision.created or decision.item.exclusive
    mine = live.held_by(owner.manager) if live is not None and may_take else None
    return mine if mine is not None and mine.co_owned else None


def with_exclusive_fields(record: Record, decision: Decision, owner: Owner, applied: Manifest) -> Record:
    """The record after an apply, with `exclusive`: the protected fields of an adopted object that the parent has owned first.

    A later apply may take these fields back from a co-owner. A created object needs no such list, because the parent may take
    back all of its protected fields there.
    """
    is_permanent = owner.traits.is_resource and not owner.temporary
    if decision.created or not record.policy.protect or not is_permanent:
        return record
    return replace(record, exclusive=exclusive_fields(applied, owner.manager, decision.item.exclusive) or None)


def _completes_takeover(decision: Decision, owner: Owner) -> bool:
    """Whether this is the first edit of a target whose takeover is unfinished. A repair or a restore is no edit."""
    item = decision.item
    if item.live is None or not item.live.writers:
        return False
    if item.record is None or item.desired is None:
        return False
    is_edit = not decision.metadata_only and item.record.payload not in ("", item.desired.digest)
    return is_edit and decision.created and owner.traits.has_groups and bool(unfinished_writers(item, item.live))


def _repeats_takeover(decision: Decision) -> bool:
    """Whether the apply also takes the fields that a tool has applied again since the takeover."""
    return decision.source.policy.creation is Creation.TAKE_OVER and not decision.metadata_only


def needs_unowned(decision: Decision, owner: Owner, found: Manifest) -> bool:
    """Whether the caller must find the object's fields without a field manager, and pass them to `after_transfer`."""
    desired = decision.item.desired
    if desired is None or decision.reason != Reason.TAKE_OVER:
        return False
    return decision.item.is_own_orphan or TakeOver(found, desired, owner.manager).needs_unowned()


def after_transfer(
    decision: Decision, owner: Owner, found: Manifest, unowned: Fields = frozenset()
) -> tuple[Manifest, frozenset[str]]:
    """The object after the parent has inherited its fields, and the field managers whose values it may overwrite."""
    next_owner = own_entry(owner.manager, decision.source.ref.api_version)
    after = found
    previous = frozenset[str]()
    for transfer in _transfers(decision, owner, found, unowned):
        after = inherited(after, next_owner, transfer)
        previous |= transfer.previous

    # A takeover by the platform also removes the local parents from the object.
    item = decision.item
    if item.desired is None or not item.lower or decision.reason != Reason.TAKE_OVER:
        return after, previous
    after, managers = evicted(after, item.desired, owner.manager, [hold.manager for hold in item.lower])
    return after, previous | managers


def _transfers(decision: Decision, owner: Owner, found: Manifest, unowned: Fields) -> Iterator[Transfer]:
    """The transfers for one write, in the order in which they are made."""
    item = decision.item
    assert item.desired is not None  # noqa: S101 - only desired targets are applied
    take_over = TakeOver(found, item.desired, owner.manager)

    # From the clients that wrote the object before Copyhold.
    if decision.reason == Reason.TAKE_OVER and item.is_own_orphan:
        yield take_over.from_own_orphan(unowned)
    elif decision.reason == Reason.TAKE_OVER:
        yield take_over.from_previous_writer(unowned, author=_local_author(item))
    elif item.live is not None and _completes_takeover(decision, owner):
        yield take_over.from_unfinished_takeover(unfinished_roles(item.record, item.live.taken_from))
    elif _repeats_takeover(decision):
        yield take_over.from_repeated_apply()

    # From other parents, other controllers and co-owners.
    if item.transfer_from:
        yield from_parents(found, item.desired, item.transfer_from)
    yield from hooks_of(owner).transfers(decision, owner, found)
    if decision.reason != Reason.TAKE_OVER and _may_override(decision, owner):
        yield from _overriding_transfers(decision, item.desired, owner, found)


def _overriding_transfers(decision: Decision, desired: Desired, owner: Owner, found: Manifest) -> Iterator[Transfer]:
    """The transfers from local parents, and from the co-owners of protected fields."""
    item = decision.item
    if local := managers_to_overwrite(item, owner):
        yield over_local_parents(found, desired, owner.manager, local, created=decision.created)
    if mine := _co_owned_holding(decision, owner):
        parents = [hold.manager for hold in (*item.managed_by, *item.higher, *item.lower)]
        if decision.created:
            yield over_co_owners(found, desired, owner.manager, parents, locked=locks(mine, item.key))
        else:  # in an adopted object, only the fields that were once the parent's alone
            yield over_co_owners(found, desired, owner.manager, parents, locked=False, only=item.exclusive)


def _local_author(item: Item) -> str:
    """The title of the local parent from which the platform takes the object over, or "".

    It is "" too if no parent has created the object, because the previous writer is then another client.
    """
    is_created = item.live is not None and any(hold.mark == "created" for hold in item.live.holdings)
    return item.lower[0].title if item.lower and is_created else ""


def predicted_note(decision: Decision, after: Manifest) -> str:
    """The note that the target will have after its apply. `after` is from `after_transfer`."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    live = observe(after)
    applied = applied_by_parents(after) | rendered(fields_of(*entries_of(after)), desired.manifest)
    writers = tuple(writer for writer in writers_of(after, applied) if writer.name not in live.pending_owners)
    return takeover_note(decision.item, replace(live, writers=writers)) if decision.created else ""
