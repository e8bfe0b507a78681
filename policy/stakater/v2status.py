"""Builds the phase and the conditions of a v2 TemplateInstance after a reconcile. The conditions are in pipeline order:

    TemplateResolved, TargetNamespaceAllowed, ParametersValid, Rendered, Applied     omitted after the first that is False
    OutputsResolved, ParameterWatchesActive, Synced                                  never affect the phase
    Ready                                                                            has the reason of the first that is False

A frozen instance reports that it is frozen, and stays Ready whatever happens to its inputs.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import field
from enum import StrEnum
from typing import Any

from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.conditions import condition

RENDERED_LIMIT = 500
"""The maximum number of objects that the status lists."""

SHOWN = 3
"""The maximum number of failures that one message lists."""


class Stage(StrEnum):
    """The stages of a reconcile, in order. Each value is the type of a condition."""

    TEMPLATE = "TemplateResolved"
    NAMESPACE = "TargetNamespaceAllowed"
    PARAMETERS = "ParametersValid"
    RENDERED = "Rendered"
    APPLIED = "Applied"


class V2Reason(StrEnum):
    """The reasons of conditions that do not make an instance fail."""

    SUCCESS = "Success"
    PARAMETERS = "AllParametersResolved"
    OUTPUTS = "AllOutputsResolved"
    OUTPUTS_FAILED = "OutputResolutionFailed"
    OUTPUTS_UNWATCHED = "OutputsWatchFailed"
    SYNC_ACTIVE = "SyncActive"
    FROZEN = "Frozen"
    RECONCILED = "Reconciled"
    WATCHES_ACTIVE = "WatchesActive"
    WATCHES_INACTIVE = "WatchesInactive"


SYNC_ACTIVE = "the objects are watched, and drift is reverted"
FROZEN = "sync.mode is off: the objects are not updated; set sync.mode of the Template to revert or strict to apply again"
UNENFORCED = (
    "sync.mode is strict, but the webhook that denies changes is not registered, so changes are only reverted:"
    " check the controller's log and its --admission-service, or set sync.mode of the Template to revert"
)
_GRANT = 'with the chart value watch.kinds or a ClusterRole labelled rbac.copyhold.dev/aggregate-to-watch: "true"'
UNWATCHED = (
    f"the controller reads these sources only once a minute: grant it list and watch for them, {_GRANT}."
    " If it has these permissions, it has reached its limit of watches"
)
KINDS_UNWATCHED = f"the controller detects drift only at the resync: grant it list and watch for these resources, {_GRANT}"

STAGE_OF: Mapping[Reason, Stage] = {
    Reason.TEMPLATE_NOT_FOUND: Stage.TEMPLATE,
    Reason.NAMESPACE_NOT_PERMITTED: Stage.NAMESPACE,
    Reason.PARAMETER_RESOLUTION_FAILED: Stage.PARAMETERS,
    Reason.PARAMETER_ACCESS_DENIED: Stage.PARAMETERS,
    Reason.SELECTOR_MATCHED_ZERO: Stage.PARAMETERS,
    Reason.SERVICE_ACCOUNT_NOT_FOUND: Stage.PARAMETERS,
    Reason.IMPERSONATION_NOT_PERMITTED: Stage.PARAMETERS,
    Reason.INVALID_PARAMETER: Stage.PARAMETERS,
    Reason.OVERRIDE_NOT_ALLOWED: Stage.PARAMETERS,
    Reason.TEMPLATE_EXECUTION_FAILED: Stage.RENDERED,
    Reason.REPOSITORY_UNREACHABLE: Stage.RENDERED,
    Reason.HELM_FAILED: Stage.RENDERED,
    Reason.INVALID_DELETION_POLICY: Stage.APPLIED,
    Reason.EDIT_WAITING: Stage.APPLIED,
}
"""The stage for each reason of a problem that occurs during rendering."""


@value_class
class StageFailure:
    """The first stage that failed, and why. `stage` is None if the instance was blocked before the first stage."""

    stage: Stage | None
    reason: str
    message: str


@value_class
class Summary:
    """The result of one reconcile of an instance.

    `disposal` has a message for each object that could not be removed. `outputs` has one for each output that could not be read,
    and is None if the Template has no outputs. `synced` means that the mode is revert or strict. `clean` means that all objects
    are applied and none remains to be removed.
    """

    generation: int
    now: str
    failure: StageFailure | None = None
    synced: bool = False
    frozen: bool = False
    clean: bool = False
    disposal: Mapping[Key, str] = field(default_factory=dict)
    outputs: tuple[str, ...] | None = None
    count: int = 0
    unenforced: bool = False  # the mode is strict, but its webhook is not registered
    hooks: str = ""  # the message about the Helm hooks that are not applied
    deleting: bool = False  # the instance is being deleted
    terminating: tuple[str, ...] = ()  # a line for each pruned object that waits for another controller's finalizer
    handovers: tuple[str, ...] = ()  # a line for each object that waits for another parent
    parameters: str = ""  # the message of ParametersValid if it is True
    unwatched: tuple[str, ...] | None = None  # the sources of parameters that are not watched; None if none is needed
    unwatched_outputs: tuple[str, ...] = ()  # the sources of outputs that are not watched
    unwatched_kinds: tuple[str, ...] = ()  # the resources of the objects that are not watched for drift
    warnings: Mapping[Reason, str] = field(default_factory=dict)  # the conditions about generated values

    @property
    def good(self) -> bool:
        """Whether no stage and no removal has failed."""
        return self.failure is None and not self.disposal


def failure_of(problem: Problem, *, rendered: bool = False) -> StageFailure:
    """Convert a problem to the failure of its stage. With `rendered`, a problem without a stage is a failure to apply."""
    stage = STAGE_OF.get(problem.reason)
    if stage is Stage.RENDERED:
        return StageFailure(stage, Reason.TEMPLATE_EXECUTION_FAILED, str(problem))
    if stage is None and rendered:
        return StageFailure(Stage.APPLIED, Reason.APPLY_FAILED, f"{problem.reason}: {problem}")
    return StageFailure(stage, problem.reason, str(problem))


def not_applied(lines: Collection[str]) -> StageFailure:
    """The failure of objects that could not be applied, a line for each."""
    return StageFailure(Stage.APPLIED, Reason.APPLY_FAILED, summarize(f"{len(lines)} resources could not be applied", lines))


def build_conditions(summary: Summary, before: Iterable[Mapping[str, Any]]) -> list[Manifest]:
    """The conditions, each with the time at which its status last changed."""
    known = {condition["type"]: condition for condition in before}
    return [condition(known.get(row[0]), *row, generation=summary.generation, now=summary.now) for row in _rows(summary)]


def phase_of(summary: Summary) -> str:
    """`Ready` or `Failed`."""
    return "Ready" if summary.good else "Failed"


_Row = tuple[str, str, str, str]


def _rows(summary: Summary) -> Iterator[_Row]:
    yield from _stages(summary.failure, summary.parameters, summary.hooks)
    if summary.failure is None:
        yield from _extras(summary)
    for reason, message in summary.warnings.items():
        yield reason, "True", reason, message
    yield _ready(summary)


def _stages(failure: StageFailure | None, parameters: str, hooks: str) -> Iterator[_Row]:
    if failure is not None and failure.stage is None:
        return
    for stage in Stage:
        if failure is not None and stage is failure.stage:
            yield stage, "False", failure.reason, failure.message
            return
        if stage is Stage.PARAMETERS:
            yield stage, "True", V2Reason.PARAMETERS, parameters
        else:
            yield stage, "True", V2Reason.SUCCESS, hooks if stage is Stage.RENDERED else ""


def _extras(summary: Summary) -> Iterator[_Row]:
    if summary.outputs:
        yield "OutputsResolved", "False", V2Reason.OUTPUTS_FAILED, summarize("not resolved", summary.outputs)
    elif summary.unwatched_outputs:
        yield "OutputsResolved", "False", V2Reason.OUTPUTS_UNWATCHED, summarize(UNWATCHED, summary.unwatched_outputs)
    elif summary.outputs is not None:
        yield "OutputsResolved", "True", V2Reason.OUTPUTS, ""
    if summary.unwatched:
        yield "ParameterWatchesActive", "False", V2Reason.WATCHES_INACTIVE, summarize(UNWATCHED, summary.unwatched)
    elif summary.unwatched is not None:
        yield "ParameterWatchesActive", "True", V2Reason.WATCHES_ACTIVE, ""
    if summary.frozen:
        yield "Synced", "False", V2Reason.FROZEN, FROZEN
    elif summary.synced and summary.unwatched_kinds:
        yield "Synced", "False", V2Reason.SYNC_ACTIVE, summarize(KINDS_UNWATCHED, summary.unwatched_kinds)
    elif summary.unenforced:
        yield "Synced", "True", V2Reason.SYNC_ACTIVE, UNENFORCED
    elif summary.synced:
        yield "Synced", "True", V2Reason.SYNC_ACTIVE, SYNC_ACTIVE


def _ready(summary: Summary) -> _Row:
    if summary.failure is not None:
        return "Ready", "False", summary.failure.reason, summary.failure.message
    if summary.disposal:
        message = summarize(f"{len(summary.disposal)} resources could not be removed", list(summary.disposal.values()))
        return "Ready", "False", Reason.DELETION_BLOCKED if summary.deleting else Reason.DISPOSAL_FAILED, message
    waiting = f"; {still_terminating(summary.terminating)}" if summary.terminating else ""
    if summary.handovers:
        waiting += f"; {summarize(f'{len(summary.handovers)} resources are handed over', summary.handovers)}"
    return "Ready", "True", V2Reason.RECONCILED, f"reconciled {summary.count} resources{waiting}"


def skipped_hooks(hooks: Collection[Ref]) -> str:
    """The message of the condition Rendered about the Helm hooks of a chart. It is empty if there are none."""
    head = "Helm hooks are not created; if the chart needs these objects, create them with another Template"
    return summarize(head, [f"{hook.kind} {hook.name}" for hook in hooks]) if hooks else ""


def still_terminating(lines: Collection[str]) -> str:
    """The message about pruned objects that wait for another controller's finalizer."""
    return summarize(f"{len(lines)} deleted resources are still terminating", lines)


