"""Who hears what the controller does: the log, Events and metrics."""

import contextlib
import time
from collections.abc import Callable

import structlog

from apis.kind import Parent
from apis.meta import Manifest, Ref
from apis.reasons import Reason
from manager.controller.controller import Told
from manager.reconcile.state import Tenure
from manager.stakater.metrics import TemplateMetrics
from manager.telemetry.events import Notice, Recorder, Type
from manager.telemetry.metrics import Metrics, Share, kind_word

log = structlog.get_logger("copyhold")


def told(recorder: Recorder, metrics: Metrics, templates: TemplateMetrics) -> Told:
    """Everything to the log, what users should see to Events, and numbers to the metrics."""

    def event(parent: Parent, type_: str, reason: Reason, note: str) -> None:
        log.info("told", parent=str(parent), type=type_, reason=str(reason), note=note)
        recorder.record(Notice(parent.ref, parent.uid, Type(type_), reason, "Reconcile", note))

    def passed(tenure: Tenure, result: str, seconds: float) -> None:
        log.debug("pass", parent=str(tenure.parent), result=result, seconds=round(seconds, 4))
        succeeded_at = time.time() if tenure.told[0] == "True" else None
        metrics.reconciled(kind_word(tenure.parent.ref), result, seconds, succeeded_at=succeeded_at)
        metrics.parent(tenure.parent.ref, _share(tenure))
        templates.passed(tenure, seconds)

    def conflict(parent: Parent) -> None:
        metrics.conflict(kind_word(parent.ref))

    def dropped(parent: Parent) -> None:
        templates.dropped(parent)
        with contextlib.suppress(KeyError):  # it never had a pass
            metrics.forget(parent.ref)
        with contextlib.suppress(KeyError):
            metrics.forget_permit(parent.ref)

    def template(manifest: Manifest, ready: bool | None) -> None:
        if ready is None:
            metrics.forget_template(Ref.of(manifest))
        else:
            metrics.template(Ref.of(manifest), ready=ready)

    return Told(event, passed, dropped, template, templates.kept, conflict, metrics.watch_restarted)


def _share(tenure: Tenure) -> Share:
    targets: dict[tuple[str, str], int] = {}
    contested = blocked = 0
    for record in tenure.records.values():
        kind = f"{record.ref.kind}.{record.ref.group}" if record.ref.group else record.ref.kind
        state = "ready" if record.ok else str(record.reason)
        targets[kind, state] = targets.get((kind, state), 0) + 1
        contested += record.reason == Reason.CONTESTED
        blocked += record.reason == Reason.PRUNE_BLOCKED
    said = tenure.told
    return Share({"Ready": said[0] == "True"} if said[0] else {}, targets, contested, blocked)


def observer(metrics: Metrics) -> Callable[[str, str, int, float], None]:
    """Counts the requests that the manager sends."""

    def observe(method: str, path: str, status: int, seconds: float) -> None:
        metrics.request(method, plural_of(path), str(status or "none"), seconds)

    return observe


def plural_of(path: str) -> str:
    """The resource that a request path speaks of: `/apis/apps/v1/namespaces/a/deployments/x` -> `deployments`."""
    parts = path.strip("/").split("/")
    rest = parts[3:] if parts[0] == "apis" else parts[2:]
    if len(rest) >= 3 and rest[0] == "namespaces":
        return rest[2]
    return rest[0] if rest else parts[0]
