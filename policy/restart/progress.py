"""Advances the state of a target's restart, and decides what its record reports in each state.

With `policy.restart`, new data in a Secret or ConfigMap restarts the workloads that use it, its *users*. The restart is DUE until
all are patched, AWAITED while `policy.wait` checks their health, HELD while one keeps its old Pods, and then DONE.
The *witnesses* are the number of workloads that began to run the new data. If fewer run it later, the data is not tested,
and the next wave of a rollout must not start.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache

from copyhold.apis.advice import advised, remedy_of, with_remedy
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Restart, Stage
from copyhold.policy.health.rules import Health, judge
from copyhold.policy.restart.workloads import never_rolls, tests_data, title, why_held
from copyhold.policy.ssa.payload import Desired, digest_of
from copyhold.policy.state.records import failed
from copyhold.policy.wording.lists import some

_REPORTED = (Reason.PROGRESSING, Reason.UNHEALTHY, Reason.RESTART_PENDING)
"""The reasons with which a record reports an unfinished restart."""

_UNKNOWN = "0" * 16
"""A digest that matches no data and no manifest."""

_NO_RESTART = Restart()


def restart_of(record: Record | None) -> Restart:
    """The state of a target's restart, as far as this release understands it. It is done if none is recorded."""
    if record is None or record.restart is None:
        return _NO_RESTART
    return record.restart if record.restart.unknown_text is None else record.restart._replace(unknown_text=None)


@lru_cache(256)
def _record_value(restart: Restart) -> Restart | None:
    """The value of `Record.restart`. The copies of one source share it."""
    return None if restart == _NO_RESTART else restart


def data_digest(desired: Desired) -> str:
    """A digest of the data alone. That of the payload also changes with a label."""
    return digest_of([desired.manifest.get("data") or {}, desired.manifest.get("binaryData") or {}])


def causes_restart(desired: Desired, record: Record | None) -> bool:
    """Whether an apply restarts the workloads. A record without a digest is that of a create, an adoption or an upgrade."""
    return desired.policy.restart and restart_of(record).digest not in ("", data_digest(desired))


def before_apply(desired: Desired, record: Record | None) -> Record | None:
    """The record to store before an apply that restarts the workloads. None for any other apply.

    A crash can lose the record of the restart. A revert would then match the stored digests, and repair no Pod.
    """
    restart = restart_of(record)
    if record is None or restart.digest == _UNKNOWN or not causes_restart(desired, record):
        return None
    return replace(record, payload=_UNKNOWN, restart=restart._replace(digest=_UNKNOWN))


def with_restart(desired: Desired, before: Record | None, record: Record, version: str) -> Record:
    """The record after an apply or a skip. Until its workloads are read again, it reports what it did `before`.

    `before` is the previous record, and `version` the resourceVersion of the live target.
    """
    if not desired.policy.restart:
        return replace(record, restart=None)
    restart = restart_of(before)
    is_applied = record.reason is Reason.SUCCEEDED and record.payload == desired.digest
    if is_applied and version:
        if causes_restart(desired, before):
            # After a failed restart, the new data needs as many witnesses. Otherwise a second bad value would pass.
            witnesses = restart.witnesses if before is not None and not before.ok else None
            due = replace(record, restart=Restart(data_digest(desired), Stage.DUE, version, witnesses))
            return unfinished(due, "its workloads are not restarted yet", waits=desired.policy.wait)
        restart = restart._replace(digest=data_digest(desired))

    is_restarting = record.ok and restart.stage is not Stage.DONE
    if is_restarting and before is not None and before.reason in _REPORTED:
        return replace(record, restart=restart, ok=before.ok, reason=before.reason, message=before.message)
    recorded = _record_value(restart)
    return record if record.restart == recorded else replace(record, restart=recorded)


def unfinished(record: Record, message: str, *, waits: bool) -> Record:
    """The record of a target whose restart is not done.

    Without `policy.wait`, the target stays Ready, so that no team can stop the other namespaces.
    """
    reason = Reason.PROGRESSING if waits else Reason.RESTART_PENDING
    return replace(failed(record, reason, message), ok=not waits)


def after_restart(record: Record, users: Sequence[Manifest], *, waits: bool, is_in_wave: bool, others_wait: bool) -> Record:
    """The record of an applied target whose labelled `users` are all patched. Their health counts until their wave has passed.

    `waits` is `policy.wait`. `is_in_wave` means that its unit is in the current wave, and `others_wait` that more waves follow.
    """
    restart = restart_of(record)
    testing = sum(tests_data(workload, record.key, restart.version) for workload in users)
    witnesses = max(testing if restart.stage is Stage.DUE else 0, restart.witnesses or 0)
    awaited = replace(record, restart=restart._replace(stage=Stage.AWAITED, witnesses=witnesses))

    # A workload is not ready. An unhealthy one is reported before one that is only progressing.
    if waits and (unready := _unready_workloads(users)):
        workload, health = min(unready, key=lambda pair: pair[1].reason is not Reason.UNHEALTHY)
        others = f" ({len(unready) - 1} more of its workloads are not ready)" if unready[1:] else ""
        cause = _cause(workload, health, record.key)
        return failed(awaited, health.reason, with_remedy(cause + others, remedy_of(cause) + others))

    # All are ready, but fewer run the new data than before. Their team may have reacted to a failure.
    next_wave_depends_on_it = waits and is_in_wave and others_wait
    if next_wave_depends_on_it and testing < witnesses:
        cause = f"{witnesses - testing} of its restarted workloads were rolled back, paused, scaled to zero or removed"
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
