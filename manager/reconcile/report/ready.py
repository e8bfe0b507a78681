"""Decides the Ready condition of a parent, and writes its message."""

from dataclasses import replace
from itertools import chain

from copyhold.apis.reasons import Reason
from copyhold.apis.record import MESSAGE_LIMIT
from copyhold.manager.reconcile.report.causes import (
    MAX_FAILED_UNITS,
    failed_records,
    failed_to,
    failure_messages,
    halted_part,
    kept_outside,
    listing,
    summarize,
    terminating_records,
    unhealthy_messages,
    unhealthy_records,
)
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.health.rules import is_awaited
from copyhold.policy.kube.conditions import cut, ready_of
from copyhold.policy.plan.dependencies import is_applied
from copyhold.policy.record_index import indexed
from copyhold.policy.report.failure_parts import NEED_CONFIRMATION
from copyhold.policy.rollout.messages import halt_remedy, next_step, position, user_step
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.workloads import pod_hint
from copyhold.policy.rotation.commands import undo_commands
from copyhold.policy.state.values import REASONS
from copyhold.policy.wording.causes import target_causes
from copyhold.policy.wording.lists import counted, some


def ready_condition(status_input: StatusInput) -> tuple[str, Reason, str]:
    """The status, the reason and the message of Ready. The first case that applies decides."""
    # 1. The state of the parent as a whole.
    if (problem := status_input.parent_problem) is not None:
        unpruned = kept_outside(status_input)
        messages = [str(problem), failed_to("prune", unpruned)] if unpruned else [str(problem)]
        return "False", problem.reason, "; ".join(messages)
    if status_input.cordoned:
        return _cordoned_ready(status_input)
    if status_input.parent.deleting and status_input.records:
        return _deleting_ready(status_input)
    if halted := status_input.rollout_in(Phase.HALTED):
        return "False", Reason.ROLLOUT_HALTED, _halted_message(status_input, halted)

    # 2. An unfinished reconcile. An outage is reported at once, because each further write may take 30 seconds.
    has_outage = any(indexed(status_input.records).with_reason(Reason.UNAVAILABLE))
    if status_input.working and not _still_fails(status_input) and not has_outage:
        return "Unknown", Reason.PROGRESSING, _waiting_message(status_input) if is_waiting(status_input) else "processing"

    # 3. Failures.
    failures = failure_messages(status_input)
    unhealthy = unhealthy_messages(status_input)
    if failures or unhealthy:
        next_steps = user_step(status_input.rollout, status_input.parent) if status_input.rollout else []
        reason = _failure_reason(status_input) if failures else Reason.UNHEALTHY
        return "False", reason, "; ".join(failures + unhealthy + next_steps)

    # 4. Waits.
    if any(indexed(status_input.records).with_reason(Reason.CONFIRMATION_PENDING)):
        return "False", Reason.PRUNE_BLOCKED, "a deletion needs a confirmation"
    if is_waiting(status_input):
        return "Unknown", Reason.PROGRESSING, _waiting_message(status_input)
    return "True", Reason.SUCCEEDED, _success_message(status_input)


def _success_message(status_input: StatusInput) -> str:
    done = f"reconciled {counted(len(status_input.records), 'target')}"
    counts = indexed(status_input.records).counts
    skipped = sum(count for tally, count in counts.items() if tally.reason == Reason.CONDITION_NOT_MET)
    if skipped and status_input.parent.traits.has_groups:  # an instance has this reason only for the existing CRDs of its chart
        done += f"; {skipped} skipped by policy.condition"
    hints = status_input.hints + status_input.rollout_hints
    return f"{done}; {listing(hints)}" if hints else done


def _failure_reason(status_input: StatusInput) -> Reason:
    """PruneBlocked if a confirmation is all that is missing, and otherwise Failed."""
    other_failures = (record for record in chain(*failed_records(status_input)) if record.reason not in NEED_CONFIRMATION)
    has_failed = status_input.problems or any(other_failures) or any(unhealthy_records(status_input))
    return Reason.FAILED if has_failed else Reason.PRUNE_BLOCKED


