"""Applies a rollout to single targets: which decisions wait for a later wave, and what their records say meanwhile.

A *wave* is a set of units that get a change together, and the `pending` units still wait for theirs. In such a unit, a new
manifest and the removal of a withdrawn target wait. A group with `policy.rollout: Immediate` skips the waves.
A rollout *halts* when too many units fail. A unit that joins afterwards does not get the targets that have failed.
"""

from collections.abc import Callable, Container, Set
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.intent import Deletion, Pace
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, PendingChange, Record
from copyhold.apis.seen import MissingTarget
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.plan.changes import is_replaced, withdrawal
from copyhold.policy.plan.decision import PRUNES, Decision, Owner, Verb
from copyhold.policy.plan.for_each.item_edits import is_item_secret
from copyhold.policy.render.groups import CurrentGroups
from copyhold.policy.render.item_digests import ItemDigest
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rollout.readiness import PRUNED
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.records import first_record, with_current_producer


def is_change(decision: Decision) -> bool:
    """Whether the parent wants a manifest that it has neither applied nor attempted. A repair or a retry is not a change."""
    desired = decision.item.desired
    record = decision.item.record
    if desired is None:
        return False
    if desired.rotation and desired.rotation.skips_waves:
        return desired.rotation.hides_change
    was_attempted = record is not None and record.change is not None and record.change.payload == desired.digest
    if was_attempted:
        return False
    if decision.reason == Reason.CONDITION_NOT_MET:
        return decision.metadata_only
    return record is None or record.payload != desired.digest or decision.reason in (Reason.CHANGED, Reason.TAKE_OVER)


def is_withdrawn_in_waves(record: Record | None) -> bool:
    """Whether a rollout has withdrawn this target."""
    change = withdrawal(record)
    return change is not None and change.waves


def is_withdrawn_by_item(record: Record) -> bool:
    """Whether the target of an item is withdrawn, and a rollout cannot be the cause."""
    change = withdrawal(record)
    return change is not None and not change.waves and bool(ItemDigest.parse(record.item_digest).selection)


def is_pruned(decision: Decision) -> bool:
    """Whether a target that is no longer rendered needs no further write."""
    return decision.reason in PRUNED


def marked_for_wave(record: Record, number: int) -> list[Record]:
    """A list with the record, marked to wait for its wave, or an empty list if its removal does not wait.

    Only a target that the plan with this `number` has withdrawn is marked, and only if its policy follows the waves. A record
    without a payload is from a restore. Its target may belong to a Tenant that has left, so such a role or binding is removed at
    once.
    """
    change = withdrawal(record) or PendingChange(number)
    skips_waves = record.policy.rollout is Pace.IMMEDIATE or (not record.payload and grants_access(record.key))
    if skips_waves or change.number != number:
        return []
    return [replace(record, change=change._replace(waves=True))]


class Slot(NamedTuple):
    """What a target has in common with one that may replace it under another name."""

    unit: str
    item: str
    group: str
    kind: str
    namespace: str

    @classmethod
    def of(cls, target: Desired | Record) -> Slot:
        """The slot of a target. For an item it has the namespace, because a move to another one withdraws the old target."""
        key = target.key
        return cls(target.unit, target.item, key.group, key.kind, key.namespace if target.item else "")


