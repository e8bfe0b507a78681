"""What a rollout means for single targets: which decisions wait for a wave, and which records make a unit fail."""

from collections.abc import Iterable, Set
from dataclasses import replace

from apis.intent import Deletion
from apis.meta import Key
from apis.reasons import Reason
from apis.record import SHARED, Record
from policy.plan.decide import Decision, Owner
from policy.plan.prune_budget import is_blocked
from policy.plan.rollout import Unready
from policy.record_index import RecordIndex

_PRUNED = frozenset({Reason.ABSENT, Reason.REPLACED, Reason.TERMINATING, Reason.DELETING})

_PASSING = dict.fromkeys(
    (
        Reason.AWAITING_RESTORE,
        Reason.CONTESTED,
        Reason.KIND_UNKNOWN,
        Reason.PROGRESSING,
        Reason.PRUNE_BLOCKED,
        Reason.RECREATE_BLOCKED,
        Reason.STALE,
        Reason.TERMINATING,
        Reason.UNAVAILABLE,
        Reason.VERSION_GONE,
        Reason.WAITING,
    ),
    Unready.NOT_YET,
) | dict.fromkeys((Reason.FORBIDDEN, Reason.ACCOUNT_MISSING), Unready.FORBIDDEN)
"""The reasons that often pass without an edit of the parent. Every other reason is a failure."""


def is_change(decision: Decision) -> bool:
    """Whether the parent wants something else for a target than it last applied. A drift repair is no change."""
    desired, record = decision.item.desired, decision.item.record
    if desired is None:
        return decision.reason not in _PRUNED and not (record and record.reason == Reason.HANDOVER_PENDING)
    if decision.reason == Reason.CONDITION_NOT_MET:
        return decision.remark
    return record is None or record.payload != desired.digest or decision.reason == Reason.CHANGED


def must_wait(decision: Decision, pending: Set[str], served: Set[str]) -> bool:
    """Whether a write waits for a later wave. A shared target changes with the first wave, and is pruned with the last."""
    unit = decision.source.unit
    later = bool(pending) and decision.item.desired is None if unit == SHARED else unit in pending and unit in served
    return later and decision.writes and is_change(decision)


def stays_unhealthy(decision: Decision) -> bool:
    """Whether a target is Unhealthy, and can only recover through a change of another target."""
    record = decision.item.record
    return record is not None and record.reason == Reason.UNHEALTHY and not is_change(decision)


def pending_record(decision: Decision, owner: Owner) -> Record | None:
    """The record of a target whose change waits. A change to Orphan counts at once, because pruning may not wait."""
    desired, live, record = decision.item.desired, decision.item.live, decision.item.record
    if record is None or desired is None:
        return record
    mine = live.held_by(owner.manager) if live is not None else None
    drifted = bool(record.uid) and (mine is None or mine.fields != record.fields)
    message = "another client changed or deleted it, and the repair" if drifted else "the change"
    return replace(
        record.orphaning() if desired.policy.deletion is Deletion.ORPHAN else record,
        ok=(record.ok or is_blocked(record)) and not drifted,
        reason=Reason.ROLLOUT_PENDING,
        message=f"{message} waits for its wave",
    )


def unready_units(
    records: RecordIndex, leaving: Iterable[Key], problems: Iterable[tuple[str, Reason]], delayed: Set[Key], recovering: Set[str]
) -> dict[str, Unready]:
    """The units that are not Ready, and why. `problems` are those of rendering, by unit.

    The `delayed` targets are about to be removed. That may be the fix, so their earlier failures do not count. A namespace
    can stay cordoned for weeks, so no wave waits for it, nor for another parent.
    """
    done = _PRUNED | {Reason.NAMESPACE_CORDONED, Reason.HANDOVER_PENDING}
    unready = {one.unit: Unready.NOT_YET for key in leaving if (one := records[key]).reason not in done and one.unit != SHARED}
    failed = (
        (one.unit, Reason.PROGRESSING if one.reason == Reason.UNHEALTHY and one.unit in recovering else one.reason)
        for key, one in records.failed.items()
        if key not in delayed and one.reason not in (Reason.ROLLOUT_PENDING, Reason.NAMESPACE_CORDONED)
    )
    for unit, reason in (*failed, *problems):
        unready[unit] = max(unready.get(unit, Unready.NOT_YET), _PASSING.get(reason, Unready.FAILED))
    return unready
