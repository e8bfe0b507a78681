"""Builds the status of a native parent. As in kstatus, Stalled means that an edit is needed, and Reconciling means progress."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field, replace
from itertools import chain
from typing import Any

from copyhold.apis.advice import plain_text
from copyhold.apis.intent import Identity, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE, Key, Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import AUTHOR, Reason
from copyhold.apis.record import MESSAGE_LIMIT, SHARED, Record
from copyhold.apis.status_format import OldBehaviour, still_waiting
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.policy.agenda.requests import HANDLED, handled_token, takes_requests
from copyhold.policy.health.rules import is_awaited
from copyhold.policy.kube.conditions import condition as build_condition
from copyhold.policy.kube.conditions import cut, ready_of
from copyhold.policy.plan.dependencies import (
    Tolerated,
    has_only_earlier_failures,
    is_applied,
    is_satisfying,
    only_items_fail,
    satisfies_applied_dependents,
    satisfies_dependents,
    spec_digest,
    works_elsewhere,
)
from copyhold.policy.plan.ownership.takeovers import describe_notes
from copyhold.policy.prune.budget import Pruned
from copyhold.policy.prune.confirmations import delays, unmatched_confirmation
from copyhold.policy.record_index import RecordIndex, indexed
from copyhold.policy.report.drift import Drift
from copyhold.policy.report.failure_parts import NEED_CONFIRMATION
from copyhold.policy.report.summary import summary
from copyhold.policy.rollout.messages import halt_remedy, missing_targets, next_step, position, user_step
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.workloads import pod_hint
from copyhold.policy.state.values import REASONS
from copyhold.policy.wording.causes import (
    ItemFailure,
    item_causes,
    item_render_failures,
    located,
    render_failures,
    target_causes,
    unit_causes,
)
from copyhold.policy.wording.causes import line as line
from copyhold.policy.wording.lists import counted, some

MAX_LISTED_FAILURES = 3
"""How many failures a message lists."""

MAX_FAILED_UNITS = 10
"""How many failed namespaces the message of a halted rollout names."""

MAX_CONFIRMATION = 64
"""How many characters of a confirmation the status stores. A digest is shorter."""


@value_class
class StatusInput:
    """Everything that a parent's status is built from."""

    parent: Parent
    records: Mapping[Key, Record]
    now: str
    parent_problem: Problem | None = None  # it blocks the whole parent
    cordoned: bool = False
    drift: Drift | None = None
    working: bool = False  # the reconcile is not complete
    problems: Sequence[UnitProblem] = ()
    identity: Identity | None = None
    tenants: tuple[str, ...] | None = None
    pruned: tuple[Pruned, ...] = ()
    warnings: tuple[tuple[Reason, str], ...] = ()
    leaving: frozenset[Key] = field(default_factory=frozenset)  # recorded, but no longer wanted
    units: frozenset[str] | None = None  # the selected units; None until the scope has been evaluated
    instances: Mapping[str, RenderedInstance] = field(default_factory=dict)  # by unit
    namespaces: Mapping[str, Manifest] = field(default_factory=dict)  # all of the cluster
    outside: frozenset[Key] = frozenset()  # the targets outside the scope, which are pruned in spite of `parent_problem`
    hints: tuple[str, ...] = ()  # why there may be fewer targets than expected
    rollout: Progress | None = None
    rollout_hints: tuple[str, ...] = ()
    orphan_groups: str = ""  # `LastPlan.orphan_groups`
    orphans: tuple[str, ...] = ()  # digests of the orphaned objects that the parent may take back
    answered: str = ""  # the token of the last request whose reconcile is complete
    tolerated: Tolerated = frozenset()

    def rollout_in(self, phase: Phase) -> Progress | None:
        """The rollout, if it is in this phase."""
        return self.rollout if self.rollout and self.rollout.phase is phase else None

    @property
    def noun(self) -> str:
        """The word for the parent's units in messages."""
        return "tenant" if (self.parent.object.get("spec") or {}).get("scope") == ScopeKind.TENANT else "namespace"


