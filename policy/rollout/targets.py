"""Applies a rollout to single targets: which decisions wait for a wave, and which records make a unit fail."""

from collections.abc import Callable, Container, Iterable, Set
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.intent import Deletion, Pace
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, PendingChange, Record
from copyhold.apis.seen import MissingTarget
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.plan.changes import is_replaced, withdrawal
from copyhold.policy.plan.decision import PRUNES, Decision, Owner, Verb
from copyhold.policy.plan.for_each.item_edits import is_item_secret
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.groups import CurrentGroups
from copyhold.policy.render.item_digests import ItemDigest
from copyhold.policy.rollout.advance import Unready
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.records import first_record, with_current_producer

_PRUNED = frozenset({Reason.ABSENT, Reason.REPLACED, Reason.TERMINATING, Reason.DELETING})

_TRANSIENT = dict.fromkeys(
    (
        Reason.AWAITING_RESTORE,
        Reason.CONFIRMATION_PENDING,
        Reason.CONTESTED,
        Reason.KIND_UNKNOWN,
        Reason.NAMESPACE_MISSING,
        Reason.PROGRESSING,
        Reason.PRUNE_BLOCKED,
        Reason.RECREATE_BLOCKED,
        Reason.SOURCE_MISSING,  # the role of a binding, which may be a target that is not applied yet
        Reason.STALE,
        Reason.TERMINATING,
        Reason.UNAVAILABLE,
        Reason.VERSION_GONE,
        Reason.WAITING,
    ),
    Unready.NOT_YET,
) | dict.fromkeys((Reason.FORBIDDEN, Reason.ACCOUNT_MISSING), Unready.FORBIDDEN)
"""The reasons that often resolve without an edit of the parent. Every other reason is a failure."""


def is_change(decision: Decision) -> bool:
    """Whether the parent wants a manifest that it has neither applied nor attempted. A repair or a retry is not a change."""
    desired = decision.item.desired
    record = decision.item.record
    if desired is None or (record is not None and record.change is not None and record.change.payload == desired.digest):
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
    return decision.reason in _PRUNED


def marked_for_wave(record: Record, number: int) -> list[Record]:
    """The record marked to wait for its wave, if the plan with this number has withdrawn its target.

    A record without a payload is from a restore. Its target may belong to a Tenant that has left, so a role or a binding is
    removed at once.
    """
    change = withdrawal(record) or PendingChange(number)
    skips_waves = record.policy.rollout is Pace.IMMEDIATE or (not record.payload and grants_access(record.key))
    return [] if skips_waves or change.number != number else [replace(record, change=change._replace(waves=True))]


class Slot(NamedTuple):
    """What a target has in common with one that may replace it under another name."""

    unit: str
    item: str
    group: str
    kind: str
    namespace: str

    @classmethod
    def of(cls, target: Desired | Record) -> Slot:
        """An item that names another namespace withdraws its target from the previous one."""
        key = target.key
        return cls(target.unit, target.item, key.group, key.kind, key.namespace if target.item else "")


@value_class
class Waiting:
    """Decides whether a decision waits for a later wave. A shared target changes with the first wave, and is pruned last."""

    progress: Progress
    served: Container[str]  # units
    tenants: Container[str]  # those that are still in the scope
    groups: Set[str]  # the paths of the groups that the rollout changes
    current_groups: CurrentGroups
    creates: Container[Slot] = ()  # of the targets whose creation waits
    halted: Callable[[Decision], bool] | None = None  # `Findings.halted`

    def __call__(self, decision: Decision) -> bool:
        """Only changes wait. Nothing waits in a namespace or a Tenant that has left the scope."""
        item = decision.item
        if not self._unit_waits(decision.source.unit) and not self._waits_for_halt(decision):
            return False
        if item.desired is not None:
            return not decision.skips_wave and self._apply_waits(item.desired, item.record) and is_change(decision)
        if item.record is None or decision.verb not in PRUNES:
            return False
        return self._removal_waits(item.record, skips_wave=decision.skips_wave)

    def _unit_waits(self, unit: str) -> bool:
        pending = self.progress.pending
        if unit == SHARED:
            return bool(pending)
        return unit in pending and unit in self.served

    def _waits_for_halt(self, decision: Decision) -> bool:
        """A unit that has had no wave does not get a target that has halted the rollout, and keeps what that target replaces."""
        unit = decision.source.unit
        position = self.progress.position
        if self.halted is None or unit not in self.served or unit in position.current or unit in position.earlier:
            return False
        if decision.item.desired is None:
            return Slot.of(decision.source) in self.creates
        record = decision.item.record
        is_new = record is None or not (record.uid or record.pending)
        return is_new and self.halted(decision)

    def _apply_waits(self, desired: Desired, record: Record | None) -> bool:
        if self.groups.isdisjoint(group.path for group in desired.groups):
            return False
        if desired.unit == SHARED:
            return self.progress.backlog.unstarted
        has_new_tenant = record is not None and record.tenant not in ("", desired.tenant)
        return not has_new_tenant

    def _removal_waits(self, record: Record, *, skips_wave: bool) -> bool:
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
    message = f"another client {'deleted' if missing else 'changed'} it, and the repair" if drifted else "the change"
    record = with_current_producer(record, desired)
    return replace(
        record.orphaning() if desired.policy.deletion is Deletion.ORPHAN else record,
        change=_without_confirmation(record),
        item_digest=desired.item_digest,
        ok=(record.ok or record.reason in (Reason.PRUNE_BLOCKED, Reason.CONFIRMATION_PENDING)) and not drifted,
        reason=Reason.ROLLOUT_PENDING,
        message=f"{message} waits for its wave",
        seen=MissingTarget() if missing else None,
    )


