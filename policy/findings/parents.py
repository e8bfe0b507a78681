"""The findings of a parent, from its status alone."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.rotation import EVERYWHERE
from copyhold.apis.rotation import Action as RequestAction
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.policy.findings.finding import (
    GRACE,
    Action,
    Finding,
    Places,
    Urgency,
    changed_at,
    kubectl,
    of_condition,
    unobserved,
)
from copyhold.policy.findings.places import ListedTargets
from copyhold.policy.findings.rollouts import rollout_findings
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.overview.states import State, state_of, unit_standings
from copyhold.policy.prune.confirmations import confirm_command
from copyhold.policy.report.failure_parts import NEED_CONFIRMATION, failures_in
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rotation.commands import undo_command
from copyhold.policy.rotation.requests import running
from copyhold.policy.wording.lists import some

SLOW = timedelta(minutes=15)
"""Work that lasts longer is a failure, as in the alert CopyholdParentNotReady."""

_WARNINGS = {
    Reason.REVOCATION_PENDING: Urgency.ACCESS,
    Reason.TARGETS_MISSING: Urgency.FAILED,
    Reason.PRUNE_BLOCKED: Urgency.WAITING,
    Reason.SOURCE_MISSING: Urgency.NOTE,
    Reason.CONDITION_NOT_MET: Urgency.NOTE,
    Reason.SOURCE_PENDING: Urgency.NOTE,
    Reason.SOURCE_POLLED: Urgency.NOTE,
    Reason.REPLACEMENT_PENDING: Urgency.NOTE,
    Reason.HANDOVER_PENDING: Urgency.NOTE,
    Reason.CONTENTS_PENDING: Urgency.NOTE,
    Reason.TERMINATING: Urgency.NOTE,
    Reason.RESTART_PENDING: Urgency.NOTE,
    Reason.KEPT_SINCE_UPGRADE: Urgency.NOTE,
    Reason.ACCOUNT_EXPOSED: Urgency.NOTE,
    Reason.ROLE_DELETION_PENDING: Urgency.NOTE,
    Reason.CLOSED_SINCE_UPGRADE: Urgency.NOTE,
}
"""The conditions that are findings while they are True."""

_WAITS_SINCE_UPGRADE = (
    "It has waited since before the upgrade, so it also waits for failures in single namespaces."
    " Fix the dependency, or edit the spec of this parent."
)


def parent_findings(parent: Parent, now: datetime) -> Iterator[Finding]:
    """A wait for a user is not reported again as a failure."""
    if parent.deleting and parent.finalizers and parent.kind.finalizer not in parent.finalizers:
        yield from _kept_by_finalizers(parent, now)
        return
    targets = ListedTargets(parent)
    waits = list(_warnings(parent, targets, now))
    yield from waits

    ready = ready_of(parent.status)
    observed = ready.get("observedGeneration") or parent.status.get("observedGeneration")
    if not ready or observed != parent.generation:
        yield unobserved(parent, _edited_at(parent), now)
    elif parent.is_paused:
        yield _cordon(parent, targets)
    else:
        yield from rollout_findings(parent, targets, now)
        yield from _waiting_rotations(parent)
        if ready.get("status") != "True":
            yield from _unready(parent, targets, now, awaits_user=any(wait.action for wait in waits))


def _waiting_rotations(parent: Parent) -> Iterator[Finding]:
    """The requests of `copyhold rotate` that may change a Secret later. A rollout reports those that it distributes."""
    is_rolling_out = bool(Progress.of(parent.status).unfinished_id)
    for request in running(parent):
        if request.action is RequestAction.ROTATE and not (request.follows_waves and is_rolling_out):
            place = "each namespace" if request.namespace == EVERYWHERE else request.namespace
            yield Finding(
                subject=parent,
                urgency=Urgency.NOTE,
                reason=Reason.PROGRESSING,
                summary=f"The rotation of Secret {request.name} in {place} has not ended.",
                remedy="It continues when policy.condition holds and the write succeeds. An undo cancels it.",
                command=undo_command(parent, request.name, request.namespace),
            )


def _urgency_of_work(since: datetime | None, now: datetime) -> Urgency | None:
    """Unfinished work is no finding at first, then a note, and then a failure."""
    if since is None or now - since < GRACE:
        return None
    return Urgency.NOTE if now - since < SLOW else Urgency.FAILED


def _kept_by_finalizers(parent: Parent, now: datetime) -> Iterator[Finding]:
    """The controller has finished with this parent, so its status is outdated."""
    since = parse_time(parent.object["metadata"]["deletionTimestamp"])
    urgency = _urgency_of_work(since, now)
    if urgency is not None:
        yield Finding(
            subject=parent,
            urgency=urgency,
            reason=Reason.DELETING,
            summary=f"Its deletion waits for the finalizer {some(list(parent.finalizers))}.",
            remedy="Check the controller that has set the finalizer.",
            command=kubectl("describe", parent),
            since=since,
        )


def _warnings(parent: Parent, targets: ListedTargets, now: datetime) -> Iterator[Finding]:
    for condition in parent.status.get("conditions") or ():
        reason = condition.get("type")
        if reason not in _WARNINGS or condition.get("status") != "True":
            continue
        if reason == Reason.TERMINATING and _urgency_of_work(changed_at(condition), now) is None:
            continue
        finding = of_condition(parent, condition, _WARNINGS[reason], kubectl("describe", parent), _places(targets, reason))
        if reason == Reason.PRUNE_BLOCKED:
            parts = failures_in(parent.status, confirmations=True)
            finding = replace(finding, command=confirm_command(parent), action=Action.CONFIRM, failures=parts)
        elif reason == Reason.CONDITION_NOT_MET:
            finding = replace(finding, command=f"copyhold plan {parent.argument}")
        yield finding


def _places(targets: ListedTargets, condition: str) -> Places:
    if condition == Reason.SOURCE_POLLED:
        return targets.everywhere()
    if condition == Reason.SOURCE_MISSING:  # a copy that was never made has no record
        return Places(targets.everywhere().names, complete=False)
    return targets.places([record for record in targets.records if _causes(record, condition)])


def _causes(record: Record, condition: str) -> bool:
    if condition == Reason.REVOCATION_PENDING:
        return is_binding(record.key) and not record.ok
    if condition == Reason.CONDITION_NOT_MET:
        return record.is_delayed
    return record.reason in (NEED_CONFIRMATION if condition == Reason.PRUNE_BLOCKED else (condition,))


def _edited_at(parent: Parent) -> datetime:
    metadata = parent.object["metadata"]
    edits = (entry.get("time") for entry in metadata.get("managedFields") or () if not entry.get("subresource"))
    return parse_time(max(filter(None, (metadata["creationTimestamp"], metadata.get("deletionTimestamp"), *edits))))


def _cordon(parent: Parent, targets: ListedTargets) -> Finding:
    conditions = {each["type"]: each for each in parent.status["conditions"]}
    drift = conditions.get(Reason.DRIFTED, {})
    drifted = " Its targets have drifted." if drift.get("status") == "True" else ""
    return Finding(
        subject=parent,
        urgency=Urgency.NOTE,
        reason=Reason.CORDONED,
        summary=f"It is cordoned, so nothing is applied or pruned.{drifted}",
        detail=drift.get("message", ""),
        remedy="Review the waiting changes, and then set spec.cordoned to false.",
        command=f"copyhold plan {parent.argument}",
        since=changed_at(conditions.get(Reason.CORDONED, {})),
        places=targets.everywhere(),
    )


def _unready(parent: Parent, targets: ListedTargets, now: datetime, *, awaits_user: bool) -> Iterator[Finding]:
    ready = ready_of(parent.status)
    reason = ready.get("reason", "")
    command = f"copyhold explain {parent.argument}"
    if reason in (Reason.ROLLOUT_HALTED, Reason.PRUNE_BLOCKED):
        return
    if ready.get("status") == "Unknown" or reason in (Reason.DELETING, Reason.PROGRESSING):
        is_rolling_out = Progress.of(parent.status).phase is Phase.PROGRESSING and not parent.deleting
        since = _edited_at(parent) if reason == Reason.DELETING else changed_at(ready)
        urgency = _urgency_of_work(since, now)
        if urgency is not None and not awaits_user and not is_rolling_out:
            places = targets.places([record for record in targets.records if not record.ok])
            yield replace(of_condition(parent, ready, urgency, command, places), since=since)
        return

    is_blocked = reason not in (Reason.FAILED, Reason.UNHEALTHY)
    failed = [each for each in targets.records if state_of(each) is State.FAILED and each.reason not in NEED_CONFIRMATION]
    units = [unit for unit, standing in unit_standings(parent.status).items() if standing.state is State.FAILED]
    if is_blocked or failed or units or not awaits_user:
        finding = of_condition(parent, ready, Urgency.FAILED, command, targets.places(() if is_blocked else failed, units))
        remedy = (
            _WAITS_SINCE_UPGRADE
            if reason == Reason.DEPENDENCY_NOT_READY and keeps(parent.object, OldBehaviour.STRICT_WAITS)
            else ""
        )
        yield replace(finding, failures=failures_in(parent.status), remedy=remedy)