def report(status_input: StatusInput) -> Manifest:
    """The status, without the inventory's fields."""
    before = status_input.parent.status
    status: Manifest = {
        "observedGeneration": status_input.parent.generation,
        "conditions": conditions(status_input, before.get("conditions") or []),
    }
    status |= summary_field(status_input.parent, _headline(status["conditions"][0], status_input.drift))
    if status_input.identity is not None:
        status["serviceAccount"] = {"namespace": status_input.identity.namespace, "name": status_input.identity.name}
    elif "serviceAccount" in before:
        status["serviceAccount"] = before["serviceAccount"]
    if status_input.tenants is not None and not status_input.parent.kind.namespaced:
        status["selectedTenants"] = list(status_input.tenants)
    if status_input.pruned:
        status["pruned"] = list(map(_pruned_count, status_input.pruned))

    applied = is_satisfying(status) or is_applied(status_input.parent)
    is_waiting_to_apply = (
        status_input.parent_problem is not None and status_input.parent_problem.reason == Reason.DEPENDENCY_NOT_READY
    )
    # While the new spec waits, the previous digest stays, so that a reverted spec counts as applied at once.
    earlier = before.get("appliedSpec", "") if status_input.cordoned or is_waiting_to_apply else ""
    status["appliedSpec"] = spec_digest(status_input.parent) if applied else earlier
    status |= still_waiting(status_input.parent.object, ended=_ended_behaviours(status))
    if takes_requests(status_input.parent):
        answered = "" if status_input.working else status_input.answered
        status[HANDLED] = answered or handled_token(status_input.parent)

    optional = {
        "expiredConfirmation": _expired_confirmation(status_input),
        "orphanGroups": status_input.orphan_groups,
        "orphans": list(status_input.orphans),
        "renderFailures": _render_failures(status_input),
        "heirs": next_parents(status_input.records),
    }
    status |= {name: value for name, value in optional.items() if value}
    if status_input.rollout is not None:
        status["rollout"] = status_input.rollout.stored()
    return status


def _ended_behaviours(status: Manifest) -> set[OldBehaviour]:
    """The old behaviours that end with this status, although the spec is not edited."""
    ended = {OldBehaviour.KEEPS_DEPARTED_TARGETS, OldBehaviour.KEEPS_DEPARTED_TARGETS_IN_TENANT}
    if ready_of(status)["status"] == "True":
        ended.add(OldBehaviour.STRICT_WAITS)
    if all(each["type"] != Reason.CLOSED_SINCE_UPGRADE for each in status["conditions"]):
        ended.add(OldBehaviour.SKIPS_NAMED_SYSTEM_NAMESPACES)
    return ended


def _pruned_count(entry: Pruned) -> Manifest:
    return {"at": int(entry.at), "count": entry.count} | ({"data": entry.data} if entry.data else {})


def next_parents(records: Mapping[Key, Record]) -> list[str]:
    """The UIDs of the parents that may take over one of these targets. The status lists them as `heirs`."""
    waiting = indexed(records).with_reason(Reason.HANDOVER_PENDING)
    return sorted({uid for record in waiting if record.change for uid in record.change.next_parents})


def _headline(ready: Manifest, drift: Drift | None) -> str:
    """A cordon keeps the last Ready message, which would hide the drift from `kubectl get`."""
    found = (drift.listing or drift.unknown) if drift else ""
    return f"cordoned: {found}" if found and ready["status"] == "True" else str(ready["message"])


def summary_field(parent: Parent, message: str) -> Manifest:
    """The field that `kubectl get` shows in place of the Ready message. Only the two tenant resource kinds have it."""
    return {"summary": summary(message, str(parent), parent.namespace + parent.name)} if parent.traits.has_groups else {}


def _render_failures(status_input: StatusInput) -> list[Manifest]:
    if status_input.cordoned:
        return list(status_input.parent.status.get("renderFailures") or ())
    if not status_input.parent.traits.has_groups:
        return []
    return render_failures(_unit_failures(status_input), status_input.noun) + item_render_failures(_item_failures(status_input))


