"""The points at which the optional API groups extend a process."""

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import field
from datetime import datetime
from typing import Any, Protocol

from prometheus_client import CollectorRegistry

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.values import value_class
from copyhold.manager.admission.server import Handler
from copyhold.manager.admission.webhooks import Place, WebhookScope
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.manager.controller.triggers import Listeners
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.context import Observer, Reconciler
from copyhold.manager.reconcile.hooks import Prune
from copyhold.manager.reconcile.read.plan_context import InstanceSource, PlanContext
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.helm.charts import Charts
from copyhold.policy.settings import ControllerSettings

Sweep = Callable[[Collection[str]], Awaitable[int]]
"""Deletes what was stored for the parents whose UID is not among these. Returns the number of deleted objects."""


class GroupMetrics(Protocol):
    """The metrics of the optional API groups."""

    def passed(self, state: ParentState, seconds: float) -> None:
        """Record a finished reconcile of a parent."""

    def kept(self, template: Key, failed: bool, seconds: float) -> None:
        """Record a finished reconcile of a Template."""

    def dropped(self, parent: Parent) -> None:
        """Remove the series of a parent."""


@value_class
class ControllerParts:
    """What the optional API groups add to a controller."""

    reconcilers: Mapping[Kind, Reconciler] = field(default_factory=dict)
    pruners: Mapping[Kind, Prune] = field(default_factory=dict)
    instances: InstanceSource | None = None
    loops: Sequence[StatusLoop[Any]] = ()
    listeners: Listeners = field(default_factory=Listeners)
    sweep: Sweep | None = None


class OptionalGroups:
    """The optional API groups of one process. This class adds nothing, and serves a process in which none is enabled."""

    def __init__(self, settings: ControllerSettings) -> None:
        self.settings = settings

    async def check_unserved(self, _cluster: Cluster, _now: Callable[[], datetime], /) -> None:
        """Raise Blocked while another operator serves one of the API groups."""

    def metrics(self, _registry: CollectorRegistry, /) -> GroupMetrics | None:
        """Register their metrics."""
        return None

    def handlers(self, _cluster: Cluster, _missing_template: str = "refuse", /) -> Mapping[str, Handler]:
        """The handlers of their webhooks, by path."""
        return {}

    def configurations(self, _place: Place, _bundle: str, _reach: WebhookScope, /) -> Sequence[Manifest]:
        """The configurations of their webhooks."""
        return ()

    def unregistered(self, _plan_ctx: PlanContext, /, *, serves_webhooks: bool) -> set[str]:  # noqa: ARG002 - for subclasses
        """The set in which their reconcilers look up the webhook configurations that are not registered."""
        return set()

    def controller_parts(
        self,
        _cluster: Cluster,
        _cache: Cache,
        _elector: Elector,
        _now: Callable[[], datetime],
        _plan_context: Callable[[], PlanContext],
        _observer: Observer,
        _charts: Charts | None,
        /,
    ) -> ControllerParts:
        """Their reconcilers and background work."""
        return ControllerParts()
