"""Builds `status.failures`, which has the subject, the cause and the remedy of each failure in Ready and PruneBlocked.

An entry has the same facts as the message of the condition, but in separate fields, so that a client need not parse text.
A headline such as "Failed to prune {}" is a template, in which `of_targets` names the targets that have the same cause.
"""

from collections.abc import Collection, Iterable, Iterator
from itertools import islice

from copyhold.apis.advice import remedy_of
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.report.causes import (
    MAX_FAILED_UNITS,
    MAX_LISTED_FAILURES,
    failed_records,
    halted_part,
    kept_outside,
    unhealthy_records,
)
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.prune.confirmations import HOW_TO_KEEP
from copyhold.policy.record_index import indexed
from copyhold.policy.report.failure_parts import (
    FIELD,
    NEED_CONFIRMATION,
    Failure,
    RenderingFailure,
    failures_in,
    of_rendering,
    of_targets,
)
from copyhold.policy.rollout.messages import halt_parts, position
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.workloads import pod_remedy
from copyhold.policy.rotation.commands import undo_commands
from copyhold.policy.wording.causes import with_place
from copyhold.policy.wording.lists import counted, some

_CONFIRMATIONS = (
    (Reason.CONFIRMATION_PENDING, "deletion", f"confirm it, and lose any data in the targets; {HOW_TO_KEEP}"),
    (Reason.RECREATE_BLOCKED, "replacement", "revert the change, or confirm it, and lose any data in the targets"),
    (Reason.PRUNE_BLOCKED, "removal", "review the removals, and then confirm them or revert the change"),
)
"""For each reason of a target that waits for a confirmation: the noun for the headline, and the remedy."""


def has_failures_field(parent: Parent) -> bool:
    """Whether the status has `failures`. Only TenantResources and GlobalTenantResources have it."""
    return parent.traits.is_resource


def blocked(parent: Parent, reason: Reason, message: str, remedy: str) -> Failure:
    """The failure for a problem that stops the whole parent."""
    return Failure.of("Failed to reconcile", reason, message.removeprefix(f"{parent}: "), (remedy,))


def failures_field(facts: StatusInput, status: Manifest) -> Manifest:
    """The field for a status, if it reports a failure or waits for a confirmation."""
    if not has_failures_field(facts.parent):
        return {}
    found = [*_of_ready(facts, ready_of(status).get("reason", "")), *islice(_of_confirmations(facts), MAX_LISTED_FAILURES)]
    return {FIELD: [failure.stored() for failure in found]} if found else {}


def _of_ready(facts: StatusInput, reason: str) -> list[Failure]:
    """The failures behind a Ready condition with this reason."""
    # The inventory stores no remedies, so after a restart only the last status has them.
    known_remedies = [failure.remedy for failure in failures_in(facts.parent.status)]
    if (parent_problem := facts.parent_problem) is not None:
        unpruned = of_targets("Failed to prune {}", _without_unconfirmed(kept_outside(facts)), known_remedies)
        return [blocked(facts.parent, parent_problem.reason, str(parent_problem), parent_problem.remedy), *_truncated(unpruned)]
    if facts.cordoned:
        return []
    if reason == Reason.ROLLOUT_HALTED and (halted := facts.rollout_in(Phase.HALTED)):
        return [_of_halt(facts, halted), *_truncated(_causes(halted_part(facts, halted), known_remedies))]
    return _truncated(_causes(facts, known_remedies)) if reason in (Reason.FAILED, Reason.UNHEALTHY) else []


def _without_unconfirmed(records: Iterable[Record]) -> list[Record]:
    return [record for record in records if record.reason not in NEED_CONFIRMATION]


def _of_confirmations(facts: StatusInput) -> Iterator[Failure]:
    """The deletions that wait for a confirmation. The remedy names no way to confirm, because each client has its own."""
    records = indexed(facts.records)
    # The delete budget's own remedy is removed from the cause, because the remedy below replaces it.
    to_strip = [remedy_of(message) for reason, message in facts.warnings if reason == Reason.PRUNE_BLOCKED]
    for reason, noun, remedy in _CONFIRMATIONS:
        waiting = of_targets(f"The {noun} of {{}} needs a confirmation", records.with_reason(reason), to_strip)
        yield from (failure._replace(remedy=remedy) for failure in waiting)


def _of_halt(facts: StatusInput, rollout: Progress) -> Failure:
    units = sorted(rollout.health.unaccepted)
    where = f"{'in ' if rollout.position.wave else ''}{position(rollout, facts.parent)}"
    undo = undo_commands(facts.parent, halted_part(facts, rollout).records.values())
    notes, remedy = halt_parts(rollout, "resume the rollout", undo)
    cause = "; ".join([f"{counted(len(units), facts.noun)} failed ({some(units, MAX_FAILED_UNITS)})", *notes])
    return Failure(f"The rollout has halted {where}", "", cause, remedy)


def _truncated(failures: Iterator[Failure]) -> list[Failure]:
    """The first few failures, and one entry that counts the others."""
    found = list(failures)
    rest = len(found) - MAX_LISTED_FAILURES
    return found if rest <= 0 else [*found[:MAX_LISTED_FAILURES], Failure(f"Not listed: {counted(rest, 'other cause')}")]


def _causes(facts: StatusInput, known_remedies: Collection[str]) -> Iterator[Failure]:
    """The failures of rendering, pruning, applying and health. Rendering and health do not matter to a deleted parent."""
    is_pruning_all = bool(facts.parent.deleting and facts.records)
    if not is_pruning_all:
        yield from of_rendering(map(_rendering_failure, facts.problems), facts.noun)

    unpruned, unapplied = failed_records(facts)
    yield from of_targets("Failed to prune {}", _without_unconfirmed(unpruned), known_remedies)
    yield from of_targets("Failed to apply {}", _without_unconfirmed(unapplied), known_remedies)
    if is_pruning_all:
        return

    headlines = "The health check of {} has failed", "The health check of {} has exceeded spec.rollout.timeout"
    for headline, records in zip(headlines, unhealthy_records(facts), strict=True):
        yield from of_targets(headline, records, known_remedies, lambda record: pod_remedy(record.key))


def _rendering_failure(found: UnitProblem) -> RenderingFailure:
    message = with_place(found.source, str(found.problem))
    return RenderingFailure(found.item or found.unit, found.unit, found.problem.reason, message, found.problem.remedy)