def _expired_confirmation(status_input: StatusInput) -> str:
    """The confirmation that has expired. It expires when a reconcile ends with nothing left to remove."""
    parent = status_input.parent
    blocked = any(indexed(status_input.records).with_reason(Reason.RECREATE_BLOCKED))
    unfinished = blocked or status_input.leaving or status_input.working
    stopped = status_input.cordoned or status_input.parent_problem is not None
    if unfinished or stopped:
        return str(parent.status.get("expiredConfirmation", ""))
    return parent.annotations.get(CONFIRM_PRUNE, "")[:MAX_CONFIRMATION]


def conditions(status_input: StatusInput, before: Iterable[Mapping[str, Any]]) -> list[Manifest]:
    """Ready, Reconciling, Stalled, Cordoned, and the warnings."""
    known = {condition["type"]: condition for condition in before}
    ready, reason, message = _ready(status_input)
    stalled = (reason, message) if reason == Reason.ROLLOUT_HALTED else _stalled_cause(status_input)
    busy = status_input.working or (
        is_waiting(status_input) and status_input.parent_problem is None and not status_input.cordoned
    )
    warnings, repeated_warnings = _warnings(status_input)
    if status_input.cordoned:
        cordon = ("True", Reason.CORDONED, "is cordoned: nothing is applied or pruned")
    else:
        cordon = ("False", Reason.ACTIVE, "not cordoned")
        message = "; ".join([message, *repeated_warnings])

    stall_reason, stall_message = stalled or (Reason.SUCCEEDED, "")
    rows: list[tuple[str, str, Reason, str]] = [
        ("Ready", ready, reason, message),
        ("Reconciling", _condition_status(busy), Reason.PROGRESSING if busy else Reason.SUCCEEDED, ""),
        ("Stalled", _condition_status(stalled is not None), stall_reason, stall_message),
        ("Cordoned", *cordon),
    ]
    rows += [(str(Reason.DRIFTED), *status_input.drift.condition)] if status_input.drift else []
    rows += [(str(warning), "True", warning, text) for warning, text in warnings.items()]
    rows += [(str(Reason.ITEMS_NOT_READY), *partial)] if (partial := _partial_failure(status_input)) else []
    return [condition(status_input, known.get(row[0]), *row) for row in rows]


def _warnings(status_input: StatusInput) -> tuple[dict[Reason, str], list[str]]:
    """The message of each warning condition, and the texts that the Ready message repeats."""
    records = indexed(status_input.records)
    warnings = dict(status_input.warnings)
    repeated = []

    if unmatched := unmatched_confirmation(status_input.parent, records):
        repeated.append(unmatched)
    for reason, text in delays(status_input.parent, records):
        warnings[reason] = f"{text}; {warnings[reason]}" if reason in warnings else text
        repeated.append(text)
    if records.notes and not status_input.parent.deleting:
        warnings[Reason.OTHER_WRITERS] = listing(describe_notes(records.notes))
        repeated.append(warnings[Reason.OTHER_WRITERS])
    if not status_input.parent.deleting and (terminating := _terminating(records)):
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
    if closed := warnings.get(Reason.CLOSED_SINCE_UPGRADE):
        repeated.append(closed)
    if Reason.REVOCATION_PENDING in warnings and not status_input.parent.traits.in_controller:  # it has no other condition
        repeated.insert(0, warnings[Reason.REVOCATION_PENDING])
    return warnings, repeated