def summarize(head: str, lines: Collection[str]) -> str:
    """The first few lines, and how many more there are."""
    rest = f" (and {len(lines) - SHOWN} more)" if len(lines) > SHOWN else ""
    return f"{head}: {'; '.join(list(lines)[:SHOWN])}{rest}"


# The rendered objects.


def rendered_resources(
    records: Mapping[Key, Record], disposal: Collection[Key], before: Iterable[Manifest] = ()
) -> list[Manifest]:
    """The sorted entries of `status.renderedResources`. `Failed` marks an object that could not be applied or removed.

    Objects whose creation the API server has not confirmed are omitted. So are deleted objects that are recorded only because an
    earlier write may still arrive. Above the size limit, failed objects take precedence. The inventory does not store
    generations, so an object that this replica has not applied keeps the generation from the entries `before`.
    """
    shown = [record for record in records.values() if record.uid and not record.gone and record.reason != Reason.DELETING]
    failed = {record.key for record in shown if record.key in disposal or not record.ok}
    chosen = sorted(shown, key=lambda record: (record.key not in failed, _identity(record)))[:RENDERED_LIMIT]
    known = {(one["apiVersion"], one["kind"], one.get("namespace", ""), one["name"]): one for one in before}
    return [
        _entry(record, known.get(_identity(record), {}), failed=record.key in failed) for record in sorted(chosen, key=_identity)
    ]


