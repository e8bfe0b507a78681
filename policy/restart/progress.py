"""Advances the state of a target's restart, and decides what its record reports in each state.

With `policy.restart`, new data in a Secret or ConfigMap restarts the workloads that use it, its *users*. The restart is DUE until
all are patched, AWAITED while their health is checked, HELD while one keeps its old Pods, and then DONE.
The *witnesses* are the number of workloads that began to run the new data. If fewer run it later, the data is not tested,
and the next wave of a rollout must not start.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime
from functools import lru_cache

from copyhold.apis.advice import advised, remedy_of, with_remedy
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Restart, Stage
from copyhold.policy.health.rules import Health, judge
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.restart.new_data import NO_RESTART, Write, data_digest, due_restart, has_rendered_data, restart_of
from copyhold.policy.restart.uses import uses
from copyhold.policy.restart.workloads import (
    has_ready_pod,
    never_rolls,
    runs_pods,
    tests_data,
    title,
    was_restarted,
    was_restarted_since,
    why_held,
)
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.records import failed
from copyhold.policy.wording.lists import some

_REPORTED = (Reason.PROGRESSING, Reason.UNHEALTHY, Reason.RESTART_PENDING)
"""The reasons with which a record reports an unfinished restart."""


@lru_cache(256)
def _record_value(restart: Restart) -> Restart | None:
    """The value of `Record.restart`. The copies of one source share it."""
    return None if restart == NO_RESTART else restart


def with_restart(desired: Desired, before: Record | None, record: Record, version: str, write: Write | None) -> Record:
    """The record after an apply or a skip. Until its workloads are read again, it reports what it did `before`.

    `before` is the previous record, and `version` the resourceVersion of the live target.
    """
    if not desired.policy.restart:
        return replace(record, restart=None)
    if due := due_restart(desired, before, record, version, write):
        return not_restarted(replace(record, restart=due), waits=desired.policy.wait)

    restart = restart_of(before)
    if has_rendered_data(desired, record, version):
        restart = restart._replace(digest=data_digest(desired))
    is_restarting = record.ok and restart.stage is not Stage.DONE
    if is_restarting and before is not None and before.reason in _REPORTED:
        return replace(record, restart=restart, ok=before.ok, reason=before.reason, message=before.message)
    recorded = _record_value(restart)
    return record if record.restart == recorded else replace(record, restart=recorded)


def not_restarted(record: Record, *, waits: bool) -> Record:
    """The record of a target whose restart is due, and has not been attempted."""
    return unfinished(record, "its workloads are not restarted yet", waits=waits)


def is_unready(record: Record) -> bool:
    """Whether a target is applied, and only its awaited workloads are not healthy."""
    return restart_of(record).stage is not Stage.DONE and record.reason in (Reason.PROGRESSING, Reason.UNHEALTHY)


def is_due_since(record: Record, wave_applied_at: datetime | None) -> bool:
    """Whether the restart for the write of a wave is still due. A team must not extend the wave by further writes."""
    if restart_of(record).stage is not Stage.DUE or not record.last_apply:
        return False
    return wave_applied_at is None or parse_time(record.last_apply) <= wave_applied_at


def is_new_and_idle(record: Record) -> bool:
    """Whether the rollout has added this target with `policy.restart`, and has no workload to watch for it."""
    return record.restart is not None and not record.baseline and restart_of(record).stage is Stage.DONE


def is_tested(record: Record) -> bool:
    """Whether healthy workloads prove that the new data of a target works."""
    restart = restart_of(record)
    return record.ok and restart.stage is Stage.AWAITED and bool(restart.witnesses) and not restart.may_be_cached


def users_of(record: Record, workloads: Iterable[Manifest], *, waits: bool) -> list[Manifest]:
    """The workloads that the restart of a target concerns. Without a ready Pod, none has read an object before its creation."""
    restart = restart_of(record)
    users = (workload for workload in workloads if uses(workload, record.key, waits=waits))
    if not restart.is_create:
        return list(users)
    return [user for user in users if has_ready_pod(user) or was_restarted(user, record.key, restart.version)]


def needs_patch(record: Record, user: Manifest, *, waits: bool) -> bool:
    """Whether a user of a target is still to be restarted. A witness needs the annotation of this very target."""
    restart = restart_of(record)
    if restart.stage is not Stage.DUE or was_restarted(user, record.key, restart.version):
        return False
    return waits or not was_restarted_since(user, restart.written)


def can_test(record: Record, users: Sequence[Manifest]) -> bool:
    """Whether a failure of these workloads would be due to the new data. One that has failed before must not halt a rollout."""
    restart = restart_of(record)
    has_failed_on_earlier_data = bool(restart.witnesses)
    unpatched = [user for user in users if not was_restarted(user, record.key, restart.version)]
    return has_failed_on_earlier_data or (any(map(runs_pods, users)) and not _unready_workloads(unpatched))


def unfinished(record: Record, message: str, *, waits: bool) -> Record:
    """The record of a target whose restart is not done.

    Without `policy.wait`, the target stays Ready, so that no team can stop the other namespaces.
    """
    reason = Reason.PROGRESSING if waits else Reason.RESTART_PENDING
    return replace(failed(record, reason, message), ok=not waits)


def after_restart(
    record: Record, users: Sequence[Manifest], crash: str = "", *, waits: bool, is_in_wave: bool, others_wait: bool
) -> Record:
    """The record of an applied target whose labelled `users` are all patched. Their health counts until their wave has passed.

    `crash` describes a container that has restarted since. `waits` means that the users are awaited, `is_in_wave` that the unit
    is in the current wave, and `others_wait` that more waves follow.
    """
    restart = restart_of(record)
    testing = sum(tests_data(workload, record.key, restart.version) for workload in users)
    witnesses = max(testing if restart.stage is Stage.DUE else 0, restart.witnesses or 0)
    awaited = replace(record, restart=restart._replace(stage=Stage.AWAITED, witnesses=witnesses, written=0))
    if crash:
        return failed(awaited, Reason.UNHEALTHY, crash)

    # A workload is not ready. An unhealthy one is reported before one that is only progressing.
    if waits and (unready := _unready_workloads(users)):
        workload, health = min(unready, key=lambda pair: pair[1].reason is not Reason.UNHEALTHY)
        others = f" ({len(unready) - 1} more of its workloads are not ready)" if unready[1:] else ""
        cause = _cause(workload, health, record.key)
        return failed(awaited, health.reason, with_remedy(cause + others, remedy_of(cause) + others))

    # All are ready, but fewer run the new data than before. Their team may have reacted to a failure.
    next_wave_depends_on_it = waits and is_in_wave and others_wait
    if next_wave_depends_on_it and testing < witnesses:
        cause = (
            f"{witnesses - testing} of its restarted workloads were rolled back, paused, scaled to zero, unlabelled or removed"
        )
        return unfinished(
            awaited, advised(f"{cause}, so the new data is not tested", "revert it, or start them again"), waits=True
        )

    # The restart is over, unless its wave still checks the workloads.
    held = list(filter(None, map(why_held, users)))
    stays_awaited = waits and is_in_wave and users
    result = awaited
    if not stays_awaited:
        result = replace(record, restart=_record_value(Restart(restart.digest, Stage.HELD if held else Stage.DONE)))
    return unfinished(result, f"old Pods remain: {some(held)}", waits=False) if held else result


def _unready_workloads(users: Sequence[Manifest]) -> list[tuple[Manifest, Health]]:
    judged = ((workload, judge(Ref.of(workload).key, workload)) for workload in users if not never_rolls(workload))
    return [(workload, health) for workload, health in judged if health.reason is not Reason.SUCCEEDED]


def _cause(workload: Manifest, health: Health, target: Key) -> str:
    pods = f"pods {workload['metadata']['name']}- --namespace {target.namespace}"  # `describe` matches the prefix of a name
    is_ordered = workload["spec"].get("podManagementPolicy") == "OrderedReady"
    stuck = ", and after a revert `kubectl delete pod` for one that has failed" if is_ordered else ""
    cause = f"{health.cause}: {health.detail}" if health.detail else health.cause
    return advised(f"{title(workload)} is not ready after its restart: {cause}", f"run `kubectl describe {pods}`{stuck}")