def _deleting_ready(status_input: StatusInput) -> tuple[str, Reason, str]:
    if failures := failure_messages(replace(status_input, problems=())):
        return "False", Reason.FAILED, "; ".join(failures)
    records = indexed(status_input.records)
    lines = target_causes(terminating_records(records)) or list(map(str, sorted(records)))
    return "False", Reason.DELETING, summarize(f"waiting for the deletion of {counted(len(records), 'target')}", lines)


def is_waiting(status_input: StatusInput) -> bool:
    """Whether the parent waits for the health of a target, or for its next wave."""
    rollout = status_input.rollout
    if rollout and (rollout.phase is not Phase.COMPLETE or rollout.failures):
        return rollout.phase is Phase.PROGRESSING
    return any(tally.reason == Reason.PROGRESSING and tally.exists for tally in indexed(status_input.records).counts)


def _waiting_message(status_input: StatusInput) -> str:
    texts = []
    if rollout := status_input.rollout_in(Phase.PROGRESSING):
        texts += [position(rollout, status_input.parent), *status_input.rollout_hints, *next_step(rollout, status_input.parent)]
    if records := list(filter(is_awaited, indexed(status_input.records).failed.values())):
        texts.append(summarize(f"waiting for {counted(len(records), 'target')}", target_causes(records)))
    return "; ".join(texts)


def _halted_message(status_input: StatusInput, rollout: Progress) -> str:
    """Where the rollout has halted, which units have failed and why, and how to go on."""
    units = rollout.health.unaccepted
    where = f"{'in ' if rollout.position.wave else ''}{position(rollout, status_input.parent)}"
    names = f"{counted(len(units), status_input.noun)} failed ({some(sorted(units), MAX_FAILED_UNITS)})"

    failed = halted_part(status_input, rollout)
    causes = "; ".join(failure_messages(failed) + unhealthy_messages(failed))
    if not causes:  # a halt can outlast its cause
        in_scope = status_input.units is None or units <= status_input.units
        causes = "the targets have recovered since" if in_scope else f"not every failed {status_input.noun} is still in the scope"

    unhealthy = (key for key, record in failed.records.items() if is_awaited(record) or record.reason == Reason.UNHEALTHY)
    remedy = halt_remedy(rollout, undo_commands(status_input.parent, failed.records.values()))
    texts = filter(None, (cut(causes, 3 * MESSAGE_LIMIT), pod_hint(unhealthy), remedy))
    return f"rollout halted {where}: {names}: {'; '.join(texts)}"


def _still_fails(status_input: StatusInput) -> bool:
    """Whether this generation has failed and a target still fails. Ready then stays False during the retry."""
    status = status_input.parent.status
    failures = Reason.FAILED, Reason.UNHEALTHY, Reason.PRUNE_BLOCKED
    is_reported = any(entry["type"] == "Ready" and entry.get("reason") in failures for entry in status.get("conditions") or ())
    still_failing = (record.reason != Reason.PROGRESSING for record in indexed(status_input.records).failed.values())
    is_same_generation = status.get("observedGeneration") == status_input.parent.generation
    return is_reported and is_same_generation and any(still_failing)


def _cordoned_ready(status_input: StatusInput) -> tuple[str, Reason, str]:
    """The Ready condition of a cordoned parent. It stays unchanged, but is not True for a spec that was never applied."""
    ready = ready_of(status_input.parent.status)
    applied = is_applied(status_input.parent)
    has_failed = ready.get("status") == "False" and ready["reason"] != Reason.CORDONED
    is_still_ready = ready.get("status") == "True" and applied
    if has_failed or is_still_ready:
        return ready["status"], REASONS.get(ready["reason"], Reason.FAILED), ready["message"]
    if is_waiting(status_input):
        return "Unknown", Reason.CORDONED, f"paused by spec.cordoned: {_waiting_message(status_input)}"
    if applied:
        return "True", Reason.SUCCEEDED, "reconciled"
    return "False", Reason.CORDONED, "the spec has changes that are not applied: set spec.cordoned: false to apply them"
