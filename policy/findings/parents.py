"""The findings of a parent, from its status alone."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from functools import partial
from typing import NamedTuple

from apis.kind import Parent
from apis.reasons import Reason
from apis.record import Record
from policy.findings.finding import Action, Finding, Urgency, changed_at, kubectl, unobserved
from policy.findings.places import ListedTargets
from policy.findings.rollouts import rollout_findings
from policy.kube.conditions import ready_of
from policy.kube.contents import is_binding
from policy.kube.timestamps import parse_time
from policy.overview.states import State, assess, remedy_for, unit_standings
from policy.plan.messages.failures import counted
from policy.removal.confirmations import confirm_command
from policy.rollout.progress import Phase, Progress

SLOW = timedelta(minutes=15)
"""Work that lasts longer is a finding, as in the alert CopyholdParentNotReady."""

_NEED_CONFIRMATION = (Reason.PRUNE_BLOCKED, Reason.CONFIRMATION_PENDING, Reason.RECREATE_BLOCKED)


class _Warning(NamedTuple):
    urgency: Urgency
    summary: str
    remedy: str = ""  # if it is not that of a target with this reason


_WARNINGS = {
    Reason.REVOCATION_PENDING: _Warning(Urgency.ACCESS, "Withdrawn access remains.", "End the wait that the message names."),
    Reason.PRUNE_BLOCKED: _Warning(Urgency.WAITING, "Removals wait for a confirmation.", "Confirm them, or revert the change."),
    Reason.TARGETS_MISSING: _Warning(
        Urgency.FAILED, "Deleted targets are not repaired before their wave.", "Continue the rollout, or revert its change."
    ),
    Reason.SOURCE_PENDING: _Warning(Urgency.NOTE, "Data is about to be removed."),
    Reason.REPLACEMENT_PENDING: _Warning(Urgency.NOTE, "Old targets stay until their replacements are Ready."),
    Reason.HANDOVER_PENDING: _Warning(Urgency.NOTE, "Old targets stay until another parent takes them over."),
    Reason.CONTENTS_PENDING: _Warning(Urgency.NOTE, "Old targets stay because of their contents."),
    Reason.KEPT_SINCE_UPGRADE: _Warning(Urgency.NOTE, "Old targets have stayed since the upgrade."),
    Reason.ACCOUNT_EXPOSED: _Warning(Urgency.NOTE, "A tenant can use its ServiceAccount.", "Move the ServiceAccount."),
    Reason.ROLE_DELETION_PENDING: _Warning(
        Urgency.NOTE, "Deleted roles stay for its targets.", "Delete the parent too, or let it prune its old targets."
    ),
    Reason.CLOSED_SINCE_UPGRADE: _Warning(
        Urgency.NOTE, "Namespaces have been left out since the upgrade.", "Edit the spec of the parent to include them."
    ),
}
"""The conditions that are findings while they are True."""


def parent_findings(parent: Parent, now: datetime) -> Iterator[Finding]:
    """A wait for a user is not reported again as a failure."""
    targets = ListedTargets(parent)
    waits = list(_warnings(parent, targets))
    yield from waits

    ready = ready_of(parent.status)
    observed = ready.get("observedGeneration") or parent.status.get("observedGeneration")
    if not ready or observed != parent.generation:
        yield from unobserved(parent, _edited_at(parent), now)
    elif parent.cordoned and not parent.deleting:
        yield _cordon(parent, targets)
    else:
        yield from rollout_findings(parent, targets, now)
        if ready.get("status") != "True":
            yield from _unready(parent, targets, now, awaits_user=any(wait.action for wait in waits))


def _warnings(parent: Parent, targets: ListedTargets) -> Iterator[Finding]:
    for condition in parent.status.get("conditions") or ():
        reason = condition.get("type")
        if reason not in _WARNINGS or condition.get("status") != "True":
            continue
        warning = _WARNINGS[reason]
        can_confirm = reason == Reason.PRUNE_BLOCKED
        yield Finding(
            subject=parent,
            urgency=warning.urgency,
            reason=reason,
            summary=warning.summary,
            remedy=warning.remedy or remedy_for(reason),
            command=confirm_command(parent) if can_confirm else kubectl("describe", parent),
            detail=condition.get("message", ""),
            since=changed_at(condition),
            places=targets.places([record for record in targets.records if _causes(record, reason)]),
            action=Action.CONFIRM if can_confirm else None,
        )


def _causes(record: Record, condition: str) -> bool:
    if condition == Reason.REVOCATION_PENDING:
        return is_binding(record.key) and not record.ok
    return record.reason in (_NEED_CONFIRMATION if condition == Reason.PRUNE_BLOCKED else (condition,))


def _edited_at(parent: Parent) -> datetime:
    metadata = parent.object["metadata"]
    edits = (entry.get("time") for entry in metadata.get("managedFields") or () if not entry.get("subresource"))
    return parse_time(max(filter(None, (metadata["creationTimestamp"], metadata.get("deletionTimestamp"), *edits))))


def _cordon(parent: Parent, targets: ListedTargets) -> Finding:
    conditions = (each for each in parent.status["conditions"] if each["type"] == Reason.CORDONED)
    return Finding(
        subject=parent,
        urgency=Urgency.NOTE,
        reason=Reason.CORDONED,
        summary="It is cordoned, so nothing is applied or pruned.",
        remedy="Review the waiting changes, and then set spec.cordoned to false.",
        command=f"copyhold plan {parent.argument}",
        since=changed_at(next(conditions, {})),
        places=targets.everywhere(),
    )


def _unready(parent: Parent, targets: ListedTargets, now: datetime, *, awaits_user: bool) -> Iterator[Finding]:
    ready = ready_of(parent.status)
    reason = ready.get("reason", "")
    since = _edited_at(parent) if reason == Reason.DELETING else changed_at(ready)
    finding = partial(
        Finding,
        subject=parent,
        urgency=Urgency.FAILED,
        reason=reason,
        command=f"copyhold explain {parent.argument}",
        detail=ready.get("message", ""),
        since=since,
    )
    if reason in (Reason.ROLLOUT_HALTED, Reason.PRUNE_BLOCKED):
        return
    if ready.get("status") == "Unknown" or reason in (Reason.DELETING, Reason.PROGRESSING):
        is_explained = awaits_user or Progress.of(parent.status).phase is Phase.PROGRESSING
        if not is_explained and since is not None and now - since >= SLOW:
            summary = "Its deletion does not finish." if parent.deleting else "It does not become Ready."
            places = targets.places([record for record in targets.records if not record.ok])
            yield finding(summary=summary, remedy="Check the targets that the message names.", places=places)
        return

    failed = [each for each in targets.records if assess(each)[0] is State.FAILED and each.reason not in _NEED_CONFIRMATION]
    units = [unit for unit, standing in unit_standings(parent.status).items() if standing.state is State.FAILED]
    if reason not in (Reason.FAILED, Reason.UNHEALTHY):
        yield finding(summary=f"It is not Ready ({reason}).", remedy=remedy_for(reason), places=targets.places(units=units))
    elif failed:
        places = targets.places(failed, units)
        causes = sorted({record.reason for record in failed})
        summary = f"{'' if places.complete else 'At least '}{counted(len(failed), 'target')} failed ({', '.join(causes)})."
        yield finding(summary=summary, remedy=remedy_for(causes[0] if len(causes) == 1 else reason), places=places)
    elif units or not awaits_user:
        summary = "Its targets cannot be rendered." if "renderFailures" in parent.status else "It has failed."
        yield finding(summary=summary, remedy=remedy_for(reason), places=targets.places(units=units))