def _partial_failure(status_input: StatusInput) -> tuple[str, Reason, str] | None:
    """The condition ItemsNotReady, if only some items or units keep the parent from being Ready.

    It is Unknown if the spec has not worked yet. A tenant can trigger a reconcile at any time, so an unfinished reconcile
    does not stop the dependent parents. It does not show that a new spec works either, so it lets no waiting one start.
    """
    parent = status_input.parent
    is_stopped = status_input.parent_problem is not None or status_input.cordoned or parent.deleting
    is_rolling_out = status_input.rollout is not None and status_input.rollout.phase is not Phase.COMPLETE
    if is_stopped or is_rolling_out or (status_input.working and not satisfies_applied_dependents(parent)):
        return None

    records = indexed(status_input.records)
    unrendered = {problem.part for problem in status_input.problems}
    has_worked = is_applied(parent) or satisfies_dependents(parent)
    may_count_as_working = has_worked or not status_input.working
    if may_count_as_working and only_items_fail(records, unrendered, has_worked=has_worked):
        return "True", Reason.ITEMS_NOT_READY, "only some items are not Ready, so dependent parents do not wait"

    is_unready = parent.traits.has_groups and bool(status_input.working or records.failed or unrendered)
    if not is_unready or not works_elsewhere(records, unrendered):
        return None
    some_fail = f"only some {status_input.noun}s are not Ready"
    if has_worked or (may_count_as_working and has_only_earlier_failures(records, unrendered, status_input.tolerated)):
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


def _ready(status_input: StatusInput) -> tuple[str, Reason, str]:
    if status_input.parent_problem is not None:
        kept = kept_outside(status_input)
        return (
            "False",
            status_input.parent_problem.reason,
            "; ".join([str(status_input.parent_problem), *_failure_messages("prune", kept)]),
        )
    if status_input.cordoned:
        return _cordoned_ready(status_input)
    if status_input.parent.deleting and status_input.records:
        return _deleting_ready(status_input)
    if halted := status_input.rollout_in(Phase.HALTED):
        return "False", Reason.ROLLOUT_HALTED, _halted_message(status_input, halted)
    # Report it now: each further write may take 30 seconds.
    has_outage = any(indexed(status_input.records).with_reason(Reason.UNAVAILABLE))
    if status_input.working and not _still_fails(status_input) and not has_outage:
        return "Unknown", Reason.PROGRESSING, _waiting_message(status_input) if is_waiting(status_input) else "processing"

    texts = _failures(status_input)
    unhealthy = _unhealthy_messages(status_input)
    if texts or unhealthy:
        steps = user_step(status_input.rollout, status_input.parent) if status_input.rollout else []
        reason = _failure_reason(status_input) if texts else Reason.UNHEALTHY
        return "False", reason, "; ".join(texts + unhealthy + steps)
    if any(indexed(status_input.records).with_reason(Reason.CONFIRMATION_PENDING)):
        return "False", Reason.PRUNE_BLOCKED, "a deletion needs a confirmation"
    if is_waiting(status_input):
        return "Unknown", Reason.PROGRESSING, _waiting_message(status_input)
    done = f"reconciled {counted(len(status_input.records), 'target')}"
    counts = indexed(status_input.records).counts
    skipped = sum(count for tally, count in counts.items() if tally.reason == Reason.CONDITION_NOT_MET)
    if skipped and status_input.parent.traits.has_groups:  # an instance has this reason only for the existing CRDs of its chart
        done += f"; {skipped} skipped by policy.condition"
    hints = status_input.hints + status_input.rollout_hints
    return "True", Reason.SUCCEEDED, f"{done}; {listing(hints)}" if hints else done


def _failure_reason(status_input: StatusInput) -> Reason:
    """PruneBlocked if a confirmation is all that is missing, and otherwise Failed."""
    other_failures = (record for record in chain(*failed_records(status_input)) if record.reason not in NEED_CONFIRMATION)
    has_failed = status_input.problems or any(other_failures) or any(unhealthy_records(status_input))
    return Reason.FAILED if has_failed else Reason.PRUNE_BLOCKED


def kept_outside(status_input: StatusInput) -> list[Record]:
    """The targets that a blocked parent has failed to prune."""
    return [record for key, record in status_input.records.items() if key in status_input.outside and not record.ok]


