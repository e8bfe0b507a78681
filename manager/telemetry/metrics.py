"""The controller's Prometheus metrics, in one object without global state.

Label values are limited to Copyhold's kinds, the verbs and `KINDS_BOUND` target kinds. Only `copyhold_parent_*`,
`copyhold_rollout_*`, `copyhold_revocation_pending`, `copyhold_permit_phase` and `copyhold_permit_template_ready` have series
per object. `parent()`, `permit()` and `template()` replace all values of one object, and the `forget` methods remove them, so a
deleted object leaves no series.
"""

import platform
from collections import Counter as Sums
from collections.abc import Iterator, Mapping
from dataclasses import field, replace
from functools import cache
from importlib.metadata import PackageNotFoundError, version

from prometheus_client import (
    CONTENT_TYPE_LATEST,
    CollectorRegistry,
    Counter,
    Gauge,
    Histogram,
    Info,
    ProcessCollector,
    generate_latest,
)
from prometheus_client.core import GaugeMetricFamily
from prometheus_client.registry import Collector

from copyhold.apis.meta import GROUP, Ref
from copyhold.apis.values import value_class
from copyhold.manager.telemetry.notifications import NotificationMetrics
from copyhold.manager.telemetry.usage import ParentUsage

CONTENT_TYPE = CONTENT_TYPE_LATEST
KINDS_BOUND = 100
OTHER = "other"
"""The kind under which target kinds beyond `KINDS_BOUND` are counted together."""

SUBJECTS_BOUND = 20
SUBJECT_LENGTH = 128
"""How many series of one parent name a subject, and the length of that label. Tenants choose the subjects."""

# Seconds. Requests take milliseconds and time out after 30 seconds; a reconcile of thousands of targets takes minutes.
REQUEST_BUCKETS = (0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30)
PASS_BUCKETS = (0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300)
RENDER_BUCKETS = (0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10)
# An approval takes minutes to days. Revoking access normally takes less than a second.
APPROVAL_BUCKETS = (1, 10, 60, 300, 900, 3600, 4 * 3600, 24 * 3600, 7 * 24 * 3600)
REMOVAL_BUCKETS = (0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 3600)


@value_class
class Share:
    """The metric values of one parent.

    `conditions` maps a condition's type to whether it is True. `targets` counts targets by kind, such as `Deployment.apps`, and
    by state, which is one of a few fixed words. `contested` and `blocked` are numbers of targets.
    """

    conditions: Mapping[str, bool] = field(default_factory=dict)
    targets: Mapping[tuple[str, str], int] = field(default_factory=dict)
    contested: int = 0
    blocked: int = 0
    rollout: Mapping[str, int] | None = None  # the number of namespaces in each state
    halted: bool = False
    revocations: Mapping[tuple[str, str], int] = field(default_factory=dict)  # the number of bindings, by subject and reason
    wave_deadline: float | None = None  # a Unix time
    overridden: int = 0  # the number of targets
    drift: Mapping[str, int] = field(default_factory=dict)  # the targets of a cordoned parent, by how they differ


class _Parents(Collector):
    """Computes the series of single parents at each scrape. A Gauge would keep locks for each series, which fragment the heap."""

    def __init__(self, shares: dict[Ref, Share]) -> None:
        self._shares = shares

    def describe(self) -> Iterator[GaugeMetricFamily]:
        return self.collect()

    def collect(self) -> Iterator[GaugeMetricFamily]:
        labels = ["kind", "namespace", "name"]
        conditions = GaugeMetricFamily(
            "copyhold_parent_condition", "1 if the condition of the parent is True, otherwise 0", labels=[*labels, "condition"]
        )
        namespaces = GaugeMetricFamily(
            "copyhold_rollout_namespaces", "Namespaces in the parent's latest rollout, by state", labels=[*labels, "state"]
        )
        halted = GaugeMetricFamily("copyhold_rollout_halted", "1 if the parent's rollout is halted, otherwise 0", labels=labels)
        deadlines = GaugeMetricFamily(
            "copyhold_rollout_deadline_timestamp_seconds", "When the current wave should have passed or failed", labels=labels
        )
        revocations = GaugeMetricFamily(
            "copyhold_revocation_pending",
            "Bindings in which a user or a group keeps withdrawn access",
            labels=[*labels, "subject", "reason"],
        )
        drift = GaugeMetricFamily(
            "copyhold_drifted_targets", "Targets that a cordoned parent would change, by state", labels=[*labels, "state"]
        )
        for parent, share in self._shares.copy().items():  # a scrape runs in another thread
            names = [kind_word(parent), parent.namespace, parent.name]
            for condition, value in share.conditions.items():
                conditions.add_metric([*names, condition], float(value))
            for (subject, reason), count in share.revocations.items():
                revocations.add_metric([*names, subject, reason], count)
            for state, count in share.drift.items():
                drift.add_metric([*names, state], count)
            if share.wave_deadline is not None:
                deadlines.add_metric(names, share.wave_deadline)
            if share.rollout is not None:
                halted.add_metric(names, float(share.halted))
                for state, count in share.rollout.items():
                    namespaces.add_metric([*names, state], count)
        yield from (conditions, namespaces, halted, deadlines, revocations, drift)