def _identity(record: Record) -> tuple[str, str, str, str]:
    return (record.ref.api_version, record.ref.kind, record.ref.namespace, record.ref.name)


def _entry(record: Record, before: Manifest, *, failed: bool) -> Manifest:
    ref = record.ref
    place = {"namespace": ref.namespace} if ref.namespace else {}
    generation = record.generation or before.get("observedGeneration")
    return {
        "apiVersion": ref.api_version,
        "kind": ref.kind,
        "name": ref.name,
        **place,
        **({"observedGeneration": generation} if generation else {}),
        "status": "Failed" if failed else "",
    }


def track_kinds(before: Iterable[str], refs: Iterable[Ref]) -> list[str]:
    """Every kind that was ever rendered, as `<group>/<version>/<kind>`. They are searched if the inventory is lost."""
    return sorted({*before, *(f"{ref.group}/{ref.version}/{ref.kind}" for ref in refs)})


def tracked_kinds(gvks: Iterable[str]) -> frozenset[tuple[str, str]]:
    """The (group, kind) of each entry of `status.trackedGVKs`."""
    parts = (gvk.split("/") for gvk in gvks)
    return frozenset((part[0], part[2]) for part in parts if len(part) == 3)


def line(key: Key, record: Record | None) -> str:
    """The message for one object that could not be applied or removed."""
    if record is None or record.ok:
        return f"{key}: not applied: it, or its namespace, is being deleted"
    return f"{key}: {record.reason}: {record.message}" if record.message else f"{key}: {record.reason}"


def undisposed(records: Mapping[Key, Record], leaving: Iterable[Key], kept: Callable[[Key], Collection[str]]) -> dict[Key, str]:
    """A line for each object whose removal failed, or that waits for other finalizers. `kept` returns those finalizers.

    An object that only needs time, such as a Pod in its grace period, has no line.
    """
    found: dict[Key, str] = {}
    for key in sorted(leaving):
        record = records[key]
        if not record.ok:
            found[key] = line(key, record)
        elif record.reason == Reason.DELETING and (finalizers := kept(key)):
            found[key] = f"{key}: finalizers block its deletion: {', '.join(finalizers)}"
    return found


def handovers(records: Mapping[Key, Record]) -> dict[Key, str]:
    """A line for each object that is kept for another parent."""
    waiting = sorted(key for key, record in records.items() if record.reason == Reason.HANDOVER_PENDING)
    return {key: f"{key}: {Reason.HANDOVER_PENDING}: {records[key].message}" for key in waiting}
