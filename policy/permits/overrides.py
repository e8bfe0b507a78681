"""The permit's side of an exception: it takes fields and records their values, and restores them at its end."""

from dataclasses import replace
from datetime import datetime

from apis.intent import Protection
from apis.kind import Parent
from apis.meta import Manifest
from apis.problems import Blocked
from apis.reasons import Reason
from policy.kube.contents import has_data
from policy.permits.succession import in_one_chain
from policy.plan.decision import Decision, Item, Owner, Verb
from policy.plan.messages.failures import some
from policy.plan.ownership.exceptions import can_record, exceptions_of, may_be_overridden, may_have_exceptions, overridable
from policy.plan.ownership.precedence import locks
from policy.plan.ownership.ranking import ParentOf
from policy.plan.writing.apply_body import PreparedApply
from policy.plan.writing.overrides import active_exceptions
from policy.plan.writing.write_options import records_added_fields
from policy.ssa.added_fields import ending_fields, with_defaults_of_added_maps, with_earlier_empty_lists, without_later_owners
from policy.ssa.baseline_values import (
    NULL,
    Values,
    client_values,
    differences,
    guarded_permits,
    is_client,
    leaves,
    nulls,
    owned_fields,
    recorded_values,
    restoring_apply,
    returning_values,
    unowned_values,
    unrecorded_values,
    value_at,
    with_record,
    with_restored_owners,
    with_values,
)
from policy.ssa.entries import entries_of, pinned
from policy.ssa.field_sets import Fields, containers_of, fields_of, is_entry, readable
from policy.ssa.list_order import in_live_order
from policy.ssa.overriding import changed_fields
from policy.ssa.ownership import Holding, Live, summarize
from policy.ssa.payload import Desired
from policy.ssa.transfer import rendered
from policy.ssa.writers import without_marks

_INDEPENDENT_FIELDS = frozenset({("", "ConfigMap"), ("", "Namespace"), ("", "ResourceQuota")})
"""In any other kind, a new value of one field can make the earlier value of another invalid, as a request does with a limit."""


def with_other_exceptions(item: Item, permit: Parent, parent_of: ParentOf, now: datetime) -> Item:
    """The item of a permit, with the other exceptions of its object."""
    if not may_be_overridden(item):
        return item
    others = exceptions_of(item, permit, parent_of, now)
    item = replace(item, overrides=tuple(replace(override, continues=in_one_chain(permit, other)) for other, override in others))
    return item if permit.is_local else _with_protection(item)


def _with_protection(item: Item) -> Item:
    """The item of a permit that protects at least its own fields, if it can take them from a parent that protects them."""
    desired = item.desired
    if desired is None or desired.policy.protect or not desired.policy.force:
        return item
    if not any(hold.protects for hold in overridable(item.key, item.live)):
        return item
    protection = Protection.FIELDS if item.key[:2] in _INDEPENDENT_FIELDS else Protection.OBJECT
    return replace(item, desired=replace(desired, policy=replace(desired.policy, protect=True, protection=protection)))


def records_values(decision: Decision, owner: Owner) -> bool:
    """Whether an apply needs `with_earlier_values`."""
    live = decision.item.live
    if live is None or not can_record(decision.key):
        return False
    return records_added_fields(decision, owner) or _overrides_parent(decision, owner, live)


def with_earlier_values(writing: PreparedApply, owner: Owner, found: Manifest) -> PreparedApply:
    """The apply for this version of the object, with a record of the values that it replaces.

    Raises Blocked for a second exception.
    """
    item = writing.decision.item
    assert item.desired is not None  # noqa: S101 - only desired targets are applied
    writing = replace(writing, body=in_live_order(writing.body, found))
    values = _replaced_values(item, item.desired, owner, found)
    if item.live is None or item.live.held_by(owner.manager) is None:
        changed = changed_fields(found, item.desired, fields_of(*entries_of(found)))
        _check_alone(item, found, changed.union(field for _, field in values))
    if not values and not _overrides_parent(writing.decision, owner, summarize(found)):
        return writing
    return replace(writing, body=with_record(writing.body, owner.parent, values))


def _overrides_parent(decision: Decision, owner: Owner, live: Live) -> bool:
    return decision.forces and not owner.local and may_have_exceptions(decision.key, live)


def _replaced_values(item: Item, desired: Desired, owner: Owner, found: Manifest) -> Values:
    """The earlier values of a permit's fields. Those that are overridden already are only in the records."""
    live = summarize(found)
    parents = overridable(item.key, live)
    permits = sorted(guarded_permits(found, live), key=lambda hold: hold.manager == owner.manager)
    fields = fields_of(*entries_of(found))
    wanted = rendered(fields, desired.manifest) | leaves(desired.manifest)
    values: Values = {}
    for permit in permits:
        values |= _current_values(found, permit, permits, wanted)
    values |= recorded_values(found, parents, wanted)
    changed = changed_fields(found, desired, fields) | rendered(nulls(desired.manifest) & fields, found)
    for parent in parents:
        values |= {(parent.parent, field): value_at(found, field) for field in changed & owned_fields(found, [parent])}

    # In an object that a parent has created and locked, a client has only repeated that parent's value, and must not keep it.
    creators = [parent for parent in parents if parent.mark == "created" and locks(parent, item.key)]
    of_clients = changed - owned_fields(found, (*permits, *creators))

    # A client that has written a field during the permit replaces the earlier clients.
    newer = client_values(found, of_clients, parents) | unowned_values(found, desired.manifest)
    newer |= unrecorded_values(found, desired.manifest, owner.manager)
    return _without_clients(values, frozenset(field for _, field in newer)) | newer


