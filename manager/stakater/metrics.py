"""Exports the metrics that Template Operator's dashboards use, under the same names.

| Metric (v1: `template_operator_`, legacy: `multi_tenant_operator_`) | Labels | Value |
| --- | --- | --- |
| `resources_deployed_total` | kind, name, namespace | the objects that an instance has applied |
| `resources_deployed` | kind, name, namespace, type | the same, by their kind |
| `reconcile_error` | kind, name, namespace, state, errors | 1 while the instance is not Ready; labels from its status |
| `reconcile_count`, `reconcile_seconds`, `reconcile_seconds_total` | kind, name | reconciles of a cluster-scoped instance |

`kind`, `name` and `namespace` identify the instance. For v2, the metrics are `controller_runtime_reconcile_total`,
`_errors_total` and `_time_seconds`, for the controllers `template` and `templateinstance`.
"""

from collections import Counter as Counts
from collections.abc import Iterable
from dataclasses import dataclass, field

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Key, Manifest
from copyhold.manager.reconcile.state.parent_state import ParentState

PREFIXES = {Family.V1: "template_operator_", Family.LEGACY: "multi_tenant_operator_"}

BUCKETS = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0)
"""The histogram buckets for the duration of a reconcile, in seconds."""

Labels = tuple[str, ...]


@dataclass(slots=True)
class _Series:
    """Tracks the series of one gauge for each instance, so that they can be removed with the instance."""

    gauge: Gauge
    of: dict[str, set[Labels]] = field(default_factory=dict)  # by the instance's UID

    def put(self, uid: str, values: dict[Labels, float]) -> None:
        """Replace the series of an instance."""
        for gone in self.of.get(uid, set()) - values.keys():
            self.gauge.remove(*gone)
        for labels, value in values.items():
            self.gauge.labels(*labels).set(value)
        self.of[uid] = set(values)

    def forget(self, uid: str) -> None:
        """Remove the series of an instance."""
        self.put(uid, {})
        del self.of[uid]


class _V1Metrics:
    """The gauges of v1, or of the legacy group."""

    def __init__(self, prefix: str, registry: CollectorRegistry) -> None:
        def series(name: str, text: str, *labels: str) -> _Series:
            return _Series(Gauge(f"{prefix}{name}", text, labels, registry=registry))

        instance = ("kind", "name", "namespace")
        self._total = series("resources_deployed_total", "Objects that an instance has applied", *instance)
        self._by_type = series("resources_deployed", "Objects that an instance has applied, by kind", *instance, "type")
        self._error = series("reconcile_error", "1 while an instance is not Ready", *instance, "state", "errors")
        self._count = series("reconcile_count", "Reconciles of an instance", "kind", "name")
        self._last = series("reconcile_seconds", "Duration of the last reconcile of an instance", "kind", "name")
        self._sum = series("reconcile_seconds_total", "Duration of all reconciles of an instance", "kind", "name")
        self._passes: dict[str, tuple[int, float]] = {}

    def passed(self, state: ParentState, status: Manifest, seconds: float) -> None:
        parent = state.parent
        instance = (parent.kind.kind, parent.name, parent.namespace)
        deployed = Counts(record.ref.kind for record in state.records.values() if record.ok)
        self._total.put(parent.uid, {instance: deployed.total()})
        self._by_type.put(parent.uid, {(*instance, kind): number for kind, number in deployed.items()})
        self._error.put(parent.uid, {(*instance, *said): 1.0 for said in _errors(status)})
        if not parent.kind.namespaced:
            count, spent = self._passes.get(parent.uid, (0, 0.0))
            self._passes[parent.uid] = count + 1, spent + seconds
            for series, value in ((self._count, count + 1), (self._last, seconds), (self._sum, spent + seconds)):
                series.put(parent.uid, {instance[:2]: value})

    def kept(self, _template: Key, _failed: bool, _seconds: float) -> None:
        """These API groups have no metrics for Templates."""

    def forget(self, uid: str) -> None:
        for series in (self._total, self._by_type, self._error, self._count, self._last, self._sum):
            if uid in series.of:
                series.forget(uid)
        self._passes.pop(uid, None)


class _V2Metrics:
    """The standard reconcile metrics of controller-runtime."""

    def __init__(self, registry: CollectorRegistry) -> None:
        name = "controller_runtime_reconcile"
        self._passes = Counter(name, "Reconciles, by result", ["controller", "result"], registry=registry)
        self._errors = Counter(f"{name}_errors", "Reconciles that failed", ["controller"], registry=registry)
        self._seconds = Histogram(
            f"{name}_time_seconds", "Duration of reconciles", ["controller"], buckets=BUCKETS, registry=registry
        )

    def passed(self, state: ParentState, status: Manifest, seconds: float) -> None:
        self._count_reconcile(state.parent.kind.kind, bool(_errors(status)), seconds)

    def kept(self, template: Key, failed: bool, seconds: float) -> None:
        self._count_reconcile(template.kind, failed, seconds)

    def _count_reconcile(self, kind: str, failed: bool, seconds: float) -> None:
        controller = kind.lower()
        self._passes.labels(controller, "error" if failed else "success").inc()
        self._errors.labels(controller).inc(failed)
        self._seconds.labels(controller).observe(seconds)

    def forget(self, _uid: str) -> None:
        """There are no series for a single instance."""


class TemplateMetrics:
    """The metrics of the enabled API groups."""

    def __init__(self, registry: CollectorRegistry, families: Iterable[Family]) -> None:
        self._of: dict[Family, _V1Metrics | _V2Metrics] = {
            family: _V1Metrics(PREFIXES[family], registry) if family in PREFIXES else _V2Metrics(registry)
            for family in sorted(families)
            if family is not Family.NATIVE
        }

    def passed(self, state: ParentState, seconds: float) -> None:
        """Record a finished reconcile of a parent of any API group, using the status that was written."""
        metrics = self._of.get(state.parent.kind.family)
        if metrics is not None:
            metrics.passed(state, state.inventory.after(state.parent).status, seconds)

    def kept(self, template: Key, failed: bool, seconds: float) -> None:
        """Record a finished reconcile of a Template."""
        kind = find(template.group, template.kind)
        metrics = self._of.get(kind.family) if kind is not None else None
        if metrics is not None:
            metrics.kept(template, failed, seconds)

    def dropped(self, parent: Parent) -> None:
        """Remove the series of a parent that was deleted or has moved to another replica."""
        metrics = self._of.get(parent.kind.family)
        if metrics is not None:
            metrics.forget(parent.uid)


def _errors(status: Manifest) -> list[tuple[str, str]]:
    """The state and the reason while Ready is False. The state is `status.status` if the instance has that field."""
    for condition in status.get("conditions") or ():
        if condition["type"] == "Ready" and condition["status"] == "False":
            return [(status.get("status") or "Failed", condition["reason"])]
    return []