def _limit_subjects(revocations: Mapping[tuple[str, str], int]) -> dict[tuple[str, str], int]:
    counted: Sums[tuple[str, str]] = Sums()
    for position, (subject, reason) in enumerate(sorted(revocations)):
        label = subject[:SUBJECT_LENGTH] if position < SUBJECTS_BOUND else OTHER
        counted[label, reason] += revocations[subject, reason]
    return dict(counted)


class Metrics:
    """All series of one controller process, in a separate registry."""

    def __init__(self) -> None:
        self.registry = registry = CollectorRegistry()
        self._shares: dict[Ref, Share] = {}
        self._targets_by: Sums[tuple[str, str]] = Sums()
        self._kinds: set[str] = set()

        self._requests = Counter(
            "copyhold_requests",
            "Requests to the API server. The code is the HTTP status, or none if there was no response",
            ["verb", "resource", "code"],
            registry=registry,
        )
        self._request_seconds = Histogram(
            "copyhold_request_seconds",
            "Duration of requests to the API server",
            ["verb"],
            buckets=REQUEST_BUCKETS,
            registry=registry,
        )
        # `labels` costs more than counting does.
        self._request_count, self._request_duration = cache(self._requests.labels), cache(self._request_seconds.labels)
        self._passes = Counter(
            "copyhold_reconcile_passes", "Reconciles of parents, by result", ["kind", "result"], registry=registry
        )
        self._pass_seconds = Histogram(
            "copyhold_reconcile_seconds", "Duration of reconciles", ["kind"], buckets=PASS_BUCKETS, registry=registry
        )
        self._last_success = Gauge(
            "copyhold_last_success_timestamp_seconds",
            "Unix time of the last reconcile after which a parent of this kind was Ready",
            ["kind"],
            registry=registry,
        )
        self.queue_depth = Gauge("copyhold_queue_depth", "Objects that are queued for a reconcile", registry=registry)

        self._targets = Gauge(
            "copyhold_targets", "Targets in the inventories, by kind and state", ["kind", "state"], registry=registry
        )
        registry.register(_Parents(self._shares))
        self.usage = ParentUsage(kind_word)
        registry.register(self.usage)
        self._contested = Gauge(
            "copyhold_contested_targets",
            "Targets that another client keeps changing or deleting, by kind of parent",
            ["kind"],
            registry=registry,
        )
        self._overridden = Gauge("copyhold_overridden_targets", "Targets with fields that a permit overrides", registry=registry)
        self._blocked = Gauge(
            "copyhold_prune_blocked", "Removals that wait for a confirmation, by kind of parent", ["kind"], registry=registry
        )
        # A time and not a counter: `increase` misses what was counted before the first scrape.
        self._left_behind = Gauge(
            "copyhold_targets_left_behind_timestamp_seconds",
            "Unix time at which a parent of this kind last left targets behind",
            ["kind"],
            registry=registry,
        )
        self._conflicts = Counter(
            "copyhold_conflicts",
            "Applies that conflicted with another field manager, by kind of parent",
            ["kind"],
            registry=registry,
        )

        self.watches_open = Gauge("copyhold_watches_open", "Watches that are connected", registry=registry)
        self._watch_restarts = Counter(
            "copyhold_watch_restarts",
            "Watches that were restarted, by cause",
            ["resource", "cause"],
            registry=registry,
        )
        self._renders = Counter("copyhold_renders", "Renders of templates, by result", ["result"], registry=registry)
        self._render_seconds = Histogram(
            "copyhold_render_seconds", "Duration of renders", buckets=RENDER_BUCKETS, registry=registry
        )
        self._render_worker_restarts = Counter(
            "copyhold_render_worker_restarts",
            "Render worker processes that were replaced, by cause",
            ["cause"],
            registry=registry,
        )
        self.leases_held = Gauge("copyhold_leases_held", "Shards whose Lease this replica holds", registry=registry)

        self.health_check = Gauge(
            "copyhold_health_check", "1 if this health check of the replica passes, otherwise 0", ["check"], registry=registry
        )
        self._failing_watches: set[tuple[str, str]] = set()
        self._watches_down = Gauge(
            "copyhold_watches_down", "Watches that are failing, by cause", ["resource", "cause"], registry=registry
        )
        self.restores = Counter("copyhold_cluster_restores", "Restores of etcd that this process has noticed", registry=registry)
        self._reviews = Counter(
            "copyhold_webhook_requests", "Admission reviews, by result", ["path", "result"], registry=registry
        )
        self.certificate_expiry = Gauge(
            "copyhold_webhook_certificate_expiry_timestamp_seconds",
            "Unix time at which the served certificate or its CA expires, or 0 without a webhook",
            registry=registry,
        )

        self._permits: dict[Ref, tuple[str, bool]] = {}
        self._phases = Gauge(
            "copyhold_permit_phase",
            "1 for the current phase of the permit",
            ["namespace", "name", "phase"],
            registry=registry,
        )
        self._overdue = Gauge(
            "copyhold_overdue_permits", "Permits that have ended and whose access is not yet revoked", registry=registry
        )
        self._approval_seconds = Histogram(
            "copyhold_permit_approval_seconds",
            "Time from when a permit is ready for review until it is approved",
            buckets=APPROVAL_BUCKETS,
            registry=registry,
        )
        self._removal_seconds = Histogram(
            "copyhold_permit_removal_seconds",
            "Time from the end of a permit until its access is revoked",
            buckets=REMOVAL_BUCKETS,
            registry=registry,
        )
        self._templates_ready = Gauge(
            "copyhold_permit_template_ready",
            "1 if the permit template is Ready, otherwise 0",
            ["kind", "namespace", "name"],
            registry=registry,
        )
        self.clock_skew = Gauge(
            "copyhold_clock_skew_seconds",
            "How far the controller's clock is ahead of the API server's clock",
            registry=registry,
        )

        self.notifications = NotificationMetrics(registry)
        self._events = Counter("copyhold_events", "Kubernetes Events, by result", ["result"], registry=registry)
        Info("copyhold_build", "The versions of Copyhold and Python", registry=registry).info(
            {"version": _version(), "python": platform.python_version()}
        )
        ProcessCollector(registry=registry)

    def request(self, verb: str, resource: str, code: str, seconds: float) -> None:
        """Count one request: `resource` is a plural, `code` an HTTP status or `none`."""
        self._request_count(verb, resource, code).inc()
        self._request_duration(verb).observe(seconds)

    def reconciled(self, kind: str, result: str, seconds: float, *, succeeded_at: float | None = None) -> None:
        """Count one reconcile. `succeeded_at` is its Unix time if the parent is Ready."""
        self._passes.labels(kind, result).inc()
        self._pass_seconds.labels(kind).observe(seconds)
        if succeeded_at is not None:
            self._last_success.labels(kind).set(succeeded_at)

    def parent(self, parent: Ref, share: Share) -> None:
        """Replace the metric values of a parent."""
        share = replace(share, targets=self._limit_kinds(share.targets), revocations=_limit_subjects(share.revocations))
        self._update_sums(parent, self._shares.get(parent, Share()), share)
        self._shares[parent] = share

    def forget(self, parent: Ref) -> None:
        """Remove the series of a parent. An unknown parent is ignored."""
        self.parent(parent, Share())
        del self._shares[parent]
        self.usage.forget(parent)

    def left_behind(self, kind: str, at: float) -> None:
        """Record the Unix time at which a parent of `kind` has left targets behind."""
        self._left_behind.labels(kind).set(at)

    def conflict(self, kind: str) -> None:
        """Count an apply that conflicted with another field manager, for a parent of `kind`."""
        self._conflicts.labels(kind).inc()

    def watch_restarted(self, resource: str, cause: str) -> None:
        """Count a watch that was restarted; `cause` is a word such as expired, silent, closed, refused."""
        self._watch_restarts.labels(resource, cause).inc()

    def watches_down(self, counts: Mapping[tuple[str, str], int]) -> None:
        """Set the number of failing watches, by resource and cause."""
        self._failing_watches = self._failing_watches | counts.keys()
        for labels in self._failing_watches:
            self._watches_down.labels(*labels).set(counts.get(labels, 0))

    def reviewed(self, path: str, result: str) -> None:
        """Count an admission review; `result` is allowed, denied or error."""
        self._reviews.labels(path, result).inc()

    def rendered(self, result: str, seconds: float) -> None:
        """Count one render; `result` is a word such as ok, invalid, killed."""
        self._renders.labels(result).inc()
        self._render_seconds.observe(seconds)

    def render_worker_restarted(self, cause: str) -> None:
        """Count a render worker that was replaced; `cause` is a word such as time, memory, output, died."""
        self._render_worker_restarts.labels(cause).inc()

    def permit(self, permit: Ref, phase: str, *, overdue: bool = False) -> None:
        """Record the phase of a permit (empty if it has none yet), and whether its revocation is overdue."""
        before, was_overdue = self._permits.get(permit, ("", False))
        if before and before != phase:
            self._phases.remove(permit.namespace, permit.name, before)
        if phase:
            self._phases.labels(permit.namespace, permit.name, phase).set(1)
        self._overdue.inc(overdue - was_overdue)
        self._permits[permit] = (phase, overdue)

    def forget_permit(self, permit: Ref) -> None:
        """Remove the series of a permit. An unknown permit is ignored."""
        self.permit(permit, "")
        del self._permits[permit]

    def approved(self, seconds: float) -> None:
        """Record an approval. `seconds` is the time since the permit became ready for review."""
        self._approval_seconds.observe(seconds)

    def removed(self, seconds: float) -> None:
        """Record a revocation. `seconds` is the time since the end of the permit."""
        self._removal_seconds.observe(seconds)

    def template(self, template: Ref, *, ready: bool) -> None:
        """Record whether a permit template is Ready."""
        self._templates_ready.labels(template.kind, template.namespace, template.name).set(ready)

    def forget_template(self, template: Ref) -> None:
        """Remove the series of a template. An unknown template is ignored."""
        self.template(template, ready=False)
        self._templates_ready.remove(template.kind, template.namespace, template.name)

    def event(self, result: str) -> None:
        """Count a Kubernetes Event; `result` is one of those that `manager.telemetry.events.EventResult` names."""
        self._events.labels(result).inc()

    def text(self) -> bytes:
        """All series, in the format that `CONTENT_TYPE` names. May be called from another thread."""
        return generate_latest(self.registry)

    def _limit_kinds(self, targets: Mapping[tuple[str, str], int]) -> dict[tuple[str, str], int]:
        counted: Sums[tuple[str, str]] = Sums()
        for (kind, state), number in targets.items():
            if kind not in self._kinds and len(self._kinds) < KINDS_BOUND:
                self._kinds.add(kind)
            counted[kind if kind in self._kinds else OTHER, state] += number
        return dict(counted)

    def _update_sums(self, parent: Ref, before: Share, after: Share) -> None:
        self._overridden.inc(after.overridden - before.overridden)
        self._contested.labels(kind_word(parent)).inc(after.contested - before.contested)
        self._blocked.labels(kind_word(parent)).inc(after.blocked - before.blocked)
        for each in before.targets.keys() | after.targets.keys():
            self._targets_by[each] += after.targets.get(each, 0) - before.targets.get(each, 0)
            if self._targets_by[each] > 0:
                self._targets.labels(*each).set(self._targets_by[each])
            else:
                del self._targets_by[each]
                self._targets.remove(*each)


def kind_word(parent: Ref) -> str:
    """The label `kind` of a parent. It includes the API group outside copyhold.dev, because those kinds share names."""
    return parent.kind if parent.group == GROUP else f"{parent.kind}.{parent.group}"


def _version() -> str:
    try:
        return version("copyhold")
    except PackageNotFoundError:
        # A checkout that is not installed.
        return "unknown"
