"""Connects the controller and the API client to the log, Events and metrics."""

import contextlib
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace

import structlog

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.manager.app.optional_parts import GroupMetrics
from copyhold.manager.common.progress import advanced
from copyhold.manager.reconcile.context import Observer
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.telemetry.events import EventType, Notice, Recorder
from copyhold.manager.telemetry.metrics import Metrics, Share, kind_word
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.rollout.advance import wave_deadline
from copyhold.policy.rollout.progress import Phase, Progress

log = structlog.get_logger("copyhold")


def build_observer(recorder: Recorder, metrics: Metrics, templates: GroupMetrics | None) -> Observer:
    """An observer that writes the log, the Events and the metrics."""

    def event(parent: Parent, type_: str, reason: Reason, note: str) -> None:
        log.info("told", parent=str(parent), type=type_, reason=str(reason), note=note)
        recorder.record(Notice(parent.ref, parent.uid, EventType(type_), reason, "Reconcile", note))
        if reason == Reason.TARGETS_LEFT_BEHIND:
            metrics.left_behind(kind_word(parent.ref), time.time())

    def passed(state: ParentState, result: str, seconds: float) -> None:
        log.debug("pass", parent=str(state.parent), result=result, seconds=round(seconds, 4))
        succeeded_at = time.time() if _readiness(state) == "True" else None
        metrics.reconciled(kind_word(state.parent.ref), result, seconds, succeeded_at=succeeded_at)
        metrics.parent(state.parent.ref, _share(state))
        if templates is not None:
            templates.passed(state, seconds)

    def conflict(parent: Parent) -> None:
        metrics.conflict(kind_word(parent.ref))

    def dropped(parent: Parent) -> None:
        if templates is not None:
            templates.dropped(parent)
        with contextlib.suppress(KeyError):  # it was never reconciled
            metrics.forget(parent.ref)
        with contextlib.suppress(KeyError):
            metrics.forget_permit(parent.ref)

    def template(manifest: Manifest, ready: bool | None) -> None:
        if ready is None:
            metrics.forget_template(Ref.of(manifest))
        else:
            metrics.template(Ref.of(manifest), ready=ready)

    return Observer(
        event,
        passed,
        dropped,
        template,
        Observer().kept if templates is None else templates.kept,
        conflict,
        metrics.watch_restarted,
        usage=lambda parent: metrics.usage.of(parent.ref),
    )


def _readiness(state: ParentState) -> str:
    """The status of Ready, or "" if there is nothing to report. A denial is a reviewer's decision, and no failure."""
    if not state.parent.traits.signed_status:
        return state.ready[0]
    ready = ready_of(state.parent.status)  # a permit's reconciler does not update `state.ready`
    return "" if ready.get("reason") == Reason.DENIED else str(ready.get("status", ""))


def _share(state: ParentState) -> Share:
    targets: dict[tuple[str, str], int] = {}
    contested = blocked = overridden = 0
    for tally, count in state.records.counts.items():
        kind = f"{tally.kind}.{tally.group}" if tally.group else tally.kind
        label = "ready" if tally.ok else str(tally.reason)
        targets[kind, label] = targets.get((kind, label), 0) + count
        contested += count * (tally.reason == Reason.CONTESTED)
        overridden += count * (tally.reason == Reason.OVERRIDDEN)
        blocked += count * (tally.reason in (Reason.PRUNE_BLOCKED, Reason.RECREATE_BLOCKED, Reason.CONFIRMATION_PENDING))
    ready = _readiness(state)
    warnings = {str(Reason.RESTART_PENDING): True} if any(state.records.with_reason(Reason.RESTART_PENDING)) else {}
    share = Share(
        ({"Ready": ready == "True"} if ready else {}) | warnings,
        targets,
        contested,
        blocked,
        revocations=_revocations(state),
        overridden=overridden,
        drift={str(difference): count for difference, count in state.drift.counts.items()} if state.drift else {},
    )
    if "rollout" not in state.parent.status:
        return share
    rollout = Progress.of(state.parent.status)
    if rollout.phase is Phase.PROGRESSING and ready == "Unknown":
        share = replace(share, conditions=warnings)  # a slow, healthy rollout must not fire CopyholdParentNotReady
    if state.rollout and (deadline := wave_deadline(rollout, state.rollout.survey.fleet.spec)):
        share = replace(share, wave_deadline=deadline.timestamp())
    counts = {"updated": rollout.updated, "failed": len(rollout.failures), "pending": len(rollout.pending - rollout.failures)}
    counts["progressing"] = max(rollout.total - sum(counts.values()), 0)  # a failed namespace may have left
    return replace(share, rollout=counts, halted=rollout.phase is Phase.HALTED)


def _revocations(state: ParentState) -> Counter[tuple[str, str]]:
    bindings: Counter[tuple[str, str]] = Counter()
    for revocation in state.revocations.values():
        bindings.update((str(person), str(revocation.reason)) for person in revocation.people)
    return bindings


def request_observer(metrics: Metrics) -> Callable[[str, str, int, float], None]:
    """Counts the controller's API requests."""

    def observe(method: str, path: str, status: int, seconds: float) -> None:
        metrics.request(method, plural_of(path), str(status or "none"), seconds)
        advanced()

    return observe


def plural_of(path: str) -> str:
    """The resource of a request path: `/apis/apps/v1/namespaces/a/deployments/x` -> `deployments`."""
    parts = path.strip("/").split("/")
    rest = parts[3:] if parts[0] == "apis" else parts[2:]
    if len(rest) >= 3 and rest[0] == "namespaces":
        return rest[2]
    return rest[0] if rest else parts[0]
