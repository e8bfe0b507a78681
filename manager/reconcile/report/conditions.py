"""Builds the conditions of a parent. As in kstatus, Stalled means that an edit is needed, and Reconciling means progress."""

from collections.abc import Iterable, Mapping
from typing import Any

from copyhold.apis.advice import plain_text
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import AUTHOR, Reason
from copyhold.manager.reconcile.report.causes import listing, message_with_source, summarize, terminating_records
from copyhold.manager.reconcile.report.ready import is_waiting, ready_condition
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.kube.conditions import condition as build_condition
from copyhold.policy.plan.dependencies import is_applied, satisfies_applied_dependents, satisfies_dependents
from copyhold.policy.plan.ownership.takeovers import describe_notes
from copyhold.policy.plan.partial_failures import has_only_earlier_failures, only_items_fail, works_elsewhere
from copyhold.policy.prune.confirmations import delays, unmatched_confirmation
from copyhold.policy.record_index import indexed
from copyhold.policy.rollout.messages import missing_targets
from copyhold.policy.rollout.progress import Phase
from copyhold.policy.wording.causes import line, target_causes
from copyhold.policy.wording.lists import counted, some


def conditions(status_input: StatusInput, before: Iterable[Mapping[str, Any]]) -> list[Manifest]:
    """Ready, Reconciling, Stalled, Cordoned, and the warnings. `before` has the stored conditions."""
    ready, reason, message = ready_condition(status_input)
    stalled = (reason, message) if reason == Reason.ROLLOUT_HALTED else _stalled_cause(status_input)
    stall_reason, stall_message = stalled or (Reason.SUCCEEDED, "")
    is_stopped = status_input.parent_problem is not None or status_input.cordoned
    busy = status_input.working or (is_waiting(status_input) and not is_stopped)

    warnings, repeated_warnings = _warnings(status_input)
    if status_input.cordoned:
        cordon = ("True", Reason.CORDONED, "is cordoned: nothing is applied or pruned")
    else:
        cordon = ("False", Reason.ACTIVE, "not cordoned")
        message = "; ".join([message, *repeated_warnings])

    # Each row has the type, the status, the reason and the message.
    rows: list[tuple[str, str, Reason, str]] = [
        ("Ready", ready, reason, message),
        ("Reconciling", _condition_status(busy), Reason.PROGRESSING if busy else Reason.SUCCEEDED, ""),
        ("Stalled", _condition_status(stalled is not None), stall_reason, stall_message),
        ("Cordoned", *cordon),
    ]
    if status_input.drift:
        rows.append((str(Reason.DRIFTED), *status_input.drift.condition))
    rows += [(str(warning), "True", warning, text) for warning, text in warnings.items()]
    if items_not_ready := _items_not_ready(status_input):
        rows.append((str(Reason.ITEMS_NOT_READY), *items_not_ready))

    stored = {entry["type"]: entry for entry in before}
    return [condition(status_input, stored.get(row[0]), *row) for row in rows]


def _warnings(status_input: StatusInput) -> tuple[dict[Reason, str], list[str]]:
    """The message of each warning condition, and the texts that the Ready message repeats."""
    records = indexed(status_input.records)
    warnings = dict(status_input.warnings)
    repeated = []

    # Deletions that wait, and a confirmation that matches none.
    if unmatched := unmatched_confirmation(status_input.parent, records):
        repeated.append(unmatched)
    for reason, text in delays(status_input.parent, records):
        warnings[reason] = f"{text}; {warnings[reason]}" if reason in warnings else text
        repeated.append(text)

    # Targets that need attention, although they have not failed.
    if records.notes and not status_input.parent.deleting:
        warnings[Reason.OTHER_WRITERS] = listing(describe_notes(records.notes))
        repeated.append(warnings[Reason.OTHER_WRITERS])
    if not status_input.parent.deleting and (terminating := terminating_records(records)):
        head = f"waiting for the deletion of {counted(len(terminating), 'target')}"
        warnings[Reason.TERMINATING] = summarize(head, target_causes(terminating))
    if restarts := list(records.with_reason(Reason.RESTART_PENDING)):
        head = f"the restart for {counted(len(restarts), 'target')} is not complete"
        warnings[Reason.RESTART_PENDING] = summarize(head, target_causes(restarts))
        repeated.append(head)
    if records.delayed and not status_input.cordoned and not status_input.parent.deleting:
        head = f"a change of {counted(len(records.delayed), 'target')} waits for policy.condition"
        warnings[Reason.CONDITION_NOT_MET] = f"{head} ({some([str(key) for key in sorted(records.delayed)])})"
    if status_input.rollout and (missing := missing_targets(records)):
        warnings[Reason.TARGETS_MISSING] = missing

    # The caller's warnings that Ready repeats too.
    if closed := warnings.get(Reason.CLOSED_SINCE_UPGRADE):
        repeated.append(closed)
    has_only_ready = not status_input.parent.traits.in_controller  # an owner of the library has no other condition
    if Reason.REVOCATION_PENDING in warnings and has_only_ready:
        repeated.insert(0, warnings[Reason.REVOCATION_PENDING])
    return warnings, repeated


