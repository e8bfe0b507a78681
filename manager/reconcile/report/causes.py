"""Selects the targets and the units that have failed, and words their causes for the status."""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.reasons import Reason
from copyhold.apis.record import MESSAGE_LIMIT, SHARED, Record
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.health.rules import is_awaited
from copyhold.policy.record_index import RecordIndex, indexed
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.wording.causes import ItemFailure, item_causes, target_causes, unit_causes, with_place
from copyhold.policy.wording.lists import counted

MAX_LISTED_FAILURES = 3
"""How many failures a message lists."""


MAX_FAILED_UNITS = 10
"""How many failed namespaces the message of a halted rollout names."""


_REPORTED_SEPARATELY = (Reason.UNHEALTHY, Reason.ROLLOUT_PENDING, Reason.CONFIRMATION_PENDING)
"""The reasons of targets that are not Ready, although no write has failed."""


def kept_outside(status_input: StatusInput) -> list[Record]:
    """The targets that a blocked parent has failed to prune."""
    return [record for key, record in status_input.records.items() if key in status_input.outside and not record.ok]


def terminating_records(records: RecordIndex) -> list[Record]:
    """The pruned targets that still exist. Their messages name the finalizers."""
    return [record for record in records.with_reason(Reason.TERMINATING) if record.ok and record.message and not record.gone]


def unhealthy_records(status_input: StatusInput) -> tuple[list[Record], list[Record]]:
    """The targets that report a failure, and those that have not become healthy within the timeout of a rollout."""
    records = indexed(status_input.records)
    broken = list(records.with_reason(Reason.UNHEALTHY))
    rollout = status_input.rollout
    if not rollout or not rollout.failures:
        return broken, []

    # In a unit with another failure, the timeout may not have passed.
    with_other_failure = {record.unit for record in records.failed.values() if not is_awaited(record)}
    timed_out = (rollout.failures | {SHARED}) - with_other_failure
    return broken, [records[key] for key in records.of(timed_out) if is_awaited(records[key])]


def unhealthy_messages(status_input: StatusInput) -> list[str]:
    """One message for each of the two lists of `unhealthy_records` that is not empty."""
    broken, late = unhealthy_records(status_input)
    messages = []
    if broken:
        messages.append(summarize(counted(len(broken), "unhealthy target"), target_causes(broken)))
    if late:
        head = f"{counted(len(late), 'target')} not healthy within spec.rollout.timeout"
        messages.append(summarize(head, target_causes(late)))
    return messages


def halted_part(status_input: StatusInput, rollout: Progress) -> StatusInput:
    """The input with only the records and the problems of the units that have halted a rollout."""
    units = rollout.health.unaccepted
    records = indexed(status_input.records)
    problems = [failure for failure in status_input.problems if failure.unit in units]
    return replace(status_input, records=indexed({key: records[key] for key in records.of(units | {SHARED})}), problems=problems)


def unit_failures(status_input: StatusInput) -> list[tuple[str, str, str]]:
    """The unit, the name of the group and the message, for each render problem that is not about a single item."""
    spec = status_input.parent.object.get("spec") or {}
    names = {f"spec.resources[{index}]": group.get("name", "") for index, group in enumerate(spec.get("resources") or ())}
    return [
        (problem.unit, names.get(problem.group.path, ""), message_with_source(problem))
        for problem in status_input.problems
        if not problem.item
    ]


def item_failures(status_input: StatusInput) -> list[ItemFailure]:
    """The render problems of single items."""
    failed = (found for found in status_input.problems if found.item)
    return [ItemFailure(found.item, found.unit, with_place(found.source, str(found.problem))) for found in failed]


def failure_messages(status_input: StatusInput) -> list[str]:
    """One message for each activity that has failed: rendering, pruning and applying."""
    rendering = listing(unit_causes(unit_failures(status_input), status_input.noun) + item_causes(item_failures(status_input)))
    unpruned, unapplied = failed_records(status_input)
    messages = [rendering] if rendering else []
    if unpruned:
        messages.append(failed_to("prune", unpruned))
    if unapplied:
        messages.append(failed_to("apply", unapplied))
    return messages


def failed_records(status_input: StatusInput) -> tuple[list[Record], list[Record]]:
    """The targets that could not be pruned, and those that could not be applied."""
    render_messages = {str(failure.problem)[:MESSAGE_LIMIT] for failure in status_input.problems}
    unpruned = []
    unapplied = []
    for record in indexed(status_input.records).failed.values():
        if record.message in render_messages or record.reason in _REPORTED_SEPARATELY:
            continue
        is_being_applied = status_input.working and record.reason == Reason.PROGRESSING
        if is_being_applied or is_awaited(record):
            continue
        if record.key in status_input.leaving:
            unpruned.append(record)
        else:
            unapplied.append(record)
    return unpruned, unapplied


def message_with_source(unit_problem: UnitProblem) -> str:
    """The message of a render problem, after the item and the source that have caused it."""
    return with_place(unit_problem.item, with_place(unit_problem.source, str(unit_problem.problem)))


def failed_to(verb: str, records: Sequence[Record]) -> str:
    """The message about targets that could not be applied or pruned."""
    return summarize(f"failed to {verb} {counted(len(records), 'target')}", target_causes(records))


def summarize(head: str, lines: Sequence[str]) -> str:
    """A heading, followed by the first few lines."""
    return f"{head}: {listing(lines)}"


def listing(lines: Sequence[str]) -> str:
    """The first few lines, and the number of the others."""
    rest = f" (and {len(lines) - MAX_LISTED_FAILURES} more)" if len(lines) > MAX_LISTED_FAILURES else ""
    return "; ".join(lines[:MAX_LISTED_FAILURES]) + rest