def _deleting_ready(status_input: StatusInput) -> tuple[str, Reason, str]:
    if failures := _failures(replace(status_input, problems=())):
        return "False", Reason.FAILED, "; ".join(failures)
    records = indexed(status_input.records)
    lines = target_causes(_terminating(records)) or list(map(str, sorted(records)))
    return "False", Reason.DELETING, summarize(f"waiting for the deletion of {counted(len(records), 'target')}", lines)


def _terminating(records: RecordIndex) -> list[Record]:
    """The pruned targets that still exist. Their messages name the finalizers."""
    return [record for record in records.with_reason(Reason.TERMINATING) if record.ok and record.message and not record.gone]


def is_waiting(status_input: StatusInput) -> bool:
    """Whether the parent waits for the health of a target, or for its next wave."""
    if status_input.rollout and (status_input.rollout.phase is not Phase.COMPLETE or status_input.rollout.failures):
        return status_input.rollout.phase is Phase.PROGRESSING
    return any(tally.reason == Reason.PROGRESSING and tally.exists for tally in indexed(status_input.records).counts)


def _waiting_message(status_input: StatusInput) -> str:
    texts = []
    if rollout := status_input.rollout_in(Phase.PROGRESSING):
        texts += [position(rollout, status_input.parent), *status_input.rollout_hints, *next_step(rollout, status_input.parent)]
    if records := list(filter(is_awaited, indexed(status_input.records).failed.values())):
        texts.append(summarize(f"waiting for {counted(len(records), 'target')}", target_causes(records)))
    return "; ".join(texts)


def unhealthy_records(status_input: StatusInput) -> tuple[list[Record], list[Record]]:
    """The targets that report a failure, and those that a rollout has stopped waiting for."""
    records = indexed(status_input.records)
    rollout = status_input.rollout
    broken = list(records.with_reason(Reason.UNHEALTHY))
    failures = rollout.failures | {SHARED} if rollout and rollout.failures else frozenset()
    # In a unit with another failure, the timeout may not have passed.
    failures -= {record.unit for record in records.failed.values() if not is_awaited(record)} if failures else set()
    return broken, [records[key] for key in records.of(failures) if is_awaited(records[key])]


def _unhealthy_messages(status_input: StatusInput) -> list[str]:
    broken, late = unhealthy_records(status_input)
    heads = counted(len(broken), "unhealthy target"), f"{counted(len(late), 'target')} not healthy within spec.rollout.timeout"
    return [summarize(head, target_causes(found)) for head, found in zip(heads, (broken, late), strict=True) if found]


def halted_part(status_input: StatusInput, rollout: Progress) -> StatusInput:
    """The input with only the records and the problems of the units that have halted a rollout."""
    units = rollout.health.unaccepted
    records = indexed(status_input.records)
    problems = [failure for failure in status_input.problems if failure.unit in units]
    return replace(status_input, records=indexed({key: records[key] for key in records.of(units | {SHARED})}), problems=problems)


def _halted_message(status_input: StatusInput, rollout: Progress) -> str:
    units = rollout.health.unaccepted
    failed = halted_part(status_input, rollout)
    present = status_input.units is None or units <= status_input.units
    ended = "the targets have recovered since" if present else f"not every failed {status_input.noun} is still in the scope"
    causes = cut("; ".join(_failures(failed) + _unhealthy_messages(failed)) or ended, 3 * MESSAGE_LIMIT)
    names = f"{counted(len(units), status_input.noun)} failed ({some(sorted(units), MAX_FAILED_UNITS)})"
    where = f"{'in ' if rollout.position.wave else ''}{position(rollout, status_input.parent)}"
    unhealthy = (key for key, record in failed.records.items() if is_awaited(record) or record.reason == Reason.UNHEALTHY)
    texts = filter(None, (causes, pod_hint(unhealthy), halt_remedy(rollout)))
    return f"rollout halted {where}: {names}: {'; '.join(texts)}"