def _without_confirmation(record: Record) -> PendingChange | None:
    """A target is wanted again, so a later removal needs its own confirmation and its own wait."""
    change = withdrawal(record)
    return record.change if change is None else change._replace(confirmed="", missing="", transfer_since="", next_parents=())


def _has_drifted(record: Record, live: Live | None, owner: Owner) -> bool:
    if live is None or not record.uid:
        return False
    mine = live.held_by(owner.manager)
    return mine is None or mine.fields != record.entry


def affects_wave(record: Record) -> bool:
    """Whether an unfinished target makes its unit unready. One in a cordoned namespace does not, as that can last for weeks."""
    return record.policy.rollout is Pace.WAVES and record.reason not in (Reason.ROLLOUT_PENDING, Reason.NAMESPACE_CORDONED)


def is_refused(record: Record) -> bool:
    """Whether a target has not received its manifest, and a retry is unlikely to change that."""
    return not record.ok and record.reason not in _TRANSIENT and record.reason != Reason.UNHEALTHY


def lacks_manifest(record: Record) -> bool:
    """Whether a target has not received its manifest, for a reason that its item can cause."""
    is_blocked = not record.ok and record.reason in (Reason.FORBIDDEN, Reason.RECREATE_BLOCKED, Reason.TERMINATING)
    return not record.uid or is_blocked or is_refused(record)


def is_broken(record: Record) -> bool:
    """Whether a target fails for a reason that its namespace can cause. A refused apply counts for its item, if any."""
    if record.ok or not affects_wave(record) or (record.item and lacks_manifest(record)):
        return False
    return record.reason not in (Reason.UNAVAILABLE, Reason.STALE, Reason.AWAITING_RESTORE)


def unready_units(
    records: RecordIndex,
    leaving: Iterable[Key],
    problems: Iterable[tuple[str, Reason]],
    delayed: Set[Key],
    may_recover: Callable[[Record], bool],
    is_ignored: Callable[[Record], bool] = lambda _record: False,
) -> dict[str, Unready]:
    """The units that are not Ready, with the reasons. `problems` are the render problems, by unit.

    The `delayed` targets are about to be removed. That may be the fix, so their earlier failures do not count. No wave waits for
    another parent. An Unhealthy target that `may_recover` fails only after the timeout.
    """
    done = _PRUNED | {Reason.HANDOVER_PENDING}
    unready: dict[str, Unready] = {}
    for key in leaving:
        record = records[key]
        if record.reason in done or record.unit == SHARED or is_ignored(record):
            continue
        if affects_wave(record) or key in delayed:
            unready[record.unit] = Unready.NOT_YET

    failed = list(problems)
    for key, record in records.failed.items():
        if key not in delayed and affects_wave(record) and not is_ignored(record):
            recovering = record.reason == Reason.UNHEALTHY and may_recover(record)
            failed.append((record.unit, Reason.PROGRESSING if recovering else record.reason))

    for unit, reason in failed:
        unready[unit] = max(unready.get(unit, Unready.NOT_YET), _TRANSIENT.get(reason, Unready.FAILED))
    return unready
