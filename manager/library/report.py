"""Builds the Ready condition of a library's owner, and the delay until the next call."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import AUTHOR, Reason
from copyhold.apis.record import Record
from copyhold.manager.reconcile.context import Result
from copyhold.manager.reconcile.report.causes import listing
from copyhold.manager.reconcile.report.conditions import conditions
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.owner_status import ready_in
from copyhold.policy.write.backoff import backoff

NAMESPACE_DELETED = "its namespace is being deleted: create the namespace again afterwards, or remove the target"


def with_skipped(records: Mapping[Key, Record], wanted: Mapping[Key, Ref]) -> dict[Key, Record]:
    """The records, with a failure for each wanted target in a terminating namespace.

    For the controller, such a namespace has left the scope. Here the caller has asked for the target.
    """
    result = dict(records)
    for key, ref in wanted.items():
        record = records.get(key)
        if record is None or (record.ok and record.reason == Reason.TERMINATING):
            base = record or Record(ref, "", cluster_scoped=False, unit="", tenant="")
            result[key] = replace(base, ok=False, reason=Reason.TERMINATING, message=NAMESPACE_DELETED)
    return result


def ready_condition(facts: StatusInput) -> Manifest:
    """The Ready condition as for a parent, except that nothing is rendered."""
    before = ready_in(facts.parent.status)
    parent_problem = facts.parent_problem
    if unnamed := [str(each.problem) for each in facts.problems if each.ref is None]:  # the others have a record
        parent_problem = Invalid(Reason.INVALID, listing(unnamed))
    if parent_problem is None and facts.parent.deleting and not facts.records:
        parent_problem = Blocked(Reason.DELETING, finalized_message(facts.hints))
    status = facts.parent.status | {"observedGeneration": (before or {}).get("observedGeneration")}
    parent = Parent(facts.parent.kind, facts.parent.object | {"status": status})
    return conditions(replace(facts, parent=parent, parent_problem=parent_problem, problems=()), [before] if before else [])[0]


def finalized_message(warnings: Iterable[str]) -> str:
    """The message of a deleted owner without records. A warning names the targets that are left behind."""
    return "; ".join(warnings) or "all targets are pruned"


def attempts(parent: Parent, now: datetime, *, is_ready: bool = False) -> int:
    """Estimate the number of retries from the age of an unchanged Ready condition, so that the back-off needs no state."""
    ready = ready_in(parent.status)
    if ready is None or (ready.get("status") == "True") != is_ready:
        return 0
    if ready.get("observedGeneration", parent.generation) != parent.generation:
        return 0
    try:
        age = (now - parse_time(str(ready["lastTransitionTime"]))).total_seconds()
    except ValueError:
        return 0  # another client has written the condition
    return max(int(age), 1).bit_length() - 1


def poll_delay(attempt: int) -> float | None:
    """Seconds until the next call while another user must act."""
    return backoff(Blocked(Reason.WAITING, ""), attempt, 0.0)


def requeue_after(result: Result, records: Iterable[Record], attempt: int) -> float | None:
    """Seconds until the next call. Where the controller would wait for a watch event, the caller must poll."""
    unsettled = (
        each.reason in (Reason.TERMINATING, Reason.CONTENTS_PENDING) or (not each.ok and each.reason not in AUTHOR)
        for each in records
    )
    poll = poll_delay(attempt) if any(unsettled) else None
    return min([*result.after.values(), *([] if poll is None else [poll])], default=None)