def _current_values(found: Manifest, permit: Holding, permits: list[Holding], fields: Fields) -> Values:
    """A permit's record, without the clients' values of fields that a client has since removed, or another permit has retaken."""
    lost = fields - owned_fields(found, [permit])
    outdated = (lost & owned_fields(found, permits)) | (lost - rendered(lost, found))
    return _without_clients(recorded_values(found, [permit], fields), outdated)


def _without_clients(values: Values, fields: Fields) -> Values:
    return {(writer, field): value for (writer, field), value in values.items() if not (is_client(writer) and field in fields)}


def _check_alone(item: Item, found: Manifest, fields: Fields) -> None:
    for other in item.overrides:
        common = fields & owned_fields(found, [other.hold])
        if common and other.active and not other.continues:
            paths = some(sorted(map(readable, common)))
            raise Blocked(Reason.REFUSED, f"{paths} is already overridden by {other.title}: extend or end that permit")


def restoration(item: Item, owner: Owner, found: Manifest, parent: str, version: str) -> Manifest | None:
    """The apply with which a permit returns its fields to the field manager `parent`. A follow-up keeps its own."""
    live = summarize(found)
    mine, theirs = live.held_by(owner.manager), live.held_by(parent)
    if mine is None or theirs is None:
        return None
    recorded = returning_values(found, (mine, theirs), _ending_fields(item, found, mine))
    values = {field: value for (uid, field), value in recorded.items() if uid == theirs.parent and value is not None}
    if not theirs.protects:  # its record does not count, and as the only owner it could change a client's value without `force`
        of_clients = {field for writer, field in recorded if is_client(writer)}
        values = {field: value for field, value in values.items() if field not in of_clients}
    return restoring_apply(found, theirs, values, version) if values else None


def restoring_patch(item: Item, found: Manifest, mine: Holding) -> list[Manifest]:
    """The patch that restores the values from before the permit: those of clients, or all if the parents have left."""
    parents = overridable(item.key, summarize(found))
    recorded = returning_values(found, [mine], _ending_fields(item, found, mine) - owned_fields(found, parents))
    if parents:
        recorded = {(writer, field): value for (writer, field), value in recorded.items() if is_client(writer)}
    values = {field: value for (_, field), value in recorded.items() if value is not None}
    restored = with_values(found, dict.fromkeys(_earlier_nulls(found, mine, recorded), NULL) | values)
    return pinned(found, differences(found, restored))


def _earlier_nulls(found: Manifest, mine: Holding, recorded: Values) -> Fields:
    """The fields that a client had set to null, unless they now have keys of another client."""
    filled = containers_of(fields_of(*entries_of(found)) - owned_fields(found, [mine]))
    of_clients = (field for (writer, field), value in recorded.items() if is_client(writer) and value is None)
    return frozenset(field for field in of_clients if field[-1].startswith("f:")) - filled


def _ending_fields(item: Item, found: Manifest, mine: Holding) -> Fields:
    return owned_fields(found, [mine]) - owned_fields(found, active_exceptions(item))


def before_end(item: Item, owner: Owner, found: Manifest) -> Manifest:
    """The object with the managedFields from which a permit's release removes all that it has added."""
    mine = summarize(found).held_by(owner.manager)
    if mine is None:
        return found
    found = with_restored_owners(found, mine)
    found = with_earlier_empty_lists(with_defaults_of_added_maps(found, mine), mine)
    return without_later_owners(found, mine, _other_parents(item)) if _is_guarded(item, owner, mine) else found


def may_insist(decision: Decision) -> bool:
    """Whether the end of a permit may ignore other clients' writes. Data would be at risk."""
    if decision.insists or decision.reason == Reason.RESTORED:
        return False
    if decision.verb == Verb.REMOVE:
        return not has_data(decision.item.record)
    return decision.verb == Verb.RELEASE


def removals_before_end(item: Item, owner: Owner, found: Manifest) -> list[Manifest]:
    """The patch that removes what a permit has added to a protected target. A user could apply it before the release."""
    mine = summarize(found).held_by(owner.manager)
    if mine is None or not _is_guarded(item, owner, mine):
        return []
    ending = without_marks(ending_fields(with_restored_owners(found, mine), mine, _other_parents(item)))
    removable = (field for field in ending if is_entry(field) or not isinstance(value_at(found, field), dict))
    return differences(found, with_values(found, dict.fromkeys(sorted(removable))))


def _is_guarded(item: Item, owner: Owner, mine: Holding) -> bool:
    """Whether a user could have got the permit's fields only by applying their present values."""
    return mine.protects or (not owner.local and any(hold.protects for hold in item.managed_by))


def _other_parents(item: Item) -> tuple[Holding, ...]:
    return (*item.managed_by, *item.higher)