def _items_not_ready(status_input: StatusInput) -> tuple[str, Reason, str] | None:
    """The status, reason and message of the condition ItemsNotReady, which says that only some items or units fail.

    The parents that depend on this one read it, so that one failing namespace does not stop them everywhere:

    - True: the spec has worked, so no dependent parent waits.
    - Unknown: the new spec has not worked yet, so only new and edited dependent parents wait.
    - None: the condition is left out, and Ready alone decides.
    """
    parent = status_input.parent
    is_stopped = status_input.parent_problem is not None or status_input.cordoned or parent.deleting
    is_rolling_out = status_input.rollout is not None and status_input.rollout.phase is not Phase.COMPLETE
    if is_stopped or is_rolling_out:
        return None
    # A tenant can trigger a reconcile at any time, so an unfinished one does not stop the dependents that were satisfied.
    if status_input.working and not satisfies_applied_dependents(parent):
        return None

    records = indexed(status_input.records)
    unrendered = {problem.part for problem in status_input.problems}
    has_worked = is_applied(parent) or satisfies_dependents(parent)
    is_conclusive = has_worked or not status_input.working  # an unfinished reconcile does not show that a new spec works

    # Single items fail.
    if is_conclusive and only_items_fail(records, unrendered, has_worked=has_worked):
        return "True", Reason.ITEMS_NOT_READY, "only some items are not Ready, so dependent parents do not wait"

    # Whole units fail, and at least one other works.
    is_unready = parent.traits.has_groups and bool(status_input.working or records.failed or unrendered)
    if not is_unready or not works_elsewhere(records, unrendered):
        return None
    some_fail = f"only some {status_input.noun}s are not Ready"
    # A new spec counts as working if it fails only where the previous one has failed too.
    if has_worked or (is_conclusive and has_only_earlier_failures(records, unrendered, status_input.tolerated)):
        return "True", Reason.ITEMS_NOT_READY, f"{some_fail}, so dependent parents do not wait"
    return "Unknown", Reason.ITEMS_NOT_READY, f"{some_fail} with the new spec, so only new and edited dependent parents wait"


def condition(
    status_input: StatusInput, before: Mapping[str, Any] | None, type_: str, status: str, reason: Reason, message: str
) -> Manifest:
    """One condition. Its transition time is kept from `before` if its status is unchanged."""
    generation = status_input.parent.generation
    return build_condition(before, type_, status, reason, plain_text(message), generation=generation, now=status_input.now)


def _condition_status(value: bool) -> str:
    return "True" if value else "False"


def _stalled_cause(status_input: StatusInput) -> tuple[Reason, str] | None:
    """The first problem that only an edit can fix."""
    if isinstance(status_input.parent_problem, Invalid):
        return status_input.parent_problem.reason, str(status_input.parent_problem)
    for unit_problem in status_input.problems:
        if isinstance(unit_problem.problem, Invalid):
            return unit_problem.problem.reason, message_with_source(unit_problem)
    record = min(indexed(status_input.records).with_reason(*AUTHOR), key=lambda record: record.key, default=None)
    return (record.reason, line(record)) if record else None
