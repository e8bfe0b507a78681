"""`Result`, `Item` and `Change`, which a call returns."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Literal, cast

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.library.call import Report
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.policy.plan.decision import Verb

Action = Literal["Create", "Adopt", "Apply", "Remove", "Release", "Orphan", "Conflict", "Fail"]


@dataclass(frozen=True, slots=True)
class _Target:
    api_version: str
    kind: str
    namespace: str
    """Empty for a cluster-scoped object."""
    name: str


@dataclass(frozen=True, slots=True)
class Item(_Target):
    """The state of one target after a call."""

    ready: bool
    """False if the target could not be applied or pruned, or if it has `wait` and is not healthy."""
    reason: str
    """`Succeeded`, or another reason such as `ConditionNotMet`, `Foreign` or `Forbidden`."""
    message: str
    """The problem and its remedy."""
    created: bool
    """True if the owner has created the object, and False if it has adopted the object or has never written it."""


@dataclass(frozen=True, slots=True)
class Change(_Target):
    """A planned or completed change to one target. A failure that concerns no single target names the owner."""

    action: Action
    """The write. `Conflict` and `Fail` mean that the target cannot be written."""
    reason: str
    """The reason for the action, such as `Missing`, `Changed`, `Drifted` or `NotWanted`."""
    message: str = ""
    """For `Conflict` and `Fail`: the problem and its remedy."""
    fields: tuple[str, ...] = ()
    """In a plan: the paths of the fields that would change or conflict in an existing object. Values are never included."""
    deletes_data: bool = field(default=False, compare=False)
    """In a plan: whether the removed object may contain data."""


@dataclass(frozen=True, slots=True)
class Result:
    """The result of `Manager.reconcile`."""

    ready: bool
    """Whether every target is applied, and healthy with `wait`, and no pruning has failed; or a deleted owner is finalized."""
    reason: str
    """The reason of the Ready condition."""
    message: str
    """The message of the Ready condition."""
    items: list[Item]
    """The targets in the inventory."""
    changes: list[Change]
    """The writes of this call to targets."""
    warnings: list[str]
    """Problems that do not affect `ready`, such as targets that Copyhold could not protect."""
    requeue_after: float | None
    """Call again after this many seconds. None means that only new input or drift needs another call."""
    finalized: bool
    """Whether the owner is deleted and needs no further call."""


def result_of(done: Report) -> Result:
    """The result of a reconcile."""
    return Result(
        ready=done.ready,
        reason=done.reason,
        message=done.message,
        items=[_item(record) for record in done.records],
        changes=[_change_of_outcome(outcome) for outcome in done.writes],
        warnings=[*done.warnings, *done.hints],
        requeue_after=done.requeue_after,
        finalized=done.finalized,
    )


def changes_of(targets: Iterable[PlannedTarget], problems: Iterable[tuple[Ref, Problem]]) -> list[Change]:
    """The result of a plan."""
    failed = [Change(*_names(ref), "Fail", str(problem.reason), str(problem)) for ref, problem in problems]
    planned = [_change_of_plan(target) for target in targets if target.count not in ("unchanged", "skipped")]
    return [*dict.fromkeys(failed), *planned]  # each manifest of a duplicate target has the same problem


def _names(ref: Ref) -> tuple[str, str, str, str]:
    return ref.api_version, ref.kind, ref.namespace, ref.name


def _item(record: Record) -> Item:
    return Item(*_names(record.ref), record.ok, str(record.reason), record.message, record.created)


def _change_of_outcome(outcome: Outcome) -> Change:
    decision = outcome.decision
    action = Verb.APPLY if decision.verb == Verb.SKIP else decision.verb  # only Copyhold's labels and annotations changed
    return Change(*_names(decision.source.ref), cast(Action, str(action)), str(decision.reason))


def _change_of_plan(target: PlannedTarget) -> Change:
    preview = target.preview
    action = "Fail" if target.count == "failed" else target.count.capitalize()
    paths = dict.fromkeys((*(change.path for change in preview.changes), *preview.taken, *preview.falls))
    owners = ", ".join(sorted(set(preview.taken.values())))
    taken = f"the fields are owned by field manager {owners}: remove them from the target, or set force=True"
    message = (target.message or taken) if action in ("Conflict", "Fail") else ""
    return Change(
        *_names(target.decision.source.ref), cast(Action, action), str(target.reason), message, tuple(paths), target.deletes_data
    )