def _still_fails(status_input: StatusInput) -> bool:
    """Whether this generation has failed and a target still fails. Ready then stays False during the retry."""
    status = status_input.parent.status
    failures = Reason.FAILED, Reason.UNHEALTHY, Reason.PRUNE_BLOCKED
    is_reported = any(entry["type"] == "Ready" and entry.get("reason") in failures for entry in status.get("conditions") or ())
    still_failing = (record.reason != Reason.PROGRESSING for record in indexed(status_input.records).failed.values())
    return is_reported and status.get("observedGeneration") == status_input.parent.generation and any(still_failing)


def _cordoned_ready(status_input: StatusInput) -> tuple[str, Reason, str]:
    """The Ready condition of a cordoned parent. It stays unchanged, but is not True for a spec that was never applied."""
    ready = ready_of(status_input.parent.status)
    applied = is_applied(status_input.parent)
    if (ready.get("status") == "False" and ready["reason"] != Reason.CORDONED) or (ready.get("status") == "True" and applied):
        return ready["status"], REASONS.get(ready["reason"], Reason.FAILED), ready["message"]
    if is_waiting(status_input):
        return "Unknown", Reason.CORDONED, f"paused by spec.cordoned: {_waiting_message(status_input)}"
    if applied:
        return "True", Reason.SUCCEEDED, "reconciled"
    return "False", Reason.CORDONED, "the spec has changes that are not applied: set spec.cordoned: false to apply them"


def _unit_failures(status_input: StatusInput) -> list[tuple[str, str, str]]:
    spec = status_input.parent.object.get("spec") or {}
    names = {f"spec.resources[{index}]": group.get("name", "") for index, group in enumerate(spec.get("resources") or ())}
    return [
        (problem.unit, names.get(problem.group.path, ""), _message_with_source(problem))
        for problem in status_input.problems
        if not problem.item
    ]


def _item_failures(status_input: StatusInput) -> list[ItemFailure]:
    failed = (found for found in status_input.problems if found.item)
    return [ItemFailure(found.item, found.unit, located(found.source, str(found.problem))) for found in failed]


def _failures(status_input: StatusInput) -> list[str]:
    rendering = listing(unit_causes(_unit_failures(status_input), status_input.noun) + item_causes(_item_failures(status_input)))
    pruning, applying = failed_records(status_input)
    return [*filter(None, [rendering]), *_failure_messages("prune", pruning), *_failure_messages("apply", applying)]


def failed_records(status_input: StatusInput) -> tuple[list[Record], list[Record]]:
    """The targets that could not be pruned, and those that could not be applied."""
    reported = {str(failure.problem)[:MESSAGE_LIMIT] for failure in status_input.problems}
    failed = [
        record
        for record in indexed(status_input.records).failed.values()
        if record.message not in reported
        and record.reason not in (Reason.UNHEALTHY, Reason.ROLLOUT_PENDING, Reason.CONFIRMATION_PENDING)
        and not is_awaited(record)
        and not (status_input.working and record.reason == Reason.PROGRESSING)
    ]
    pruning = [record for record in failed if record.key in status_input.leaving]
    return pruning, [record for record in failed if record.key not in status_input.leaving]


def _message_with_source(unit_problem: UnitProblem) -> str:
    return located(unit_problem.item, located(unit_problem.source, str(unit_problem.problem)))


def _failure_messages(verb: str, records: Sequence[Record]) -> list[str]:
    return [failed_to(verb, records)] if records else []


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


def _stalled_cause(status_input: StatusInput) -> tuple[Reason, str] | None:
    """The first problem that only an edit can fix."""
    if isinstance(status_input.parent_problem, Invalid):
        return status_input.parent_problem.reason, str(status_input.parent_problem)
    for unit_problem in status_input.problems:
        if isinstance(unit_problem.problem, Invalid):
            return unit_problem.problem.reason, _message_with_source(unit_problem)
    record = min(indexed(status_input.records).with_reason(*AUTHOR), key=lambda record: record.key, default=None)
    return (record.reason, line(record)) if record else None