@value_class
class Waiting:
    """Decides whether a decision waits for a later wave. A shared target changes with the first wave, and is pruned last."""

    progress: Progress
    served: Container[str]  # the units that a group is rendered for
    tenants: Container[str]  # the Tenants that are still in the scope
    groups: Set[str]  # the paths of the groups that the rollout changes
    current_groups: CurrentGroups
    creates: Container[Slot] = ()  # the slots of the targets whose creation waits
    halted: Callable[[Decision], bool] | None = None  # whether a target has halted the rollout; None without a halt

    def __call__(self, decision: Decision) -> bool:
        """Whether the decision waits. A repair never does, and neither does a target whose namespace or Tenant has left."""
        item = decision.item
        if not self._unit_waits(decision.source.unit) and not self._waits_for_halt(decision):
            return False
        if item.desired is not None:
            is_requested = item.desired.rotation is not None and item.desired.rotation.skips_waves
            skips_wave = decision.skips_wave or is_requested
            return not skips_wave and self._apply_waits(item.desired, item.record) and is_change(decision)
        if item.record is None or decision.verb not in PRUNES:
            return False
        return self._removal_waits(item.record, skips_wave=decision.skips_wave)

    def _unit_waits(self, unit: str) -> bool:
        pending = self.progress.pending
        if unit == SHARED:
            return bool(pending)
        return unit in pending and unit in self.served

    def _waits_for_halt(self, decision: Decision) -> bool:
        """Whether a halt delays this decision in a unit that has had no wave, such as one that has joined since.

        Such a unit does not get a target that has halted the rollout, and it keeps the old target that this one would replace.
        """
        unit = decision.source.unit
        position = self.progress.position
        if self.halted is None or unit not in self.served:
            return False
        has_had_wave = unit in position.current or unit in position.earlier
        if has_had_wave:
            return False
        if decision.item.desired is None:
            return Slot.of(decision.source) in self.creates
        record = decision.item.record
        is_new = record is None or not (record.uid or record.pending)
        return is_new and self.halted(decision)

    def _apply_waits(self, desired: Desired, record: Record | None) -> bool:
        """Whether a change of this target would wait. It does not if the target's namespace has moved to another Tenant."""
        if self.groups.isdisjoint(group.path for group in desired.groups):
            return False
        if desired.unit == SHARED:
            return self.progress.backlog.unstarted
        has_new_tenant = record is not None and record.tenant not in ("", desired.tenant)
        return not has_new_tenant

    def _removal_waits(self, record: Record, *, skips_wave: bool) -> bool:
        """Whether a removal waits: the rollout has withdrawn the target, or its replacement under another name waits."""
        tenant_has_left = bool(record.tenant) and record.tenant not in self.tenants
        if tenant_has_left:
            return False

        is_access = grants_access(record.key) or (skips_wave and is_item_secret(record))
        if is_replaced(record) and not is_access and self.current_groups.is_or_was_immediate(record):
            return True  # the targets that wait for their wave may still use the old name
        if skips_wave or self.current_groups.is_immediate(record):
            return False
        if is_withdrawn_in_waves(record):
            return True

        renamed = Slot.of(record) in self.creates and not (grants_access(record.key) or is_item_secret(record))
        return renamed and record.policy.rollout is Pace.WAVES


def pending_record(decision: Decision, owner: Owner, *, restored: bool) -> Record | None:
    """The record of a target whose change waits. A change to Orphan takes effect at once, because pruning might not wait.

    A target that may have been restored gets a record. Otherwise it could not be pruned before its wave.
    """
    desired = decision.item.desired
    record = decision.item.record
    if desired is None:
        return record
    if record is None:
        if not restored and not decision.lost_entry_of:
            return None
        record = replace(first_record(desired), account=owner.account, ok=True)

    missing = bool(record.uid) and (decision.verb, decision.reason) == (Verb.CREATE, Reason.MISSING)
    drifted = missing or _has_drifted(record, decision.item.live, owner)
    subject = "the change"
    if drifted:
        subject = f"another client {'deleted' if missing else 'changed'} it, and the repair"

    record = with_current_producer(record, desired)
    return replace(
        record.orphaning() if desired.policy.deletion is Deletion.ORPHAN else record,
        change=_without_confirmation(record),
        item_digest=desired.item_digest,
        ok=(record.ok or record.reason in (Reason.PRUNE_BLOCKED, Reason.CONFIRMATION_PENDING)) and not drifted,
        reason=Reason.ROLLOUT_PENDING,
        message=f"{subject} waits for its wave",
        seen=MissingTarget() if missing else None,
    )


def _without_confirmation(record: Record) -> PendingChange | None:
    """The pending change of a target that is wanted again. A later removal needs its own confirmation and its own wait."""
    change = withdrawal(record)
    return record.change if change is None else change._replace(confirmed="", missing="", transfer_since="", next_parents=())


def _has_drifted(record: Record, live: Live | None, owner: Owner) -> bool:
    """Whether another client has changed a field that the parent has applied."""
    if live is None or not record.uid:
        return False
    mine = live.held_by(owner.manager)
    return mine is None or mine.fields != record.entry
