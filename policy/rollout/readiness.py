"""Decides from the records which units are not Ready, so that a rollout does not start its next wave of units.

A target that is still progressing only makes the rollout wait. One that is refused or unhealthy makes its unit fail.

`unready_units` gives that result. The three tests before it serve the survey, which decides whether a failure is local to one
team, and must therefore not halt the rollout of all teams. Such failures are put on the *ignore list* (`items.py`):
- `is_refused`: the apply has failed for good. The survey ignores that for an item that has never had a target.
- `lacks_manifest`: the target is refused, blocked or not created. Its item may be the cause, so the item can be ignored.
- `is_broken`: the target fails, and its item is not the cause. If it did so before the rollout, the target can be ignored.
"""

from collections.abc import Callable, Iterable, Set

from copyhold.apis.intent import Pace
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.unit_failures import Unready

PRUNED = frozenset({Reason.ABSENT, Reason.REPLACED, Reason.TERMINATING, Reason.DELETING})
"""The reasons of a withdrawn target that needs no further write."""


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
"""The reasons that often resolve without an edit of the parent, with the state that each gives its unit.

Every other reason makes the unit fail at once.
"""


def affects_wave(record: Record) -> bool:
    """Whether an unfinished target makes its unit unready. One in a cordoned namespace does not, as that can last for weeks."""
    return record.policy.rollout is Pace.WAVES and record.reason not in (Reason.ROLLOUT_PENDING, Reason.NAMESPACE_CORDONED)


def is_refused(record: Record) -> bool:
    """Whether the apply of a target has failed, and a retry is unlikely to help. An Unhealthy target was applied."""
    return not record.ok and record.reason not in _TRANSIENT and record.reason != Reason.UNHEALTHY


def lacks_manifest(record: Record) -> bool:
    """Whether a target has not received its manifest: it was never created, or its apply is blocked or refused.

    The target's item can cause each of these. A target that has received its manifest is judged by its health instead.
    """
    is_blocked = not record.ok and record.reason in (Reason.FORBIDDEN, Reason.RECREATE_BLOCKED, Reason.TERMINATING)
    return not record.uid or is_blocked or is_refused(record)


def is_broken(record: Record) -> bool:
    """Whether a target fails for a reason that its namespace can cause, and not because of an outage, a race or a restore.

    An item's target that `lacks_manifest` does not count here, because the survey ignores its item instead.
    """
    if record.ok or not affects_wave(record):
        return False
    if record.item and lacks_manifest(record):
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

    A unit is not Ready while one of its targets fails, or one of its `leaving` targets is not pruned yet.
    The `delayed` targets are about to be removed. The removal may be the fix, so their earlier failures do not count.
    A target that waits for another parent to take it over counts as pruned.
    An Unhealthy target that `may_recover` fails only after the timeout.
    """
    done = PRUNED | {Reason.HANDOVER_PENDING}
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
